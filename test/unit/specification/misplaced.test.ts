// Keys and values that users know from other tools, and the answers to them.
import * as pulumi from "@pulumi/pulumi";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { readConfig } from "../../../components/specification/config.js";
import { OTHER_TOOLS } from "../../../components/specification/other-tools.js";
import { SPEC_KEYS, specSchema } from "../../../components/specification/spec.js";
import { inArguments, type Wording } from "../../../components/specification/wording.js";
import { refusalOf as refusal } from "../refused.js";

const GOOD = { name: "orders", engine: "mysql", zones: '["a","b","c"]' };

/** The configuration that a program gets after `pulumi config set LINE`. */
function configured(line: string): Record<string, string> {
    const [, path, key = "", value = ""] = /^(--path )?(\S+) (.*)$/.exec(line)!;
    const [first = "", ...below] = path ? key.split(".") : [key];
    // Below a path, Pulumi reads whole numbers and booleans as such (pulumi config set --help).
    const scalar: unknown = /^(\d+|true|false)$/.test(value) ? JSON.parse(value) : value;
    const nested = below.reduceRight((inner, name) => ({ [name]: inner }), scalar);
    return { [first]: below.length > 0 ? JSON.stringify(nested) : value };
}

const refusalOf = (line: string, wording?: Wording) =>
    refusal(readConfig({ ...GOOD, ...configured(line) }), wording);

/** The answer to an unknown key: the key to write instead, and the command for it if there is a value. */
const write = (path: string, value?: string) =>
    `there is no such key: write quorum:${path} in its place${value === undefined ? "" : ` (pulumi config set --path quorum:${path} ${value})`}`;
const none = (why: string) => `there is no such key. ${why}`;

const PASSWORDS = none(
    "Quorum creates the passwords. The outputs binding and connection have the application's password: docs/connect.md",
);
const NO_MANIFEST = none(
    "A specification is not a Kubernetes manifest: docs/configuration.md lists its keys",
);

