// The component's schema for programs in other languages, as a reviewed file: a change of the file changes their SDKs.
import { expect, test } from "vitest";
import { pluginSchema } from "./plugin-schema.js";

test("the schema for other languages matches the specification", { timeout: 300_000 }, async () => {
    const written = `${JSON.stringify(pluginSchema(), null, 4)}\n`;
    await expect(written).toMatchFileSnapshot("../../../components/plugin-schema.json");
});
