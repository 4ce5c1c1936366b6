// What an agent sees in a healthy cluster of three members. A test changes the parts that matter to it.
import { type ClusterRecord, EMPTY_RECORD } from "../../../../components/pod/record.js";
import type { Seen } from "../../../../components/engines/mysql/pod/agent/decide/seen.js";
import type { Channel, Server } from "../../../../components/engines/mysql/pod/state.js";
import {
    NEEDS_SURVEY,
    type Outcome,
} from "../../../../components/engines/mysql/pod/agent/decide/steps.js";
import { parseTransactions } from "../../../../components/engines/mysql/pod/transactions.js";

export const ID = "0d2f4fc6-0000-0000-0000-000000000000";
export const GIB = 2 ** 30;

export const RECORD: ClusterRecord = {
    ...EMPTY_RECORD,
    ...{ version: "7", clusterId: ID, primary: "b", address: "address of b" },
    ...{ members: ["a", "b", "c"], planned: ["a", "b", "c"] },
};

export const SEEN: Seen = {
    ...{ now: 1000, self: "a", address: "address of a", record: RECORD },
    space: { free: GIB / 2, size: GIB },
    ...{ marker: { is: "none" }, hasNewPassword: false, isStopping: false, isReplaced: false },
};

/** The fields of a server that has executed these transactions. */
export function having(...texts: string[]): Pick<Server, "executed" | "held"> {
    const executed = parseTransactions(...texts);
    return { executed, held: executed };
}

export const SERVER: Server = {
    ...{ state: "OFFLINE", view: [], isReadOnly: true, cluster: ID, ...having(`${ID}:1-9`) },
    ...{ purged: new Map(), channel: undefined, secondsBehind: 0, failure: undefined },
    version: "9.7.4",
    copy: { state: "none", began: "-" },
};

export const EMPTY: Server = { ...SERVER, cluster: "", ...having() };

export const CHANNEL: Channel = {
    ...{ source: "b", receiver: "ON", hasFailed: false, applies: true, hasHeard: true },
};

/** The steps of an outcome as lines: their names and arguments. Lines of the log are in quotes. */
export function told(outcome: Outcome): string[] {
    if (outcome === NEEDS_SURVEY) return [outcome];
    return outcome.steps.map(({ do: name, ...rest }) => {
        if ("text" in rest) return `"${rest.text}"`;
        const plain = (_: string, value: unknown) => (value instanceof Map ? [...value] : value);
        const values = Object.values(rest).map((value: unknown) =>
            typeof value === "string" ? value : JSON.stringify(value, plain).replaceAll('"', "'"),
        );
        return [name, ...values].join(" ");
    });
}

/** The steps without the lines of the log. */
export const done = (outcome: Outcome): string[] =>
    told(outcome).filter((line) => !line.startsWith('"'));