/** Origin -> line after `pulumi config set` -> answer. */
const WRITTEN: Readonly<Record<string, Readonly<Record<string, string>>>> = {
    "known words at a wrong level": {
        "memory 2Gi": write("resources.memory", "2Gi"),
        "cpu 1": write("resources.cpu", "1"),
        'nodeSelector {"disktype":"ssd"}': write("pod.nodeSelector"),
        'tolerations [{"key":"db","operator":"Exists"}]': write("pod.tolerations"),
        "size 20Gi": write("storage.size", "20Gi"),
        "class gp3": write("storage.className", "gp3"),
        "--path storage.class gp3": write("storage.className", "gp3"),
        "--path storage.storageClassName gp3": write("storage.className", "gp3"),
        "--path pod.memory 2Gi": write("resources.memory", "2Gi"),
        "memori 2Gi": write("resources.memory", "2Gi"),
        "type LoadBalancer":
            "there is no such key: write quorum:access.members.type or quorum:access.clients.type in its place (pulumi config set --path KEY LoadBalancer)",
        "type gp3": none("docs/configuration.md lists all of them"),
        "colour blue": none("docs/configuration.md lists all of them"),
        "--path resources.colour blue": "there is no such key; known are cpu, memory",
    },
    "a forgotten --path": {
        "storage.size 10":
            "is one key with a dot in its name: size belongs below quorum:storage (pulumi config set --path quorum:storage.size VALUE). The value must be at least 1Gi",
        "storage.size 20Gi":
            "is one key with a dot in its name: size belongs below quorum:storage (pulumi config set --path quorum:storage.size 20Gi)",
        "access.clients.type LoadBalancer":
            "is one key with a dot in its name: type belongs below quorum:access.clients (pulumi config set --path quorum:access.clients.type LoadBalancer)",
    },
    "text in place of an object": {
        "storage 20Gi":
            "must be an object: quorum:storage.size takes this (pulumi config set --path quorum:storage.size 20Gi)",
        "storage gp3":
            "must be an object: quorum:storage.className takes this (pulumi config set --path quorum:storage.className gp3)",
        "resources 2Gi":
            "must be an object: quorum:resources.memory takes this (pulumi config set --path quorum:resources.memory 2Gi)",
        "resources 2":
            "must be an object: quorum:resources.cpu takes this (pulumi config set --path quorum:resources.cpu 2)",
        "access LoadBalancer":
            "must be an object: quorum:access.members.type or quorum:access.clients.type takes this (pulumi config set --path KEY LoadBalancer)",
        "access everybody":
            "must be an object with members, clients, namespaces, nodeRanges, peerRanges",
        "licence ABCD-1234": "must be an object with organization, secret",
        "--path pod.nodeSelector disktype=ssd":
            'must be an object, such as {"name": "value"} (pulumi config set --path quorum:pod.nodeSelector.name value)',
        "zones a,b,c":
            'must be a list, such as ["a","b","c"] (pulumi config set --path \'quorum:zones[0]\' a, then [1] and so on)',
    },
    "an existing Kubernetes": Object.fromEntries(
        ["eks", "aks", "minikube", "kind", "k3s", "openshift", "docker-desktop"].map((name) => [
            `platform ${name}`,
            "leave quorum:platform out to use an existing Kubernetes cluster. Only gke creates one, on Google Cloud",
        ]),
    ),
    "Bitnami's charts": {
        "replicaCount 3": write("replicas"),
        'persistence {"size":"8Gi"}': write("storage"),
        "storageClass gp3": write("storage.className", "gp3"),
        'auth {"rootPassword":"hunter2"}': PASSWORDS,
        'secondary {"replicaCount":2}': none(
            "All members hold the data, and quorum:replicas counts all of them",
        ),
        'metrics {"enabled":true}': none(
            'Metrics and alerts are an add-on: quorum:addons ["monitoring"] (docs/monitoring.md)',
        ),
        'initdbScripts {"a.sql":"..."}': none(
            "A new database is empty, unless quorum:origin names an archive, a cluster or a server (docs/backup.md, docs/migrate.md)",
        ),
        "fullnameOverride orders": write("name"),
        "image bitnami/mysql:9.4":
            "is made by Bitnami, not by MySQL's vendor. Its programs, paths and users may be different, and Quorum was never tested with it: " +
            'leave quorum:image out, or name a copy of mysql:9.7.4. Once you have tested it: quorum:allowChanges ["image:bitnami/mysql:9.4"].',
        'image {"repository":"bitnami/mysql","tag":"9.4"}':
            "must be an image reference, for example registry.example/name:1.2.3",
    },
    CloudNativePG: {
        "instances 3": write("replicas"),
        "imageName ghcr.io/cloudnative-pg/postgresql:18": write("image"),
        'postgresql {"parameters":{"max_connections":"200"}}': write("settings"),
        "--path storage.storageClass standard": write("storage.className", "standard"),
        'bootstrap {"initdb":{"database":"app"}}': none(
            "A new database is empty, unless quorum:origin names an archive, a cluster or a server (docs/backup.md, docs/migrate.md)",
        ),
        'superuserSecret {"name":"admin"}': PASSWORDS,
        "minSyncReplicas 1": none(
            "quorum:durability says whether a write waits for a majority of the members",
        ),
        "priorityClassName high": write("pod.priorityClass", "high"),
        'backups {"barmanObjectStore":{}}': none(
            'Backups are an add-on: quorum:addons ["backup"], with quorum:backup.store (docs/backup.md)',
        ),
    },
    Percona: {
        "size 3": write("replicas"),
        "clusterServiceDNSSuffix cluster.local": write("clusterDomain"),
        "sslSecretName tls": none(
            "TLS is always on, with certificates that Quorum makes: docs/tls.md",
        ),
        'haproxy {"enabled":true}': none(
            "No proxy is needed: the Service for writes follows the primary",
        ),
        'volumeSpec {"persistentVolumeClaim":{}}': write("storage"),
        "updateStrategy SmartUpdate": none(
            "Quorum sets these values for each engine, and restarts members one by one",
        ),
    },
    Zalando: {
        "numberOfInstances 3": write("replicas"),
        "dockerImage ghcr.io/zalando/spilo-18:4.1-p2": write("image"),
        'volume {"size":"5Gi"}': write("storage"),
        'allowedSourceRanges ["10.0.0.0/8"]': write("access.clients.sourceRanges"),
        "enableConnectionPooler true": none(
            'To get a pooler for PostgreSQL, set quorum:addons ["pooler"]',
        ),
        'users {"shop":[]}': "must be an object: quorum:users.shop.rights takes this",
    },
    "MongoDB Community": {
        "members 3": write("replicas"),
        "arbiters 1": none("All members hold the data, and quorum:replicas counts all of them"),
        "featureCompatibilityVersion 8.0": write("finalizeUpgrade"),
        'additionalMongodConfig {"net.port":1}': write("settings"),
    },
    KubeBlocks: {
        "terminationPolicy Delete": `${write("storage.onDelete", "VALUE")}. The value must be keep or delete`,
        "serviceVersion 8.4.10": write("version"),
        'componentSpecs [{"name":"mysql"}]': NO_MANIFEST,
    },
    "a StatefulSet": {
        'volumeClaimTemplates [{"metadata":{"name":"data"}}]': write("storage"),
        "apiVersion apps/v1": NO_MANIFEST,
        '--path resources.requests {"cpu":"1"}': none(
            "CPU and memory of a member are quorum:resources.cpu and quorum:resources.memory",
        ),
        'affinity {"podAntiAffinity":{}}': none(
            "Quorum spreads the members over quorum:zones and nodes. quorum:spread says whether two may share a node; quorum:pod.nodeSelector and quorum:pod.tolerations choose the nodes",
        ),
        'env [{"name":"TZ"}]': none(
            "To change something that has no key, use a transform in your own program: docs/library.md",
        ),
    },
    "Amazon RDS": {
        "region europe-west1": none("Members are spread over zones: name them in quorum:zones"),
        "multiAz true": none("Members are spread over zones: name them in quorum:zones"),
        "allocatedStorage 100": `${write("storage.size", "VALUE")}. The value must be at least 1Gi`,
        "instanceClass db.t3.large": none(
            "CPU and memory of a member are quorum:resources.cpu and quorum:resources.memory",
        ),
        "engineVersion 8.0": write("version"),
        "dbName shop": write("database"),
        "password hunter2": PASSWORDS,
        "publiclyAccessible true": none(
            "quorum:access.clients.type lets in clients from outside of Kubernetes: docs/access.md",
        ),
        "tls true": none("TLS is always on, with certificates that Quorum makes: docs/tls.md"),
        "maintenanceWindow sun:05:00-sun:06:00": none(
            "A database changes only when you run pulumi up",
        ),
    },
};

