// A certificate authority for tests with TLS. Its certificates are like those that a cluster's job issues (components/pod/certificates).
import { execaSync } from "execa";
import { mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";

const openssl = (...args: string[]) => execaSync("openssl", args);
const KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];

export class Authority {
    public constructor(private readonly folder: string) {
        mkdirSync(folder, { recursive: true });
        openssl(
            ...["req", "-x509", ...KEY, "-days", "2", "-subj", "/O=quorum/CN=orders"],
            ...["-keyout", this.file("ca.key"), "-out", this.file("ca.crt")],
        );
    }

    public file(name: string): string {
        return path.join(this.folder, name);
    }

    /** Writes certificate and key into one file. The names are in openssl's form: `DNS:localhost`. */
    public issue(name: string, ...names: string[]): string {
        return this.issueTo("orders", name, ...names);
    }

    public issueTo(commonName: string, name: string, ...names: string[]): string {
        const [key, request, pair] = ["key", "csr", "pem"].map((end) =>
            this.file(`${name}.${end}`),
        );
        const extensions = this.file(`${name}.ext`);
        writeFileSync(
            extensions,
            `extendedKeyUsage=serverAuth,clientAuth\nsubjectAltName=${names.join(",")}\n`,
        );
        openssl(
            "req",
            ...KEY,
            "-subj",
            `/O=quorum/CN=${commonName}`,
            "-keyout",
            key!,
            "-out",
            request!,
        );
        const { stdout } = openssl(
            ...["x509", "-req", "-in", request!, "-days", "2", "-extfile", extensions],
            ...["-CA", this.file("ca.crt"), "-CAkey", this.file("ca.key"), "-set_serial", "1"],
        );
        const { stdout: secret } = openssl("pkey", "-in", key!);
        writeFileSync(pair!, `${secret}\n${stdout}\n`);
        return pair!;
    }
}
