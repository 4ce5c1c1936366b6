// The entries `owner` and `downtime` of allowChanges, from the configuration to the refusal of a job.
import { expect, test } from "vitest";
import { originOf } from "../../../components/plan/backup.js";
import { ownersRefusal } from "../../../components/pod/owners.js";
import { acceptSpec } from "../../../components/rules/accept.js";

const originWith = (origin: object, allowChanges: string[]) =>
    originOf(acceptSpec({ name: "orders", engine: "postgresql", origin, allowChanges }).spec);

test("the entry that a refusal prints allows its owners, whatever their names are", () => {
    const code = ["app", "*", "a, \"b'\n"].map((owner) => ({ owner, what: "function f()" }));
    const refusal = ownersRefusal(code, ["app"])!;
    expect(refusal).toBe(
        "code of these roles could run as the superuser: %2A by function f(); a%2C%20%22b%27%0A by function f(). " +
            'If you trust these roles with the whole server, add quorum:allowChanges ["owner:%2A,a%2C%20%22b%27%0A,app"]',
    );
    const entries = JSON.parse(/\[.*\]/.exec(refusal)![0]) as string[];
    const { owners } = originWith({ cluster: "shop" }, entries) as { owners: readonly string[] };
    expect(ownersRefusal(code, owners)).toBeUndefined();
});

test("a cutover gets the seconds of its entry", () => {
    const server = { host: "old.example", secret: "old" };
    expect(originWith({ server }, ["downtime:90s"])).toMatchObject({ downtime: 90 });
    expect(() => originWith({ server }, ["downtime:5m"])).toThrow("must name seconds");
});
