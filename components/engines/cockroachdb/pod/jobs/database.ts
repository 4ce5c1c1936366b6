// The cluster as a job asks it: through one member, the gateway. After an error, the next question looks for a gateway again.

import type { Job } from "../../../../pod/jobs/job";
import { union } from "../../../../pod/record";
import { copyCertificates } from "../certificates";
import { Client, ClientError, COMMAND_SECONDS } from "./client";
import type { Dialect, Questions } from "./dialect";
import { idsOf, memberOf, type Node, parseNodes } from "./nodes";

/** How long a member may take to show that it answers, in seconds. */
const GATEWAY_SECONDS = 5;
const DECOMMISSION_SECONDS = 120;

/** Methods reject without an answer, unless their name begins with `await`. */
export class Database implements Questions {
    public readonly client: Client;
    private gateway: { readonly member: string; readonly answers: boolean } | undefined;
    /** A list that is being fetched. Those who ask meanwhile share it. */
    private listing: Promise<Node[]> | undefined;

    /** @param members those that may be the gateway. */
    public constructor(
        private readonly job: Job,
        public readonly dialect: Dialect,
        private readonly members: () => readonly string[],
    ) {
        this.client = new Client(job.pod, dialect.program);
    }

    public awaitCertificates(): Promise<void> {
        return this.job.retry("the certificates cannot be copied", async () =>
            copyCertificates(await this.job.pod.tools()),
        );
    }

    /** Resolves to the previous gateway if it answers, and otherwise to the first member that does. */
    public async findGateway(): Promise<string> {
        if (this.gateway?.answers) return this.gateway.member;
        let failure: unknown = new Error("no member answers");
        for (const member of union([this.gateway?.member ?? ""], this.members())) {
            try {
                const [one] = await this.client.sql(member, "SELECT 1;", GATEWAY_SECONDS);
                if (one === "1") return (this.gateway = { member, answers: true }).member;
            } catch (error) {
                failure = error;
            }
        }
        throw failure;
    }

    public run(words: readonly string[], seconds = COMMAND_SECONDS): Promise<string> {
        return this.ask((member) => this.client.run(member, words, { seconds }));
    }

    public sql(statements: string, seconds = COMMAND_SECONDS): Promise<string[]> {
        return this.ask((member) => this.client.sql(member, statements, seconds));
    }

    /** The identity of the cluster that a member is part of. Default: the gateway. */
    public async clusterId(member?: string, seconds?: number): Promise<string | undefined> {
        const query = this.unlocked(`SELECT ${this.dialect.internal}.cluster_id();`);
        return (await (member ? this.client.sql(member, query, seconds) : this.sql(query)))[0];
    }

    /** An empty list counts as no answer, so that no decision rests on it. */
    public nodes(): Promise<Node[]> {
        return (this.listing ??= this.listNodes().finally(() => (this.listing = undefined)));
    }

    public awaitNodes(): Promise<Node[]> {
        return this.job.retry("the nodes could not be listed", () => this.nodes());
    }

    /**
     * How many replicas these nodes have, counted in the ranges themselves. `node status` has what their stores gossip: 0 as soon as they
     * are silent. The columns begin with id,is_live,replicas in all versions. The table may be printed again at each change: the last one
     * counts.
     */
    public async replicasOf(ids: readonly string[]): Promise<number> {
        const words = ["node", "decommission", ...ids, ...this.dialect.counting, "--format=csv"];
        const table = await this.run(words).catch((error: unknown) => {
            if (error instanceof ClientError && error.output !== "") return error.output;
            throw error;
        });
        const rows = table.split("\n").map((line) => line.split(","));
        return ids.reduce((sum, id) => {
            const count = rows.findLast(([first]) => first === id)?.[2] ?? "";
            if (!/^\d+$/.test(count)) throw new Error(`the replicas of node ${id} are not counted`);
            return sum + Number(count);
        }, 0);
    }

    /** Starts to decommission these nodes, or completes it. Fails when the gateway has no quorum for a moment, and can be repeated. */
    public async decommission(ids: readonly string[], wait: "none" | "all"): Promise<void> {
        await this.run(["node", "decommission", ...ids, `--wait=${wait}`], DECOMMISSION_SECONDS);
    }

    /** Whether these nodes are listed as out for good, or no longer listed. */
    public async haveLeft(ids: readonly string[]): Promise<boolean> {
        return (await this.nodes()).every(({ id, state }) => !ids.includes(id) || state === "left");
    }

    /** Whether no range lacks a replica. The numbers are up to 20 seconds old, so callers wait for them. */
    public isReplicated(): Promise<boolean> {
        return this.hasNoRanges("underreplicated", "unavailable");
    }

    /** Whether every range has its majority. */
    public isAvailable(): Promise<boolean> {
        return this.hasNoRanges("unavailable");
    }

    /** Only live nodes are counted, because a dead node's last numbers stay in the table. */
    private async hasNoRanges(...states: readonly string[]): Promise<boolean> {
        const live = idsOf((await this.nodes()).filter(({ state }) => state === "live"));
        if (live.length === 0) return false;
        const sum = states.map((state) => `(metrics->>'ranges.${state}')::DECIMAL`).join(" + ");
        const stores = `${this.dialect.internal}.kv_store_status WHERE node_id IN (${live.join()})`;
        const [count] = await this.sql(this.unlocked(`SELECT sum(${sum})::INT FROM ${stores};`));
        return count === "0";
    }

    /** The member of a node without an address is found by what the node wrote about itself, and after that by the record. */
    private async listNodes(): Promise<Node[]> {
        const csv = await this.run(["node", "status", "--decommission", "--format=csv"]);
        const listed = parseNodes(csv);
        if (listed.length === 0) throw new Error("the list of nodes is empty");
        const written = listed.some(({ member }) => !member) ? await this.writtenMembers() : {};
        const { nodes: recorded, final } = this.job.record;
        const nodes: Node[] = [];
        for (const node of listed) {
            const member = node.member ?? written[node.id] ?? recorded[node.id];
            const hasLeft = await this.dialect.hasLeft?.(this, node, final);
            nodes.push({ ...node, member, state: hasLeft ? "left" : node.state });
        }
        return nodes;
    }

    /** Node id -> member. Without a majority this table cannot be read, and the nodes must still be listed for a repair. */
    private async writtenMembers(): Promise<Partial<Record<string, string>>> {
        const query = `SELECT node_id, address FROM ${this.dialect.internal}.kv_node_status;`;
        const rows = await this.sql(this.unlocked(query)).catch((): string[] => []);
        const cells = rows.map((row) => row.split("\t"));
        return Object.fromEntries(cells.map(([id, address = ""]) => [id!, memberOf(address)]));
    }

    private unlocked(query: string): string {
        return this.dialect.unlock ? `${this.dialect.unlock} ${query}` : query;
    }

    private async ask<T>(question: (member: string) => Promise<T>): Promise<T> {
        const member = await this.findGateway();
        return question(member).catch((error: unknown) => {
            this.gateway = { member, answers: false };
            throw error;
        });
    }
}
