// A CA and the certificates that it signs. Node.js reads certificates, but cannot issue them.

import "reflect-metadata";
import * as x509 from "@peculiar/x509";
import {
    createPrivateKey,
    createPublicKey,
    generateKeyPairSync,
    type KeyObject,
    randomBytes,
    webcrypto,
    X509Certificate,
} from "node:crypto";
import { isIP } from "node:net";
import type { CertificatesPlan, WantedCertificate } from "../plans";

/** The validity of a CA in days, as long as that of kubeadm's CA. */
export const AUTHORITY_DAYS = 3650;
const DAY = 86_400_000;
/** A certificate is valid from this many milliseconds before it was made, for machines whose clock is behind. */
const BACKDATED = 5 * 60_000;

/** A certificate and its private key, both in PEM. */
export interface Pair {
    readonly certificate: string;
    readonly key: string;
}

type Keys = CertificatesPlan["keys"];

const newKey = (keys: Keys): KeyObject =>
    keys === "EC"
        ? generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey
        : generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey;

const inPem = (key: KeyObject): string => key.export({ type: "pkcs8", format: "pem" }).toString();

/** OpenSSL's names of curves -> those of Web Crypto. */
const CURVES: Readonly<Record<string, string>> = { secp384r1: "P-384", secp521r1: "P-521" };

function signingKey(key: KeyObject) {
    const namedCurve = CURVES[key.asymmetricKeyDetails?.namedCurve ?? ""] ?? "P-256";
    const algorithm =
        key.asymmetricKeyType === "ec"
            ? { name: "ECDSA", namedCurve }
            : { name: "RSASSA-PKCS1-v1_5", hash: "SHA-256" };
    const bytes = key.export({ type: "pkcs8", format: "der" });
    return webcrypto.subtle.importKey("pkcs8", bytes, algorithm, false, ["sign"]);
}

const publicKeyOf = (key: KeyObject) =>
    new x509.PublicKey(createPublicKey(key).export({ type: "spki", format: "der" }));

interface Content {
    readonly subject: x509.Name | string;
    readonly issuer: x509.Name | string;
    readonly publicKey: x509.PublicKey;
    readonly extensions: x509.Extension[];
}

async function sign(content: Content, days: number, signer: KeyObject): Promise<string> {
    const key = await signingKey(signer);
    const certificate = await x509.X509CertificateGenerator.create({
        ...content,
        // The first digit keeps the number positive, and its length the same.
        serialNumber: `1${randomBytes(16).toString("hex").slice(1)}`,
        notBefore: new Date(Date.now() - BACKDATED),
        notAfter: new Date(Date.now() + days * DAY),
        signingAlgorithm: { name: key.algorithm.name, hash: "SHA-256" },
        signingKey: key,
    });
    return `${certificate.toString("pem")}\n`;
}

export async function newAuthority(name: string, keys: Keys): Promise<Pair> {
    const key = newKey(keys);
    const [subject, publicKey] = [`O=quorum, CN=${name}`, publicKeyOf(key)];
    const { keyCertSign, cRLSign } = x509.KeyUsageFlags;
    const extensions = [
        new x509.BasicConstraintsExtension(true, undefined, true),
        new x509.KeyUsagesExtension(keyCertSign | cRLSign, true),
        // From 3.13 on, Python refuses certificates without the identifiers of keys (ssl.VERIFY_X509_STRICT).
        await x509.SubjectKeyIdentifierExtension.create(publicKey),
        await x509.AuthorityKeyIdentifierExtension.create(publicKey),
    ];
    const content = { subject, issuer: subject, publicKey, extensions };
    return { certificate: await sign(content, AUTHORITY_DAYS, key), key: inPem(key) };
}

/** A certificate with the same name and key, and a later end. A client that has either of the two trusts everything that the CA has signed. */
export function renewedAuthority({ certificate, key }: Pair): Promise<string> {
    const { subjectName: subject, publicKey, extensions } = new x509.X509Certificate(certificate);
    const content = { subject, issuer: subject, publicKey, extensions };
    return sign(content, AUTHORITY_DAYS, createPrivateKey(key));
}

const USAGES = {
    server: x509.ExtendedKeyUsage.serverAuth,
    client: x509.ExtendedKeyUsage.clientAuth,
};

export async function issue(
    authority: Pair,
    { subject, usages, names = [] }: WantedCertificate,
    { keys, days }: Pick<CertificatesPlan, "keys" | "days">,
): Promise<Pair> {
    const key = newKey(keys);
    const [publicKey, issuer] = [publicKeyOf(key), new x509.X509Certificate(authority.certificate)];
    const { digitalSignature, keyEncipherment } = x509.KeyUsageFlags;
    // Only an RSA key can encrypt. A flag that is set twice adds nothing.
    const encipherment = keys === "RSA" ? keyEncipherment : digitalSignature;
    const issuerKey = issuer.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
    const alternatives = names.map(
        (value) => ({ type: isIP(value) ? x509.IP : x509.DNS, value }) as const,
    );
    const extensions = [
        new x509.BasicConstraintsExtension(false, undefined, true),
        new x509.KeyUsagesExtension(digitalSignature | encipherment, true),
        new x509.ExtendedKeyUsageExtension(usages.map((usage) => USAGES[usage])),
        await x509.SubjectKeyIdentifierExtension.create(publicKey),
        ...(issuerKey ? [new x509.AuthorityKeyIdentifierExtension(issuerKey)] : []),
        ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(alternatives)] : []),
    ];
    const content = { subject, issuer: issuer.subjectName, publicKey, extensions };
    return {
        certificate: await sign(content, days, createPrivateKey(authority.key)),
        key: inPem(key),
    };
}

export const endOf = (certificate: string): Date =>
    new Date(new X509Certificate(certificate).validTo);

/** Whether less than a third of a certificate's validity is left. */
export const endsSoon = (certificate: string, days: number): boolean =>
    endOf(certificate).getTime() - Date.now() < (days * DAY) / 3;

export const isKeyOf = ({ certificate, key }: Pair): boolean =>
    new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));

export const isSignedBy = (certificate: string, authority: string): boolean =>
    new X509Certificate(certificate).verify(new X509Certificate(authority).publicKey);

/** Those of the names and addresses that the certificate lacks. A name is compared as text, because it may be a wildcard. */
export function lackingNames(certificate: string, names: readonly string[]): string[] {
    const read = new X509Certificate(certificate);
    const present = read.subjectAltName?.split(", ") ?? [];
    return names.filter((name) =>
        isIP(name) ? read.checkIP(name) === undefined : !present.includes(`DNS:${name}`),
    );
}
