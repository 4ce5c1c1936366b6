// The settings that MySQL's stored data depends on. test/servers/migration/mysql/settings.test.ts shows their effect on real servers.
import { expect, test } from "vitest";
import { refuseOtherKind } from "../../../../components/pod/backup/origin.js";
import type { Task } from "../../../../components/pod/backup/task.js";
import { mysql } from "../../../../components/engines/mysql/mysql.js";

type Settings = Record<string, string>;
const kind = (settings: Settings) => ({
    engine: "mysql",
    version: "9.7.4",
    database: "app",
    settings,
});
const database = { cannotOpen: () => undefined, storedSettings: mysql.choices.settings!.stored! };
const restoring = (original: Settings, own: Settings) => () => {
    refuseOtherKind(
        { task: { cluster: kind(own) } as unknown as Task, database },
        "it",
        kind(original),
    );
};

test("a restore names each setting that the new cluster must share with the original", () => {
    expect(
        restoring({ ngram_token_size: "1" }, { innodb_ft_server_stopword_table: "app/stop" }),
    ).toThrow(
        'it does not fit; it needs quorum:settings.innodb_ft_server_stopword_table ""; it needs quorum:settings.ngram_token_size 1',
    );
});

test("other spellings, written defaults and other settings do not refuse a restore", () => {
    const original = { partial_revokes: "ON", lc_time_names: "en_us", wait_timeout: "60" };
    expect(restoring(original, { partial_revokes: "1", ngram_token_size: "2" })).not.toThrow();
});
