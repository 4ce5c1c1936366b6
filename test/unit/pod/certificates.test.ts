// The job for certificates. OpenSSL checks them by the rules of the strictest clients, and real TLS connections use them. The API server is
// an imitation.
import { execaSync } from "execa";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { connect, createServer } from "node:tls";
import { describe, expect, onTestFinished, test } from "vitest";
import { makeCertificates } from "../../../components/pod/certificates/job.js";
import { decoded, encoded } from "../../../components/pod/kubernetes.js";
import type { CertificatesPlan } from "../../../components/pod/plans.js";
import { TestApi } from "./api.js";
import { Scene } from "./scene.js";

const [SECRET, KEY_SECRET] = ["orders-certificates", "orders-ca"];
const MEMBERS = "*.shop.svc.cluster.local";

const PLAN: CertificatesPlan = {
    timeout: 180,
    secret: SECRET,
    keySecret: KEY_SECRET,
    authority: "orders",
    keys: "EC",
    days: 365,
    certificates: [
        {
            file: "node",
            subject: { organization: "quorum", commonName: "orders" },
            usages: ["server", "client"],
            names: [MEMBERS, "127.0.0.1"],
        },
        {
            file: "client.root",
            subject: { organization: "quorum", commonName: "root" },
            usages: ["client"],
        },
    ],
    ofMembers: { areReloaded: false },
};

type Files = Record<string, string>;

class Secrets extends Scene {
    public constructor(...args: ConstructorParameters<typeof Scene>) {
        super(...args);
        for (const name of [SECRET, KEY_SECRET]) this.replace(name, {});
        this.api.put("configmaps", SECRET);
    }

    public files(name = SECRET): Files {
        return decoded(this.api.get("secrets", name)!) as Files;
    }

    public replace(name: string, files: Partial<Files>): void {
        this.api.remove("secrets", name);
        this.api.put("secrets", name, { data: encoded(files) });
    }

    /** Runs the job of an update with these names outside of Kubernetes. `newest` are those of the newest update. */
    public run(plan: Partial<CertificatesPlan> = {}, outside: string[] = [], newest = outside) {
        this.lines.length = 0;
        this.api.setRecord({ outside: newest.join() });
        const job = this.job({ ...PLAN, ...plan }, { field: "outside", value: outside.join() });
        return this.ending(makeCertificates(job, outside, () => Promise.resolve(this.address)));
    }

    /** The address of every Service. */
    public address = "10.96.0.7";

    public openssl(args: string, input = ""): string {
        return execaSync("openssl", args.split(" "), { cwd: this.root, input }).stdout;
    }

    public verify(authority: string | undefined, certificate: string | undefined): string {
        writeFileSync(`${this.root}/trusted.crt`, authority!);
        return this.openssl("verify -x509_strict -CAfile trusted.crt", certificate);
    }

    /** Stores a CA that OpenSSL has made, as earlier releases of Quorum did. */
    public authorityByOpenssl(keys: "EC" | "RSA", days: number): Files {
        const option = keys === "EC" ? "ec_paramgen_curve:P-256" : "rsa_keygen_bits:2048";
        const key = this.openssl(`genpkey -algorithm ${keys} -pkeyopt ${option}`);
        writeFileSync(`${this.root}/ca.key`, key);
        this.openssl(
            `req -x509 -new -key ca.key -days ${days} -subj /O=quorum/CN=orders -addext keyUsage=critical,keyCertSign,cRLSign -out ca.crt`,
        );
        const made = { "ca.crt": readFileSync(`${this.root}/ca.crt`, "utf8"), "ca.key": key };
        this.replace(SECRET, { "ca.crt": made["ca.crt"] });
        this.replace(KEY_SECRET, made);
        return made;
    }
}

