// The version of the server that opens the data. A tag such as `mysql:latest` can move, and a server of the next series upgrades its data
// without a way back. So the stamp has the version that ran last, and only an update may change its series.

import { VERSION_ANNOTATION } from "../../plan/names";
import { seriesOf } from "../../specification/series";
import type { Member } from "./member";

/** Resolves when the server of this version may start. The stamp says by then that it has run, so preview refuses the way back. */
export async function awaitVersion(
    member: Member,
    hasData: boolean,
    version: string,
): Promise<void> {
    const { stamp, pod, name } = member;
    stamp.read(hasData);
    const last = stamp.version ?? version;
    while (seriesOf(last) !== seriesOf(version)) {
        // Pulumi changes the StatefulSet only after the check before an upgrade, and in this member's turn.
        const { metadata } = await pod.local.get("statefulsets", name);
        const planned = metadata.annotations?.[VERSION_ANNOTATION] ?? last;
        if (`${seriesOf(version)}.`.startsWith(`${seriesOf(planned)}.`)) break;
        await member.waitBecause(
            `has data of version ${last}, and its image has ${version}, which no update has asked for: it stays closed`,
            `Name an image of ${last} with an exact tag (quorum:image), or upgrade by quorum:version ${version}`,
        );
    }
    stamp.noteVersion(version);
}
