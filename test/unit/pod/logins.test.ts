// When an agent reports a failed login of the application. The servers are imitations.
import { expect, test } from "vitest";
import { Logins, type LoginVerbs } from "../../../components/pod/agent/logins.js";
import { Observer } from "../../../components/pod/agent/observer.js";
import type { Observation } from "../../../components/pod/report.js";
import { A, Scene } from "./scene.js";

type Cause = ReturnType<LoginVerbs["causeOf"]>;

class Trying extends Scene {
    public server: Observation = { role: "replica", acceptsWrites: false, counts: true, quorum: 2 };
    public readonly tried: string[] = [];
    private readonly logins: Logins;

    public constructor(public failures: Partial<Record<string, Cause>>) {
        super();
        const member = this.member(A, {});
        this.logins = new Logins(member, new Observer(member, () => Promise.resolve(this.server)), {
            services: () => Promise.resolve(["orders", "orders-pooler"]),
            logIn: (service) => {
                this.tried.push(service);
                const cause = this.failures[service];
                return cause ? Promise.reject(new Error(cause)) : Promise.resolve();
            },
            causeOf: (error) => (error as Error).message as Cause,
        });
    }

    /** The Services in the report now. */
    public get reported(): string[] | undefined {
        return this.logins.lasting(this.server)?.map(({ service }) => service);
    }

    public async after(seconds: number): Promise<string[] | undefined> {
        for (const end = this.clock.now() + seconds; this.clock.now() < end;)
            await this.clock.sleep(await this.logins.next());
        return this.reported;
    }
}

test("a failure is reported when it has lasted, and ends with the first success", async () => {
    const scene = new Trying({ orders: "network" });
    expect([await scene.after(15), await scene.after(10)]).toEqual([[], ["orders"]]);
    scene.failures = {};
    expect(await scene.after(1)).toEqual([]);
});

test("a pooler that refuses what the primary accepts is reported within a minute", async () => {
    expect(await new Trying({ "orders-pooler": "password" }).after(60)).toEqual(["orders-pooler"]);
});

test("a password that the primary refuses may be an old file for some minutes, and goes nowhere else", async () => {
    const scene = new Trying({ orders: "password" });
    expect([await scene.after(150), await scene.after(60)]).toEqual([[], ["orders"]]);
    expect(scene.tried).toEqual(Array(7).fill("orders"));
});

test("an account that was locked by hand is no failure", async () => {
    expect(await new Trying({ orders: "locked", "orders-pooler": "server" }).after(300)).toEqual(
        [],
    );
});

test("the time without a primary does not count against the new one", async () => {
    const scene = new Trying({ orders: "network" });
    await scene.after(60);
    scene.server = { ...scene.server, role: "primary" };
    expect([scene.reported, await scene.after(10)]).toEqual([undefined, []]);
});

test("a member that takes no part tries nothing", async () => {
    const scene = new Trying({});
    scene.server = { ...scene.server, counts: false };
    expect([await scene.after(60), scene.tried]).toEqual([undefined, []]);
});
