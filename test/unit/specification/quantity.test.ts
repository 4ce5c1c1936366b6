// Kubernetes quantities.
import { expect, test } from "vitest";
import {
    binaryQuantity,
    GIB,
    MIB,
    parseQuantity,
} from "../../../components/specification/quantity.js";

test.each([
    ["512Mi", 512 * MIB],
    ["10Gi", 10 * GIB],
    ["1.5Gi", 1.5 * GIB],
    ["1G", 1e9],
    ["250m", 0.25],
    ["2", 2],
])("%s is read", (text, value) => expect(parseQuantity(text)).toBe(value));

test.each([
    ["1024Gi", "1Ti"],
    ["1.5Ti", "1536Gi"],
    ["10Gi", "10Gi"],
    ["0", "0"],
])("%s is written as Kubernetes writes it: %s", (text, written) =>
    expect(binaryQuantity(parseQuantity(text))).toBe(written),
);

test("text that is not a quantity is refused", () => {
    expect(() => parseQuantity("10 GB")).toThrow('"10 GB" is not a Kubernetes quantity');
});
