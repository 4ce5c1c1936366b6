// A clock for tests of code in pods: a wait takes no real time.
import { onTestFinished } from "vitest";
import { VirtualClock } from "../../simulation/driver/clock.js";

/** The simulation's clock. It stands still after the test. */
export class TestClock extends VirtualClock {
    public constructor() {
        super();
        onTestFinished(() => this.stop());
    }
}
