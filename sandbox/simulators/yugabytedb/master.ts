// The simulated yb-master. All masters together create one etcd group, as the real ones create theirs. The leader knows the tservers by
// their heartbeats, places the copies of a few tablets, and moves one copy at a time.

import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
    ask,
    CommandError,
    listen,
    log,
    otherwise,
    Refusal,
    serve,
    serverOf,
    Store,
    toStore,
    type Call,
    type Entry,
    type StoreOptions,
} from "../shared/index.js";
import { NOT_THE_LEADER } from "./leader.js";
import {
    identify,
    isOlder,
    labelOf,
    MASTER_FLAGS,
    printVersion,
    RELEASE,
    versionAnswer,
    type Self,
} from "./process.js";

/** A tserver without a heartbeat for this time is dead. Real: 60 s (tserver_unresponsive_timeout_ms). */
const UNRESPONSIVE_MS = 10_000;
/** Time for the move of a tablet's copy. Real: depends on its data. */
const MOVE_MS = 500;
/** Number of user tablets in the simulated universe. */
const TABLETS = 6;
/** The tablet of the catalogue. Each master has a copy. If it is on the disk, the master belongs to a universe (sys_catalog.cc). */
const CATALOGUE = "0".repeat(32);

/** A tserver in the state of the masters. */
interface Tserver {
    readonly uuid: string;
    readonly host: string;
    readonly port: number;
    readonly zone: string;
    readonly release: string;
}

/** The heartbeat of a tserver. The leader replies with a {@link HeartbeatAnswer}. */
type Heartbeat = Tserver & {
    readonly universe: string | undefined;
    /** Whether its copies are up to date. */
    readonly isCaughtUp: boolean;
};
export interface HeartbeatAnswer {
    readonly universe: string;
    /** Whether the catalogue of YSQL exists. Without it no backend of PostgreSQL runs. */
    readonly hasYsql: boolean;
    /** Whether the tserver stores data. A tserver on the blacklist stores none when it has no more tablets. */
    readonly keeps: boolean;
    /** Whether this tserver creates the data group. */
    readonly forms: boolean;
    /** The other live tservers that are not on the blacklist. */
    readonly others: readonly { readonly host: string; readonly port: number }[];
    /** The tablets with a copy on this tserver. */
    readonly tablets: readonly string[];
}

interface Blacklist {
    readonly hosts: readonly { readonly host: string; readonly port: number }[];
    /** Number of copies on these hosts when the blacklist was last changed. */
    readonly initial: number;
}

class Master {
    private store: Store | undefined;
    private wasLeader = false;
    private readonly heard = new Map<string, number>();
    private readonly caughtUp = new Set<string>();

    public constructor(private readonly self: Self) {}

    public async run(): Promise<never> {
        const { self } = this;
        const routes = {
            "POST /whoami": () => ({ uuid: self.uuid, host: self.host }),
            "POST /masters": this.led(() => this.masters()),
            "POST /tservers": this.led(() => this.listTservers()),
            "POST /config": this.led(() => this.config()),
            "POST /heartbeat": this.led((call: Call<Heartbeat>) => this.heartbeat(call.body)),
            "POST /blacklist": this.led(
                (call: Call<{ verb: string; host: string; port: number }>) =>
                    this.changeBlacklist(call.body),
            ),
            "POST /forget": this.led((call: Call<{ uuid: string }>) => this.forget(call.body.uuid)),
            "POST /completion": this.led(() => this.completion()),
            "POST /safe": this.led((call: Call<{ uuids: string[] }>) =>
                this.checkSafe(call.body.uuids),
            ),
            "POST /placement": this.led((call: Call<{ info: string; factor: number }>) =>
                this.place(call.body),
            ),
            "POST /promote-flags": this.led(() => this.promoteFlags()),
            "POST /upgrade-ysql": this.led(() => this.upgradeYsql()),
        };
        await listen(self.port, toStore(), otherwise(serverOf(routes, self.tls)));
        await serve(7000, {
            "GET /api/v1/version": versionAnswer,
            "GET /api/v1/is-leader": this.led(() => ({ STATUS: "OK" })),
            "GET /api/v1/health-check": this.led(() => this.health()),
        });
        log(`yb-master ${self.uuid} listens on ${self.host}:${self.port}`);
        await this.openStore();
        for (;;) {
            await this.turn().catch((error: unknown) => log(String(error)));
            await sleep(MOVE_MS);
        }
    }