/** Connects to a server that requires a client's certificate. Resolves to the name under which the server knows the client. */
async function handshake(files: Files, servername = "orders-a-0.shop.svc.cluster.local") {
    const using = (name: string) => ({
        ca: files["ca.crt"],
        cert: files[`${name}.crt`],
        key: files[`${name}.key`],
    });
    const server = createServer({ ...using("node"), requestCert: true }, (socket) =>
        socket.end(socket.getPeerX509Certificate()!.subject),
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    return text(connect({ ...using("client.root"), host: "127.0.0.1", port, servername }));
}

const namesIn = (certificate: string | undefined) =>
    new X509Certificate(certificate!).subjectAltName!.split(", ");

describe.each(["EC", "RSA"] as const)("certificates with %s keys", (keys) => {
    test("are verified by strict clients, and only for their names", async () => {
        const scene = new Secrets();
        expect(await scene.run({ keys })).toMatchObject({ hasSucceeded: true });
        const files = scene.files();
        for (const file of ["ca.crt", "node.crt", "client.root.crt"]) {
            expect(scene.verify(files["ca.crt"], files[file])).toBe("stdin: OK");
            const { asymmetricKeyType } = new X509Certificate(files[file]!).publicKey;
            expect(asymmetricKeyType).toBe(keys.toLowerCase());
        }
        expect(await handshake(files)).toBe("O=quorum\nCN=root");
        await expect(handshake(files, "orders.example.com")).rejects.toThrow("does not match");
    });

    test("are signed by a CA that OpenSSL has made, which stays", async () => {
        const scene = new Secrets();
        const authority = scene.authorityByOpenssl(keys, 3650);
        await scene.run();
        const files = scene.files();
        expect(scene.files(KEY_SECRET)).toEqual(authority);
        expect(scene.verify(authority["ca.crt"], files["node.crt"])).toBe("stdin: OK");
        expect(await handshake(files)).toBe("O=quorum\nCN=root");
        // Go compares the bytes of these names, and with them the types of their strings.
        const nameOf = (part: string, file: string) =>
            scene.openssl(`x509 -noout -${part} -nameopt dump_all,dump_der`, files[file]);
        expect(nameOf("issuer", "node.crt").replace("issuer", "subject")).toBe(
            nameOf("subject", "ca.crt"),
        );
    });

    test("have a CA that is renewed with its key: the old and the new one verify the same members", async () => {
        const scene = new Secrets();
        const old = scene.authorityByOpenssl(keys, 900);
        const { output } = await scene.run();
        const files = scene.files();
        expect(output).toContain("clients that have a copy of ca.crt need the new one before");
        expect(files["ca.crt"]).not.toBe(old["ca.crt"]);
        expect(scene.files(KEY_SECRET)).toEqual({ ...old, "ca.crt": files["ca.crt"] });
        expect(scene.verify(old["ca.crt"], files["node.crt"])).toBe("stdin: OK");
        expect(scene.verify(files["ca.crt"], files["node.crt"])).toBe("stdin: OK");
        expect((await scene.run()).output).toContain("done: nothing was missing");
    });
});

describe("the members' certificate", () => {
    test("has no outside names by default, and is created once", async () => {
        const scene = new Secrets();
        expect((await scene.run()).output).toContain("done: stored ca.crt node.crt node.key");
        const before = scene.files();
        expect(namesIn(before["node.crt"])).toEqual([`DNS:${MEMBERS}`, "IP Address:127.0.0.1"]);
        expect((await scene.run()).output).toContain("done: nothing was missing");
        expect(scene.files()).toEqual(before);
    });

    test("stays if OpenSSL has made it", async () => {
        const scene = new Secrets();
        const authority = scene.authorityByOpenssl("EC", 3650);
        const made = scene.openssl(
            "req -new -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout node.key -subj /O=quorum/CN=orders",
        );
        writeFileSync(`${scene.root}/names`, `subjectAltName=DNS:${MEMBERS},IP:127.0.0.1`);
        const signing = "x509 -req -CA ca.crt -CAkey ca.key -set_serial 1 -days 365 -extfile names";
        scene.replace(SECRET, {
            "ca.crt": authority["ca.crt"],
            "node.crt": scene.openssl(signing, made),
            "node.key": readFileSync(`${scene.root}/node.key`, "utf8"),
        });
        const { output } = await scene.run({ certificates: PLAN.certificates.slice(0, 1) });
        expect(output).toContain("done: nothing was missing");
    });

    test("is signed by a key that is only in its own Secret, and reaches every Kubernetes cluster", async () => {
        const remote = new TestApi();
        remote.put("secrets", SECRET);
        remote.isAway = true;
        const scene = new Secrets({}, { remotes: { b: remote.transport } });
        remote.before = () => void (remote.isAway = scene.clock.now() < 5);
        await scene.run();
        const files = scene.files();
        expect(Object.keys(files)).not.toContain("ca.key");
        expect(Object.keys(scene.files(KEY_SECRET))).toEqual(["ca.crt", "ca.key"]);
        expect(decoded(remote.get("secrets", SECRET)!)).toEqual(files);
        expect(scene.api.get("configmaps", SECRET)!["data"]).toEqual({ "ca.crt": files["ca.crt"] });
    });

    test("is recreated by the same CA if its Secret was lost or never written", async () => {
        const scene = new Secrets();
        scene.api.before = ({ method, name }) =>
            method === "PATCH" && name === SECRET ? { status: 500, body: {} } : undefined;
        expect(await scene.run()).toMatchObject({ hasSucceeded: false });
        scene.api.before = () => undefined;
        const authority = scene.files(KEY_SECRET);
        for (let time = 0; time < 2; time++) {
            await scene.run();
            expect(scene.verify(authority["ca.crt"], scene.files()["node.crt"])).toBe("stdin: OK");
            expect(scene.files()["ca.crt"]).toBe(authority["ca.crt"]);
            expect(scene.files(KEY_SECRET)).toEqual(authority);
            scene.replace(SECRET, {});
        }
    });

    test("has one CA when two jobs run at once", async () => {
        const scene = new Secrets();
        const endings = await Promise.all([scene.run(), scene.run()]);
        expect(endings.map((each) => each.hasSucceeded).sort()).toEqual([false, true]);
        expect(scene.files()["ca.crt"]).toBe(scene.files(KEY_SECRET)["ca.crt"]);
    });

    test("is recreated by the same CA for names that it lacks, and stays if it has more than is needed", async () => {
        const scene = new Secrets();
        await scene.run();
        const first = scene.files();
        const { output } = await scene.run({}, ["*.db.example.com", "192.0.2.10"]);
        expect(output).toContain("make node.crt, which lacks *.db.example.com, 192.0.2.10");
        const second = scene.files();
        expect(second["node.key"]).not.toBe(first["node.key"]);
        expect(second["client.root.crt"]).toBe(first["client.root.crt"]);
        expect(scene.verify(first["ca.crt"], second["node.crt"])).toBe("stdin: OK");
        expect(await handshake(second, "a.db.example.com")).toBe("O=quorum\nCN=root");
        await scene.run({}, ["192.0.2.10"]);
        expect(scene.files()).toEqual(second);
        await scene.run({}, ["192.0.2.1"]);
        expect(namesIn(scene.files()["node.crt"])).toContain("IP Address:192.0.2.1");
    });

    test("keeps the names of the newest update when the job of a killed one runs late", async () => {
        const scene = new Secrets();
        await scene.run({}, ["*.new.example.com"]);
        const before = scene.files();
        const { output } = await scene.run({}, ["*.old.example.com"], ["*.new.example.com"]);
        expect(output).toContain("REFUSED: a newer update has made another plan");
        expect(scene.files()).toEqual(before);
    });

    test("is renewed when a third of its validity is left", async () => {
        const scene = new Secrets();
        await scene.run({ days: 100 });
        const before = scene.files();
        expect((await scene.run({ days: 290 })).output).toContain("nothing was missing");
        expect((await scene.run({ days: 310 })).output).toContain("make node.crt, which ends soon");
        expect(scene.verify(before["ca.crt"], scene.files()["node.crt"])).toBe("stdin: OK");
    });

    test("is recreated if it is damaged, or does not belong to its key or to the CA", async () => {
        const [scene, other] = [new Secrets(), new Secrets()];
        await Promise.all([scene.run(), other.run()]);
        const good = scene.files();
        for (const [flaw, files] of Object.entries({
            "cannot be read": { "node.crt": "text" },
            "has another key": { "node.key": good["client.root.key"] },
            "is signed by another CA": { ...other.files(), "ca.crt": good["ca.crt"] },
        })) {
            scene.replace(SECRET, { ...good, ...files });
            expect((await scene.run()).output).toContain(`make node.crt, which ${flaw}`);
            expect(await handshake(scene.files())).toBe("O=quorum\nCN=root");
        }
    });
});

describe("a CA", () => {
    test("is not replaced when its key or its certificate is missing", async () => {
        const scene = new Secrets();
        await scene.run();
        const [files, authority] = [scene.files(), scene.files(KEY_SECRET)];
        scene.replace(KEY_SECRET, {});
        expect((await scene.run()).output).toContain("done: nothing was missing");
        expect((await scene.run({}, ["db.example.com"])).output).toContain(
            "REFUSED: node.crt lacks db.example.com, and Secret orders-ca has no ca.key. Put the key there, or a node.crt and node.key of this CA.",
        );
        expect(scene.files()).toEqual(files);
        scene.replace(SECRET, {});
        scene.replace(KEY_SECRET, { "ca.key": authority["ca.key"] });
        expect((await scene.run()).output).toContain(
            "REFUSED: Secret orders-ca has ca.key and no ca.crt.",
        );
    });

    test("is not made while the Secrets cannot be read", async () => {
        const scene = new Secrets();
        scene.api.isAway = true;
        expect((await scene.run()).output).toContain(
            "REFUSED: Secret orders-certificates cannot be read within 180 seconds",
        );
        expect(scene.files(KEY_SECRET)).toEqual({});
    });

    test("that is new for a running cluster says how members get it", async () => {
        const { output } = await new Secrets({ clusterId: "7" }).run();
        expect(output).toContain("restart all of them at once");
        expect((await new Secrets().run()).output).not.toContain("restart");
    });
});

test("the certificate of an add-on follows the address of its Service", async () => {
    const scene = new Secrets();
    const certificates = [
        {
            file: "server",
            subject: { commonName: "pool" },
            usages: ["server"],
            services: ["pool"],
        } as const,
    ];
    await scene.run({ certificates });
    expect(namesIn(scene.files()["server.crt"])).toEqual([
        ...["DNS:pool", "DNS:pool.shop", "DNS:pool.shop.svc", "DNS:pool.shop.svc.cluster.local"],
        "IP Address:10.96.0.7",
    ]);
    scene.address = "10.96.0.8";
    expect((await scene.run({ certificates })).output).toContain("which lacks 10.96.0.8");
});
