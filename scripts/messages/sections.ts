// The sections of docs/messages.md: where people see a message, and its subject. Both follow from the file that has it.

/** A subject, and a pattern for the paths of its files. */
type Subject = readonly [title: string, files: RegExp];

interface Place {
    readonly title: string;
    readonly introduction: string;
    readonly subjects: readonly Subject[];
}

const ENGINES: readonly (readonly [title: string, folders: string])[] = [
    ["MySQL", "mysql"],
    ["PostgreSQL", "postgresql"],
    ["MongoDB", "mongodb"],
    ["CockroachDB and KaiwuDB", "(cockroachdb|kaiwudb)"],
    ["YugabyteDB", "yugabytedb"],
];

const ofEngines = (subject: string, files: string): Subject[] =>
    ENGINES.map(([title, folders]) => [
        `${subject} of ${title}`,
        new RegExp(`^components/engines/${folders}/${files}`),
    ]);

/** Their texts are no messages: the stack's own page, the list of costs, and the descriptions of metrics. */
export const NOT_LISTED = /\/(objects\/readme|rules\/gke\/cost|pod\/metrics|exporter)\.ts$/;

export const PLACES: readonly Place[] = [
    {
        title: "Preview and update",
        introduction:
            "`pulumi preview` and `pulumi up` print these, and the Automation API returns them. Most follow a key and its value. " +
            "A refusal may end with an entry of [`allowChanges`](changes.md#to-allow-a-refused-change).",
        subjects: [
            ["Keys and values", /^components\/specification\//],
            ["Keys that do not fit together", /\/rules\/(accept|cross-checks|images|layouts)\.ts/],
            ...ofEngines("Keys", "(?!pod/)"),
            ["Changes of a running database", /\/rules\/(changes|guard|rule|rehearsal)\.ts/],
            ["What runs in Kubernetes", /\/rules\/reality\.ts|\/running\//],
            ["Nodes, quotas and StorageClasses", /\/rules\/(room|quotas|places)\.ts/],
            ["Storage", /\/rules\/disks\.ts|\/storage\//],
            ["Access from outside", /\/rules\/access\.ts/],
            ["Users and databases", /\/rules\/users\.ts/],
            ["Origins and their Secrets", /\/rules\/(origin|consent)\.ts|\/plan\/reads\.ts/],
            ["Add-ons", /\/addons\/(?!monitoring\/alerts)/],
            ["Google Cloud", /\/gke[/.-]/],
            ["The program and Pulumi's options", /^components\/(?!(.*\/)?pod\/|addons\/)/],
        ],
    },
    {
        title: "Backups, restores and migrations",
        introduction:
            "Jobs, the backup's receiver and the migration's follower log these. `pulumi up`, `quorum backup` and `quorum status` repeat them.",
        subjects: [
            ["Migrations", /^components\/pod\/backup\/migration\//],
            ...ofEngines("Migrations", "pod/backup/migration/"),
            ["The archive", /^components\/pod\/backup\//],
            ...ofEngines("Backups", "pod/backup/"),
        ],
    },
    {
        title: "Jobs and members",
        introduction:
            "`quorum logs` prints these. If a job fails, `pulumi up` prints the end of its log, with a last line that begins with " +
            "`REFUSED` or `FAILED`. `quorum status` repeats the problems that agents report.",
        subjects: [
            ["Jobs", /^components\/pod\/(jobs|certificates)\//],
            ...ofEngines("Jobs", "pod/(jobs|upgrade)/"),
            ["Members", /^components\/pod\//],
            ...ofEngines("Members", "pod/"),
        ],
    },
    {
        title: "The command quorum",
        introduction:
            "[The command](cli.md) prints these. The functions of [the Automation API](automation.md) return or throw some of them.",
        subjects: [
            ["Status", /^cli\/status\//],
            ["Rehearsals", /rehears|^automation\/configuration/],
            ["Other commands and functions", /^(cli|automation)\//],
        ],
    },
    {
        title: "Alerts",
        introduction:
            "[The add-on `monitoring`](monitoring.md) fires these. Each has [a runbook](alerts.md).",
        subjects: [["Summaries of alerts", /\/monitoring\/alerts\.ts/]],
    },
];

const SUBJECTS = PLACES.flatMap(({ subjects }) => subjects);

/** The first subject whose pattern fits. */
export const subjectOf = (file: string): Subject | undefined =>
    SUBJECTS.find(([, files]) => files.test(file));