    private async openStore(): Promise<void> {
        const { self } = this;
        const options: StoreOptions = {
            directory: join(self.directory, "tablet-meta", CATALOGUE),
            name: labelOf(self.host),
            host: self.host,
            peerPort: self.port,
            log,
            ended: () => process.exit(1),
        };
        if (Store.exists(options)) {
            this.store = await Store.open(options);
            return;
        }
        if (self.flags["master_join_existing_universe"] !== undefined) {
            log(
                "shell mode: master_join_existing_universe is set and this disk is empty; waits to be added",
            );
            for (;;) await sleep(60_000);
        }
        const all = Object.fromEntries(
            self.masters.map(({ host, port }) => [labelOf(host), `${host}:${port}`]),
        );
        log(`makes a new universe with ${Object.keys(all).join(", ")}`);
        this.store = await Store.form(options, "masters", all);
    }

    private async leads(): Promise<boolean> {
        if (!this.store) return false;
        const { id, leader } = await this.store.status();
        return id === leader;
    }

    /** Makes a handler refuse requests unless this master is the leader. */
    private led<T>(handler: (call: Call<T>) => unknown): (call: Call<T>) => Promise<unknown> {
        return async (call) => {
            if (!(await this.leads().catch(() => false))) throw new Refusal(NOT_THE_LEADER, 503);
            return handler(call);
        };
    }

    private get kept(): Store {
        if (!this.store) throw new Refusal(NOT_THE_LEADER, 503);
        return this.store;
    }

    // --- background work of the leader ---

    private async turn(): Promise<void> {
        const leads = await this.leads();
        if (leads && !this.wasLeader) {
            log("leads");
            await this.kept.create("universe", randomUUID());
            await this.kept.create("auto-flags", RELEASE);
            // With this flag the leader does not create the catalogue of YSQL (ysql_initdb_major_upgrade_handler.cc).
            if (this.self.flags["master_join_existing_universe"] === undefined) {
                await this.kept.create("ysql", RELEASE);
            }
            for (const { uuid } of await this.tservers()) this.heard.set(uuid, Date.now());
        }
        this.wasLeader = leads;
        if (leads) await this.balance();
    }

    private isAlive = ({ uuid }: Tserver): boolean =>
        Date.now() - (this.heard.get(uuid) ?? 0) < UNRESPONSIVE_MS;

    private async tservers(): Promise<Tserver[]> {
        return (await this.kept.list("ts/")).map(({ value }) => JSON.parse(value) as Tserver);
    }

    private async blacklist(): Promise<Blacklist> {
        const text = await this.kept.get("blacklist");
        return text === undefined ? { hosts: [], initial: 0 } : (JSON.parse(text) as Blacklist);
    }

    private async tablets(): Promise<{ entry: Entry; name: string; copies: string[] }[]> {
        return (await this.kept.list("tablet/")).map((entry) => ({
            entry,
            name: entry.key.slice("tablet/".length),
            copies: JSON.parse(entry.value) as string[],
        }));
    }

    private async placement(): Promise<{ zones: string[]; factor: number }> {
        const text = await this.kept.get("placement");
        return text === undefined
            ? { zones: [], factor: Number(this.self.flags["replication_factor"] ?? 3) }
            : (JSON.parse(text) as { zones: string[]; factor: number });
    }

