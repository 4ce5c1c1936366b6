// The code of a function in Lua, from what a real KaiwuDB 3.4.0 has stored.
import { expect, test } from "vitest";
import { bodyOf } from "../../../../components/engines/kaiwudb/pod/backup/functions.js";

test("a function's code is read from its descriptor", () => {
    const stored =
        "0a07646f75626c656410021802200020002a2466756e6374696f6e20646f75626c65642861292072657475726e2061202a203220656e6430013a034c55414203617070";
    expect(bodyOf(Buffer.from(stored, "hex"))).toBe("function doubled(a) return a * 2 end");
});
