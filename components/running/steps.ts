// Pulumi's parallel steps, divided among the databases of an update. A membership job and new members wait for one another, each in a
// step. If the jobs of many databases took all steps, no member could start.

import { parallelSteps, sharedInUpdate } from "./update";

class Steps {
    private readonly waiting: { readonly count: number; readonly grant: () => void }[] = [];

    public constructor(private free: number) {}

    public async reserve(count: number): Promise<() => void> {
        await new Promise<void>((grant) => {
            this.waiting.push({ count, grant });
            this.grant();
        });
        return () => {
            this.free += count;
            this.grant();
        };
    }

    private grant(): void {
        while (this.waiting[0] && this.waiting[0].count <= this.free) {
            const { count, grant } = this.waiting.shift()!;
            this.free -= count;
            grant();
        }
    }
}

/** Waits until other databases leave this many steps, which must be at most `--parallel`. Resolves to the function that frees them. */
export const reserveSteps = (count: number): Promise<() => void> =>
    sharedInUpdate(Steps, () => new Steps(parallelSteps())).reserve(count);
