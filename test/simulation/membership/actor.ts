// A process in the model. Each of its actions that reaches beyond the process waits until the model lets it happen.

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
