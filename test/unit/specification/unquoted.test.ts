// Values without quotes in a stack's files. What arrives is what Pulumi's CLI 3.280 has passed to a program.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { expect, onTestFinished, test, vi } from "vitest";
import { readConfiguration } from "../../../components/platforms/configuration.js";
import { SpecError } from "../../../components/specification/problems.js";

vi.mock("@pulumi/pulumi", async (load) => ({ ...(await load()), getRootDirectory: vi.fn() }));

/** The refusal's lines for these files, if this arrives for one key. */
async function refusalOf(files: Record<string, string>, key: string, arrived: string) {
    const root = mkdtempSync(join(tmpdir(), "quorum-unquoted-"));
    onTestFinished(() => rmSync(root, { recursive: true }));
    mkdirSync(join(root, "stacks"));
    for (const [name, text] of Object.entries({ "Pulumi.yaml": "name: quorum", ...files }))
        writeFileSync(join(root, name), text);
    vi.mocked(pulumi.getRootDirectory).mockReturnValue(root);
    await pulumi.runtime.setMocks({ newResource: vi.fn(), call: vi.fn() }, "quorum", "dev");
    pulumi.runtime.setAllConfig({ "quorum:engine": "postgresql", [`quorum:${key}`]: arrived });
    try {
        readConfiguration();
        return [];
    } catch (error) {
        if (!(error instanceof SpecError)) throw error;
        return error.message.split("\n  ").slice(1);
    }
}

const inStack = (line: string, arrived: string) =>
    refusalOf({ "Pulumi.dev.yaml": `config:\n  ${line}\n` }, /\w+(?=: )/.exec(line)![0], arrived);

test.each([
    [
        "version: 17.10",
        "17.1",
        'version = "17.10": has no quotes in Pulumi.dev.yaml, so Pulumi changes it to 17.1. Put it in quotes',
    ],
    ["quorum:version: 18.0", "18", 'version = "18.0": has no quotes'],
    ["zones: [a, 08]", '["a",8]', 'zones.1 = "08": has no quotes'],
    ["pod: { labels: { cost: 0123 } }", '{"labels":{"cost":83}}', "changes it to 83"],
    ["pod: { labels: { commit: 12e4 } }", '{"labels":{"commit":120000}}', "changes it to 120000"],
    ["pod: { labels: { on: True } }", '{"labels":{"on":true}}', "changes it to true"],
    ["pod: { labels: { 1.10: a } }", '{"labels":{"1.1":"a"}}', "is a key without quotes"],
    ["pod: { labels: { <<: { a: 0x1F } } }", '{"labels":{"a":31}}', "changes it to 31"],
    [
        "pod: { labels: { token: 0123 } }",
        '{"labels":{"token":83}}',
        '"...": has no quotes in Pulumi.dev.yaml, so Pulumi changes it. Put',
    ],
    [`pod: '{"labels":{"a":1.10}}'`, '{"labels":{"a":1.10}}', "has no quotes in its JSON"],
    [
        "pod: { annotations: { since: 2027-01-05 } }",
        '{"annotations":{"since":"2027-01-05 00:00:00 +0000 UTC"}}',
        "rewritten it as a time",
    ],
    [
        "settings: { a.b: 9007199254740993 }",
        '{"a.b":9007199254740993}',
        "changes it to 9007199254740992",
    ],
    // `pulumi config set` has rewritten the file.
    ["pod: { labels: { cost: 83 } }", '{"labels":{"cost":83}}', "as you first wrote it"],
    [
        "pod: { serviceAccountAnnotations: { account: 83 } }",
        '{"serviceAccountAnnotations":{"account":83}}',
        "as you first wrote it",
    ],
    [
        "pod: { tolerations: [{ key: a, value: 8 }] }",
        '{"tolerations":[{"key":"a","value":8}]}',
        "as you first wrote it",
    ],
    [
        "access: { clients: { type: NodePort, sourceRanges: [10.0.0.0/8], annotations: { a: 8 } } }",
        '{"clients":{"type":"NodePort","sourceRanges":["10.0.0.0/8"],"annotations":{"a":8}}}',
        "as you first wrote it",
    ],
    ["replicas: 011", "9", "changes it to 9. Write it without zeros in front"],
])("%s is refused", async (line, arrived, reason) => {
    expect(await inStack(line, arrived)).toEqual([expect.stringContaining(reason)]);
});

test.each([
    [`pod: { labels: { a: "1.10", "01": '0123' } }`, '{"labels":{"01":"0123","a":"1.10"}}'],
    ["version: 18", "18"],
    // Another file has taken precedence.
    ["version: 17.10", "18"],
    ["pod: { labels: { c: true, d: yes } }", '{"labels":{"c":true,"d":"yes"}}'],
    ["settings: { random_page_cost: 1.0, jit: False }", '{"jit":false,"random_page_cost":1}'],
    ["resources: { cpu: 0.50 }", '{"cpu":0.5}'],
    ["membershipTimeout: 3_600", "3600"],
    ["createNamespace: False", "false"],
])("%s is accepted as %s", async (line, arrived) => {
    expect(await inStack(line, arrived)).toEqual([]);
});

test.each([
    [{ "Pulumi.yaml": "config: { version: { value: 17.10 } }" }, "version", "17.1"],
    [
        {
            "Pulumi.yaml": "stackConfigDir: stacks",
            "stacks/Pulumi.dev.yaml": "\uFEFFconfig:\r  version: 17.10 # new\r\n",
        },
        "version",
        "17.1",
    ],
    [
        {
            "Pulumi.yaml":
                "config: { pod: { value: { annotations: { a: 2027-01-08 15:05:00 } } } }",
        },
        "pod",
        '{"annotations":{"a":"2027-01-08T15:05:00Z"}}',
    ],
])("other files are read too: %j", async (files, key, arrived) => {
    const reason = `has no quotes in ${Object.keys(files).at(-1)!}`;
    expect(await refusalOf(files, key, arrived)).toEqual([expect.stringContaining(reason)]);
});

test("a file that cannot be read does not pass for one without changed values", async () => {
    const files = { "Pulumi.dev.yaml": "config: { <<: 1 }" };
    await expect(refusalOf(files, "version", "17.1")).rejects.toThrow("Merge sources");
});