    /** Adds or moves one copy: adds a missing one, or moves one away from the blacklist or from the fullest tserver to the emptiest. */
    private async balance(): Promise<void> {
        const all = await this.tservers();
        const { zones, factor } = await this.placement();
        const { hosts } = await this.blacklist();
        const isListed = ({ host }: Tserver) => hosts.some((each) => each.host === host);
        const takers = all.filter((each) => this.isAlive(each) && !isListed(each));
        if ((await this.kept.list("tablet/")).length === 0) {
            // Tables are created when there is a tserver for each copy.
            if (takers.length < factor) return;
            for (let n = 0; n < TABLETS; n++) await this.kept.create(`tablet/${n}`, "[]");
        }
        const tablets = await this.tablets();
        const load = (uuid: string) => tablets.filter(({ copies }) => copies.includes(uuid)).length;
        const zoneOf = (uuid: string) => all.find((each) => each.uuid === uuid)?.zone;
        const covers = (copies: readonly string[]) =>
            zones.every((zone) => copies.some((uuid) => zoneOf(uuid) === zone));
        for (const { entry, name, copies } of tablets) {
            const known = copies.filter((uuid) => all.some((each) => each.uuid === uuid));
            const free = takers
                .filter(({ uuid }) => !known.includes(uuid))
                .sort((a, b) => load(a.uuid) - load(b.uuid));
            if (known.length < factor) {
                const missing = zones.filter(
                    (zone) => !known.some((uuid) => zoneOf(uuid) === zone),
                );
                const taker =
                    free.find(({ zone }) => missing.includes(zone)) ??
                    (missing.length < factor - known.length || missing.length === 0
                        ? free[0]
                        : undefined);
                if (taker) {
                    await this.kept.replace(entry, JSON.stringify([...known, taker.uuid]));
                    return;
                }
            }
            const leaver = known.find((uuid) => isListed(all.find((each) => each.uuid === uuid)!));
            const moved = (from: string, to: string) => [
                ...known.filter((uuid) => uuid !== from),
                to,
            ];
            const taker =
                leaver && free.find(({ uuid }) => covers(moved(leaver, uuid)) || !covers(known));
            if (leaver && taker) {
                await this.kept.replace(entry, JSON.stringify(moved(leaver, taker.uuid)));
                log(`tablet ${name} moves from ${leaver} to ${taker.uuid}`);
                return;
            }
            const fullest = [...known].sort((a, b) => load(b) - load(a))[0];
            const emptiest = free[0];
            if (
                fullest &&
                emptiest &&
                load(fullest) > load(emptiest.uuid) + 1 &&
                covers(moved(fullest, emptiest.uuid))
            ) {
                await this.kept.replace(entry, JSON.stringify(moved(fullest, emptiest.uuid)));
                return;
            }
        }
    }

    // --- requests ---

    private async heartbeat(beat: Heartbeat): Promise<HeartbeatAnswer> {
        const universe = (await this.kept.get("universe"))!;
        if (beat.universe !== undefined && beat.universe !== universe) {
            throw new Refusal(
                `wrong universe: tserver ${beat.uuid} belongs to ${beat.universe}, this is ${universe}`,
            );
        }
        const flags = (await this.kept.get("auto-flags"))!;
        if (isOlder(beat.release, flags)) {
            throw new Refusal(
                `AutoFlags of ${flags} are promoted, and ${beat.release} does not know them`,
            );
        }
        const { uuid, host, port, zone, release } = beat;
        const tserver: Tserver = { uuid, host, port, zone, release };
        for (const former of await this.tservers()) {
            if (former.host === beat.host && former.uuid !== beat.uuid) {
                log(`${beat.host} has come back as ${beat.uuid}: its former self is gone`);
                await this.kept.remove(`ts/${former.uuid}`);
            }
        }
        await this.kept.put(`ts/${beat.uuid}`, JSON.stringify(tserver));
        this.heard.set(beat.uuid, Date.now());
        if (beat.isCaughtUp) this.caughtUp.add(beat.uuid);
        else this.caughtUp.delete(beat.uuid);
        const tablets = (await this.tablets())
            .filter(({ copies }) => copies.includes(beat.uuid))
            .map(({ name }) => name);
        const { hosts } = await this.blacklist();
        const isListed = hosts.some(({ host }) => host === beat.host);
        await this.kept.create("data-group", beat.uuid);
        return {
            universe,
            hasYsql: (await this.kept.get("ysql")) !== undefined,
            keeps: !isListed || tablets.length > 0,
            forms: (await this.kept.get("data-group")) === beat.uuid,
            others: (await this.tservers())
                .filter((each) => each.uuid !== beat.uuid && this.isAlive(each))
                .filter(({ host }) => !hosts.some((each) => each.host === host))
                .map(({ host, port }) => ({ host, port })),
            tablets,
        };
    }

