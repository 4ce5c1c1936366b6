// The files of two lists share their process (vitest.config.mts), so a file must not leave its stubs to the next one.
import { afterAll, vi } from "vitest";

afterAll(() => {
    vi.useRealTimers();
    vi.unstubAllEnvs();
    vi.unstubAllGlobals();
    vi.restoreAllMocks();
});
