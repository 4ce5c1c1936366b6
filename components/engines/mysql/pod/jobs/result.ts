// What the last job of an update compares on MySQL, beside the users.

import type { ResultJob, ResultVerbs } from "../../../../pod/jobs/verbs";
import { AS_ROOT } from "../accounts";
import type { Settings } from "../plans";
import type { Servers } from "../servers";
import { differencesOf, persistedOf, wasStartedWith } from "../settings";

export const resultVerbs = ({ plan }: ResultJob<Settings>, servers: Servers): ResultVerbs => ({
    settings: (member) =>
        servers.ask(member, async (sql) => {
            const { settings } = plan;
            if (!settings) return [];
            if (!(await wasStartedWith(sql, settings)))
                return [
                    `${member} has not restarted with quorum:settings. Update it without --target`,
                ];
            const persisted = await persistedOf(sql, settings);
            const differences = await differencesOf(sql, settings);
            return [
                persisted.length > 0 &&
                    `SET PERSIST overrides these settings on ${member}: ${persisted.join(", ")}. Run RESET PERSIST there, ${AS_ROOT}, and restart it`,
                differences.length > 0 &&
                    `${member} has other settings: ${differences.join("; ")}. Correct quorum:settings, or undo a SET GLOBAL ${AS_ROOT}`,
            ].filter((sentence) => sentence !== false);
        }),
});
