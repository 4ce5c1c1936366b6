// A process in the model. Each of its actions that reaches beyond the process waits until the model lets it happen.
import type { Request, Response } from "../../../components/pod/kubernetes.js";
import { PATHS } from "../../../components/pod/paths.js";
import { Pod, type Tools } from "../../../components/pod/pod.js";
import type { Clock } from "../../../components/pod/wait.js";
import { ORDERS } from "../../unit/pod/scene.js";
import type { Random } from "../driver/random.js";

interface Action {
    readonly label: string;
    /** Does the action. The process does not learn the result. */
    readonly perform: () => unknown;
    /** Does the action, and lets the process go on. */
    readonly complete: () => void;
}

export const SLEEP = "sleep";

export class Actor {
    /** What it waits to do. */
    public action: Action | undefined;
    public hasEnded = false;
    public failure: unknown;
    /** The record's version when the process went to sleep. */
    public asleepSince: string | undefined;
    private onRest: (() => void) | undefined;

    public constructor(public readonly name: string) {}

    public start(work: Promise<unknown>): this {
        void work
            .catch((error: unknown) => (this.failure = error))
            .then(() => {
                this.hasEnded = true;
                this.onRest?.();
            });
        return this;
    }

    /** For the process itself. Resolves to the effect's result, and never if the process is killed before. */
    public do<T>(label: string, effect: () => T): Promise<T> {
        return new Promise((resolve) => {
            const complete = () => resolve(new Promise<T>((done) => done(effect())));
            this.action = { label, perform: effect, complete };
            this.onRest?.();
        });
    }

    /** Resolves when the process waits for its next action, or has ended. */
    public async rest(): Promise<void> {
        if (this.action || this.hasEnded) return;
        await new Promise<void>((resolve) => (this.onRest = resolve));
    }

    /** With `dies`, the process is killed after the action has had its effect. */
    public act(dies = false): void {
        const { perform, complete } = this.action!;
        [this.action, this.asleepSince] = [undefined, undefined];
        if (!dies) {
            complete();
            return;
        }
        this.kill();
        try {
            perform();
        } catch {
            // Nobody is there to get the error.
        }
    }

    public kill(): void {
        [this.action, this.hasEnded] = [undefined, true];
    }
}

/** The pod of a process. Each request to the API server is an action. */
export const podOf = (
    actor: Actor,
    clock: Clock,
    answer: (request: Request) => Response,
    tools?: Tools,
): Pod =>
    new Pod({
        cluster: ORDERS,
        paths: PATHS,
        clock,
        log: () => undefined,
        local: (request) => {
            const label = `${request.method} ${request.name} ${JSON.stringify(request.patch ?? "")}`;
            return actor.do(label, () => answer(request));
        },
        tools: () =>
            tools ? Promise.resolve(tools) : Promise.reject(new Error("the model has no tools")),
    });

/** In this share of the calls the API server does not answer. It may have carried out the request all the same. */
export function unreliably(random: Random, share: number, answer: () => Response): Response {
    const isAway = random.chance(share);
    const response = isAway && random.chance(0.5) ? undefined : answer();
    if (isAway) throw new Error("the API server does not answer");
    return response!;
}