/** The command removes the wrong key before it sets the right one. */
const TAKEN_OUT = /pulumi config rm (--path )?quorum:\S+ && /;

test.each([
    [
        "memory 2Gi",
        "pulumi config rm quorum:memory && pulumi config set --path quorum:resources.memory 2Gi",
    ],
    [
        "storage.size 20Gi",
        "pulumi config rm quorum:storage.size && pulumi config set --path quorum:storage.size 20Gi",
    ],
    [
        "storage 20Gi",
        "pulumi config rm quorum:storage && pulumi config set --path quorum:storage.size 20Gi",
    ],
    [
        "--path pod.memory 2Gi",
        "pulumi config rm --path quorum:pod.memory && pulumi config set --path quorum:resources.memory 2Gi",
    ],
])("the commands that correct %s remove the wrong key", (line, commands) => {
    expect(refusalOf(line).message).toContain(`(${commands})`);
});

describe.each(Object.entries(WRITTEN))("from %s", (_, lines) => {
    test.each(Object.entries(lines))("%s", (line, answer) => {
        const reasons = refusalOf(line).problems.map(({ reason }) => reason);
        expect(reasons.map((reason) => reason.replace(TAKEN_OUT, ""))).toEqual([answer]);
    });
});

describe("in a program", () => {
    test.each([
        ["memory 2Gi", 'memory = "2Gi": there is no such key: write resources.memory in its place'],
        ["storage 20Gi", 'storage = "20Gi": must be an object: storage.size takes this'],
        ["zones a", 'zones = "a": must be a list, such as ["a"]'],
        [
            "--path pod.nodeSelector x",
            'pod.nodeSelector = "x": must be an object, such as {"name": "value"}',
        ],
    ])("an answer has no command for a configuration: %s", (line, message) => {
        expect(refusalOf(line, inArguments("shop")).message.split("\n")).toEqual([
            "The specification of shop has 1 problem; nothing was changed.",
            `  ${message}`,
        ]);
    });

    test("a number in place of text is refused with the text to write", () => {
        const { problems } = refusal({ ...readConfig(GOOD), version: 9 });
        expect(problems.map(({ reason }) => reason)).toEqual([
            "must be text: put it in quotes as you first wrote it, because Pulumi makes 83 of 0123, and 1.1 of 1.10",
        ]);
    });

    test("an output in place of plain data is refused", () => {
        const { message } = refusal({ ...readConfig(GOOD), zones: pulumi.output(["a"]) });
        expect(message).toContain("quorum:zones = an object: must be plain data, known before");
    });
});