    private async masters(): Promise<{ uuid: string; state: string }[]> {
        const { id } = await this.kept.status();
        const members = await this.kept.members();
        return Promise.all(
            members.map(async (member) => {
                const where = this.self.masters.find(({ host }) => host === member.host);
                const seen =
                    where &&
                    (await ask<{ uuid: string }>(where, "/whoami", {}, 1000).catch(
                        () => undefined,
                    ));
                return {
                    uuid: seen?.uuid ?? "",
                    address: `${member.host}:${where?.port ?? 7100}`,
                    state: seen ? "ALIVE" : "NETWORK_ERROR",
                    role: !seen ? "UNKNOWN_ROLE" : member.id === id ? "LEADER" : "FOLLOWER",
                };
            }),
        );
    }

    private async listTservers(): Promise<object[]> {
        return (await this.tservers()).map((each) => ({
            ...each,
            delay: (Date.now() - (this.heard.get(each.uuid) ?? 0)) / 1000,
            status: this.isAlive(each) ? "ALIVE" : "DEAD",
        }));
    }

    private async config(): Promise<object> {
        const { hosts, initial } = await this.blacklist();
        return {
            version: 1,
            ...(hosts.length > 0 && { serverBlacklist: { hosts, initialReplicaLoad: initial } }),
            clusterUuid: await this.kept.get("universe"),
            simulator: true,
        };
    }

    private async copiesOn(hosts: readonly { host: string }[]): Promise<number> {
        const listed = (await this.tservers())
            .filter(({ host }) => hosts.some((each) => each.host === host))
            .map(({ uuid }) => uuid);
        return (await this.tablets())
            .flatMap(({ copies }) => copies)
            .filter((uuid) => listed.includes(uuid)).length;
    }

    private async changeBlacklist(change: {
        verb: string;
        host: string;
        port: number;
    }): Promise<object> {
        const { hosts } = await this.blacklist();
        const rest = hosts.filter(({ host }) => host !== change.host);
        if (change.verb !== "ADD" && change.verb !== "REMOVE") {
            throw new Refusal(`Invalid operation: ${change.verb}`);
        }
        const wanted =
            change.verb === "ADD" ? [...rest, { host: change.host, port: change.port }] : rest;
        const initial = await this.copiesOn(wanted);
        await this.kept.put("blacklist", JSON.stringify({ hosts: wanted, initial }));
        log(`blacklist ${change.verb} ${change.host}`);
        return {};
    }

    private async forget(uuid: string): Promise<object> {
        const tserver = (await this.tservers()).find((each) => each.uuid === uuid);
        if (!tserver) throw new Refusal(`${uuid} is not known`);
        const { hosts } = await this.blacklist();
        const isListed = hosts.some(({ host }) => host === tserver.host);
        if (this.isAlive(tserver) || !isListed || (await this.copiesOn([tserver])) > 0) {
            throw new Refusal(`${uuid} must be dead, on the blacklist, and without tablets`);
        }
        await this.kept.remove(`ts/${uuid}`);
        return {};
    }

