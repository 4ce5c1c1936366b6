// An imitation of the look at Kubernetes, for components that are registered in the test's own process.
import { vi } from "vitest";
import type { Running } from "../../components/running/running.js";
import * as inspection from "../../components/running/inspection.js";

/** Components find this running state from now on. */
export function see(running: Running | undefined): void {
    vi.spyOn(inspection, "inspect").mockResolvedValue({ running, isLater: false });
}