test("a key with a dot in its name hides no other problem", () => {
    const over = { "storage.size": "20Gi", pod: { nodeSelector: { "example.com/disk": "a b" } } };
    const { problems } = refusal({ ...readConfig(GOOD), ...over, primary: "nobody" });
    expect(problems.map(({ path }) => path).sort()).toEqual([
        "pod.nodeSelector.example.com/disk",
        "primary",
        "storage.size",
    ]);
});

test("a password in credentials is reported without the missing keys beside it, but with all other problems", () => {
    const over = { credentials: { password: "hunter2" }, primary: "nobody" };
    const { problems } = refusal({ ...readConfig(GOOD), ...over });
    expect(problems.map(({ path }) => path)).toEqual(["credentials.password", "primary"]);
});

test.each([
    "password hunter2",
    "password 12345678",
    "--path credentials.password hunter2",
    "credentials hunter2",
    "credentials 12345678",
    'auth {"rootPassword":"hunter2"}',
    "licence hunter2",
    "kubeConfig hunter2",
])("a message repeats no password: %s", (line) => {
    const { message } = refusalOf(line);
    expect(message).not.toMatch(/hunter2|12345678/);
    expect(message).toContain('"..."');
});

describe("the words of other tools", () => {
    /** A part of a JSON schema. */
    interface Part {
        properties?: Record<string, Part>;
    }
    const pathsIn = ({ properties = {} }: Part): string[] =>
        Object.entries(properties).flatMap(([key, part]) => [
            key,
            ...pathsIn(part).map((path) => `${key}.${path}`),
        ]);
    const paths = pathsIn(z.toJSONSchema(specSchema, { io: "input" }) as Part);
    const reasons = Object.values(OTHER_TOOLS.without);
    const words = [...Object.values(OTHER_TOOLS.called), ...Object.keys(OTHER_TOOLS.without)]
        .join(" ")
        .split(" ");

    test("lead to existing keys and documents", () => {
        const named = reasons.flatMap((reason) => reason.match(/(?<=quorum:)\w+(\.\w+)*/g) ?? []);
        expect(named.length).toBeGreaterThan(10);
        expect(paths).toEqual(
            expect.arrayContaining([...Object.keys(OTHER_TOOLS.called), ...named]),
        );
        const documents = reasons.flatMap((reason) => reason.match(/[\w/]+\.md/g) ?? []);
        expect(documents.length).toBeGreaterThan(5);
        for (const file of documents) {
            expect(existsSync(resolve(import.meta.dirname, "../../..", file)), file).toBe(true);
        }
    });

    test("are no keys of the specification, and each has one answer", () => {
        expect(words.filter((word) => SPEC_KEYS.includes(word))).toEqual([]);
        expect(words.filter((word, index) => words.indexOf(word) !== index)).toEqual([]);
    });

    test("are not needed for a key of the specification: the last word of its path finds it", () => {
        const own = paths.filter((path) => path.includes(".") && !path.startsWith("prices."));
        const lost = own.filter((path) => {
            const key = path.split(".").at(-1)!;
            const said = refusal({ ...readConfig(GOOD), [key]: {} }).message;
            const isElsewhere = SPEC_KEYS.includes(key) || words.includes(key);
            return !isElsewhere && !said.includes(`.${key}`);
        });
        expect(lost).toEqual([]);
    });
});
