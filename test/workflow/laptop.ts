// The README's commands for a laptop, and then a row that is not ASCII, a deleted primary, a backup and a restore (docs/backup.md).
import assert from "node:assert/strict";
import { vendorFacts } from "../../sandbox/images/vendor.js";
import { eventually } from "../harness/pods/kubernetes.js";
import { configure, type Terminal, type Type, typingIn } from "./terminal.js";

const SQL = {
    create: "CREATE TABLE names (id serial PRIMARY KEY, name text);",
    write: (name: string) => `INSERT INTO names (name) VALUES ('${name}');`,
    read: "SELECT concat(name, '=', char_length(name)) FROM names;",
};

/** The engines whose defaults fit a runner's 16 GB. The server counts the characters: a client shows its own broken text correctly. */
export const STATEMENTS = {
    mysql: SQL,
    postgresql: SQL,
    mongodb: {
        create: 'db.createCollection("names");',
        write: (name: string) => `db.names.insertOne({ name: "${name}" });`,
        read: 'db.names.aggregate([{ $set: { length: { $strLenCP: "$name" } } }]).forEach(({ name, length }) => print(name + "=" + length));',
    },
};

const [BEFORE, AFTER, LOGGED] = ["Müller日本", "Ωμέγα", "Żółć"];
/** Time limit of a failover and of archiving, in seconds. */
const PATIENCE = 300;
/** The exit code 1 is a warning, for example about a member that is still catching up. */
const STATUS = "npm run status || [ $? = 1 ]";
const UP = "npx pulumi up --yes";

/** @throws Error at the first step that fails. What it has created stays, for its logs. */
export async function followReadme(
    engine: keyof typeof STATEMENTS,
    terminal: Terminal,
): Promise<void> {
    const type = typingIn(terminal);
    const { create, write, read } = STATEMENTS[engine];
    const { images = {} } = terminal;
    const expectRows = async (statements: readonly string[], ...names: readonly string[]) => {
        const shown = await type("npm run client", [...statements, read, ""].join("\n"));
        for (const name of names)
            assert(shown.includes(`${name}=${name.length}`), `${name} is missing:\n${shown}`);
        return true;
    };

    await type("npx pulumi stack init dev");
    await configure(type, {
        engine,
        image: images[engine],
        agentImage: images["node"],
        rcloneImage: images["backup"],
    });
    await type(UP);
    await expectRows([create, write(BEFORE)], BEFORE);
    assert.match(await type(STATUS), /orders-2/);

    // The primary's pod stays deleted until another member has accepted a write.
    const [, primary] = /^Accepts writes +yes: on (\S+)/m.exec(await type(STATUS))!;
    const pod = `pod/${primary!}-0`;
    const scale = `kubectl --namespace orders scale statefulset ${primary!}`;
    await type(
        `${scale} --replicas=0 && kubectl --namespace orders wait ${pod} --for=delete --timeout=10m`,
    );
    await eventually("a write on the next primary", PATIENCE, () =>
        expectRows([write(AFTER)], BEFORE, AFTER),
    );
    await type(
        `${scale} --replicas=1 && kubectl --namespace orders rollout status statefulset --timeout=10m`,
    );

    await startStore(type, images["store"] ?? vendorFacts("backup").image);
    await configure(type, {
        "addons[0]": "backup",
        "backup.store.bucket": "backups",
        "backup.store.endpoint": "http://store.store.svc:8080",
        "backup.store.secret": "store/keys",
        "storage.onDelete": "delete",
    });
    await type(UP);
    assert.match(await type(STATUS), /^Last (base backup|dump) +20/m);
    // This row can only come from the archived log. A dump has none.
    const logged = engine === "mongodb" ? [] : [LOGGED];
    for (const name of logged) {
        await expectRows([write(name)], name);
        const written = Date.now();
        await eventually("the archive to have the last row", PATIENCE, async () => {
            const [, until = ""] = /^Restorable until +(\S+),/m.exec(await type(STATUS)) ?? [];
            return Date.parse(until) > written;
        });
    }
    await type("npx pulumi destroy --yes");

    await type("npx pulumi stack init restored --copy-config-from dev");
    await configure(type, { name: "restored", replicas: "1", "origin.archive": "orders" });
    await type(UP);
    await expectRows([], BEFORE, AFTER, ...logged);
    await type("npx pulumi destroy --yes");
    await type("kubectl delete namespace store");
}

/** rclone is also an S3 server. Its folders are the buckets. */
async function startStore(type: Type, image: string): Promise<void> {
    const serve =
        "mkdir -p /tmp/s3/backups && exec rclone serve s3 --addr=:8080 --auth-key=test,test /tmp/s3";
    await type("kubectl create namespace store");
    for (const words of [
        "create secret generic keys --from-literal=AWS_ACCESS_KEY_ID=test --from-literal=AWS_SECRET_ACCESS_KEY=test",
        "annotate secret keys reader.quorum.dev/orders=true reader.quorum.dev/restored=true",
        `create deployment store --image=${image} -- sh -c '${serve}'`,
        "expose deployment store --port=8080",
        "rollout status deployment store --timeout=10m",
    ]) {
        await type(`kubectl --namespace store ${words}`);
    }
}
