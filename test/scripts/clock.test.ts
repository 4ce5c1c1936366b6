// Regular checks of members on a machine whose clock is set back. bash derives SECONDS from the clock, so the test sets SECONDS.
import { execa } from "execa";
import path from "node:path";
import { expect, test } from "vitest";

const ENGINES = path.resolve(import.meta.dirname, "../../components/engines");

test("a member goes on checking its disk after its clock was set back", async () => {
    const script = `set -uo pipefail
        export QUORUM_NAMESPACE=shop QUORUM_RECORD=orders-write QUORUM_MEMBER=orders-a-0
        source ${ENGINES}/shared/record.sh; source ${ENGINES}/shared/disk.sh
        log() { echo "$*" >&2; }; disk_has_room() { log looks; }; annotation() { :; }
        look_at_disk; look_at_disk; SECONDS=$((SECONDS + 10)); look_at_disk; SECONDS=-7200; look_at_disk; look_at_disk`;
    const { stderr } = await execa("bash", ["-c", script], { reject: false });
    expect(stderr).toBe("looks\nlooks\nlooks");
});
