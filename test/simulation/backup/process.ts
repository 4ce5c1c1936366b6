// One run of a container of the backup program. It can be killed or frozen at each of its requests and waits.
import type { Clock } from "../../../components/pod/wait.js";
import type { History } from "../driver/history.js";

/** A timer may be late. These always are, which saves most rounds of the program's polling. */
const SHORTEST_SLEEP = 2;

const never = () => new Promise<never>(() => undefined);

export class Process {
    public isStopping = false;
    public readonly isInstant: boolean;
    public readonly clock: Clock;
    private frozenUntil = 0;
    private isDead = false;
    private readonly killed = Promise.withResolvers<undefined>();

    /**
     * `mortality` is the chance that it is killed during a request. Without it the process is instant: it takes no time and meets no fault,
     * so that a check sees one state of the store.
     */
    public constructor(
        private readonly history: History,
        public name: string,
        private readonly mortality?: () => number,
    ) {
        this.isInstant = !mortality;
        const { now, date } = history.clock;
        const sleep = (seconds: number) => this.wait(Math.max(seconds, SHORTEST_SLEEP));
        this.clock = { now, date, sleep };
    }

    public readonly log = (line: string): void => {
        if (!this.isInstant) this.history.note(`${this.name}: ${line}`);
    };

    /** Resolves when the work has ended, has failed, or was killed: to true in the first case. */
    public async run(work: () => Promise<unknown>): Promise<boolean> {
        const ended = work().then(
            () => true,
            (error: unknown) => {
                if (error instanceof TypeError) throw error;
                this.log(`FAILED: ${String(error)}`);
            },
        );
        const hasSucceeded = await Promise.race([ended, this.killed.promise]);
        this.isDead = true;
        return hasSucceeded ?? false;
    }

    /** A request that takes so long. It has its effect at the beginning or at the end, so a kill may come before or after that. */
    public async request<T>(what: string, seconds: number, effect: () => T): Promise<T> {
        if (this.isInstant) return effect();
        if (this.isDead) return never();
        const { random } = this.history;
        const isEarly = random.chance(0.5);
        const early = isEarly ? effect() : undefined;
        if (random.chance(this.mortality!())) {
            this.history.count("kills");
            this.kill(`${isEarly ? "after" : "before"} ${what}`);
        }
        await this.wait(seconds * (0.5 + random.next()));
        return isEarly ? (early as T) : effect();
    }

    public kill(when: string): void {
        if (this.isDead) return;
        this.log(`is killed ${when}`);
        this.isDead = true;
        this.killed.resolve(undefined);
    }

    public freeze(seconds: number): void {
        this.frozenUntil = this.clock.now() + seconds;
    }

    private async wait(seconds: number): Promise<void> {
        const { clock } = this.history;
        await clock.sleep(seconds);
        while (clock.now() < this.frozenUntil) await clock.sleep(this.frozenUntil - clock.now());
        if (this.isDead) await never();
    }
}
