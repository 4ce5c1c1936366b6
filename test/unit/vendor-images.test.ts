// The defaults, and the facts about the vendors' images that the sandbox follows.
import { expect, test } from "vitest";
import { engineOf } from "../../components/engines/index.js";
import { acceptSpec } from "../../components/rules/accept.js";
import { remarksOn } from "../../components/rules/guard.js";
import { ENGINE_NAMES } from "../../components/specification/spec.js";
import { imageFor, isSimulator } from "../../sandbox/images/index.js";
import { vendorFacts } from "../../sandbox/images/vendor.js";

const ORDERS = { name: "orders", zones: ["a", "b", "c"] };

test.each(ENGINE_NAMES.map(engineOf).filter(({ isExperimental }) => !isExperimental))(
    "the facts of $name are those of its default image",
    ({ name, image, defaultVersion, user }) => {
        expect(vendorFacts(name)).toMatchObject({ image: image(defaultVersion), user });
    },
);

test.each(ENGINE_NAMES)(
    "a new cluster of %s is called experimental if the tests run a simulator",
    (engine) => {
        const { spec, input } = acceptSpec({ ...ORDERS, engine });
        const remarks = remarksOn({ newInputs: spec }, { input });
        expect(remarks.some(({ text }) => text.includes("is experimental"))).toBe(
            isSimulator(imageFor(engine)!),
        );
    },
);
