// The commands that remove a database after the loss of Pulumi's state and keep its data, as docs/day-2.md prints them for `orders`.
import { readFileSync } from "node:fs";

export function commandsWithoutState(): string {
    const page = readFileSync(new URL("../../docs/day-2.md", import.meta.url), "utf8");
    return /## When Pulumi's state is lost[^]*?```sh\n([^]*?)```/.exec(page)![1]!;
}