    private async completion(): Promise<object> {
        const { hosts, initial } = await this.blacklist();
        const remaining = await this.copiesOn(hosts);
        const total = Math.max(initial, remaining);
        return {
            percent: total === 0 ? 100 : (100 * (total - remaining)) / total,
            remaining,
            total,
        };
    }

    /** Refuses if a tablet on these tservers and masters would lose its majority without them (tablet_health_manager.cc). */
    private async checkSafe(uuids: readonly string[]): Promise<object> {
        const { factor } = await this.placement();
        const all = await this.tservers();
        const holds = all
            .filter((each) => this.isAlive(each) && this.caughtUp.has(each.uuid))
            .map(({ uuid }) => uuid)
            .filter((uuid) => !uuids.includes(uuid));
        const masters = await this.masters();
        holds.push(
            ...masters
                .filter(({ uuid, state }) => state === "ALIVE" && !uuids.includes(uuid))
                .map(({ uuid }) => uuid),
        );
        const catalogue = { name: CATALOGUE, copies: masters.map(({ uuid }) => uuid) };
        const lacking = [catalogue, ...(await this.tablets())]
            .filter(({ copies }) => copies.some((uuid) => uuids.includes(uuid)))
            .map(({ name, copies }) => ({
                name,
                missing:
                    Math.floor(factor / 2) +
                    1 -
                    copies.filter((uuid) => holds.includes(uuid)).length,
            }))
            .filter(({ missing }) => missing > 0);
        const [example] = lacking;
        if (!example) return {};
        log(`${uuids.join(", ")} cannot be spared: ${lacking.length} tablets would lack copies`);
        throw new Refusal(
            `Unable to check if nodes are safe to take down: Taking down the requested node(s) is unsafe because ${lacking.length} tablet(s) would not have enough replicas for quorum. For example, tablet ${example.name} will have ${example.missing} fewer replica than needed for quorum.`,
        );
    }

    private async place({ info, factor }: { info: string; factor: number }): Promise<object> {
        const zones = info.split(",").map((each) => each.split(":")[0]!.split(".").at(-1)!);
        await this.kept.put("placement", JSON.stringify({ zones, factor }));
        return {};
    }

    /** Promotes the AutoFlags that this release knows, like the real master. After that, tservers of older releases cannot connect. */
    private async promoteFlags(): Promise<object> {
        const before = (await this.kept.get("auto-flags"))!;
        if (!isOlder(before, RELEASE)) return { promoted: false, release: before };
        await this.kept.put("auto-flags", RELEASE);
        return { promoted: true, release: RELEASE };
    }

    private async upgradeYsql(): Promise<object> {
        await this.kept.put("ysql", RELEASE);
        return {};
    }

    private async health(): Promise<object> {
        const all = await this.tservers();
        const { factor } = await this.placement();
        const alive = all.filter(this.isAlive).map(({ uuid }) => uuid);
        const tablets = await this.tablets();
        return {
            dead_nodes: all.filter((each) => !this.isAlive(each)).map(({ uuid }) => uuid),
            most_recent_uptime: Math.floor(process.uptime()),
            under_replicated_tablets: tablets
                .filter(
                    ({ copies }) => copies.filter((uuid) => alive.includes(uuid)).length < factor,
                )
                .map(({ name }) => name),
        };
    }
}

/** Runs yb-master until the process is ended. */
export async function master(args: readonly string[]): Promise<void> {
    if (args.includes("--version")) {
        printVersion("yb-master");
        return;
    }
    const self = identify("master", args, MASTER_FLAGS);
    if (!self.masters.some(({ host }) => host === self.host)) {
        const given = self.flags["master_addresses"]!;
        throw new CommandError(
            `Illegal state: None of the local addresses are present in master_addresses ${given}.`,
        );
    }
    process.on("SIGTERM", () => process.exit(0));
    log(`yb-master, release ${RELEASE}; this is a simulator, not YugabyteDB`);
    await new Master(self).run();
}
