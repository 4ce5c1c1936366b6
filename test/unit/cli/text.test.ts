// The status as people read it.
import { stripVTControlCharacters } from "node:util";
import { expect, test } from "vitest";
import { textOf } from "../../../cli/status/text.js";
import { coloured, plain } from "../../../cli/terminal.js";
import { A, after, ago, B, C } from "./scene.js";

const troubled = after((scene) => {
    Object.assign(scene.of(C), { replicas: 0, hasPod: false });
    scene.of(A).report = {
        certificates: { member: ago(-300 * 86_400), authority: ago(-3000 * 86_400) },
    };
    scene.of(B).report = { disk: { free: 2 ** 29, size: 10 * 2 ** 30, isFull: false } };
    scene.of(B).container["restartCount"] = 1;
});

test("three answers come first, then the table, and then backups and certificates", () => {
    expect(textOf(troubled, plain)).toMatchInlineSnapshot(`
      "Accepts writes   yes: on orders-a-0
      Survives a loss  no: 2 of 3 members count, and writes need 2 (orders-c-0 is down)
      Needs a person   yes: StatefulSet orders-c-0 is scaled to 0. Start it: kubectl --namespace shop scale statefulset orders-c-0 --replicas=1
                       and: The disk of orders-b-0 is nearly full: 512.0 MiB of 10.0 GiB are free. Grow the disks: pulumi config set --path quorum:storage.size 15Gi; pulumi up

      orders: PostgreSQL in namespace shop, stack quorum/prod
      MEMBER      ZONE  NODE    ROLE     STATE  LAG  VERSION  DISK             RESTARTS
      orders-a-0  a     node-a  primary  ready  -    18.6     20% of 10.0 GiB  0
      orders-b-0  b     node-b  replica  ready  0 s  18.6     95% of 10.0 GiB  1
      orders-c-0  c     -       -        down   -    -        -                -
      orders-c-0: it is scaled to 0

      Backups       none: the add-on backup takes them
      Certificates  members until 2027-03-28 (in 300 days), CA until 2034-08-18 (in 3000 days)"
    `);
});

test("colour changes no column", () => {
    const text = textOf(troubled, coloured);
    expect(text).toContain("\x1b[31mdown\x1b[0m");
    expect(stripVTControlCharacters(text)).toBe(textOf(troubled, plain));
});

test("a state that may pass is not called fine", () => {
    const status = after((scene) => (scene.of(B).hasPod = false));
    expect(textOf(status, plain).split("\n")[2]).toBe(
        "Needs a person   not yet: this may pass by itself. If it stays: quorum logs orders --namespace shop",
    );
});

test("a report cannot control the terminal, forge a line or fill the screen", () => {
    const hostile = "\x1b[2J\x9b1m\r\nAccepts writes   yes\u202e\u2028";
    const status = after((scene) => {
        scene.of(B).observes({ version: hostile, unready: hostile });
        scene.of(B).report = { problems: [{ what: hostile, remedy: "x".repeat(100_000) }] };
    });
    const text = textOf(status, plain);
    expect(text.match(/^Accepts writes/gm)).toHaveLength(1);
    expect(text).toMatch(/^[ -~\n]{1000,2500}$/);
});
