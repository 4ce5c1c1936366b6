// A CA and the certificates that it signs. Node.js reads certificates, but cannot issue them.
// @peculiar/x509 would save some of these lines, but it is twice as large as its parts here, and Pulumi's state has the program three times.

import { AsnConvert, OctetString } from "@peculiar/asn1-schema";
import * as x509 from "@peculiar/asn1-x509";
import {
    createHash,
    createPrivateKey,
    createPublicKey,
    generateKeyPairSync,
    type KeyObject,
    randomBytes,
    sign,
    X509Certificate,
} from "node:crypto";
import { isIP } from "node:net";
import type { CertificatesPlan, Subject, WantedCertificate } from "../plans";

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

const inPem = (key: KeyObject): string => key.export({ type: "pkcs8", format: "pem" });

const bytesOf = (buffer: Buffer): ArrayBuffer => new Uint8Array(buffer).buffer;

const publicKeyOf = (key: KeyObject): x509.SubjectPublicKeyInfo =>
    AsnConvert.parse(
        createPublicKey(key).export({ type: "spki", format: "der" }),
        x509.SubjectPublicKeyInfo,
    );

/** The first method of RFC 5280, 4.2.1.2. */
const identifierOf = ({ subjectPublicKey }: x509.SubjectPublicKeyInfo): ArrayBuffer =>
    bytesOf(createHash("sha1").update(new Uint8Array(subjectPublicKey)).digest());

/** The object identifiers of RFC 4519. */
const ATTRIBUTES = { organization: "2.5.4.10", commonName: "2.5.4.3" };

const nameOf = (subject: Subject): x509.Name =>
    new x509.Name(
        (["organization", "commonName"] as const)
            .filter((part) => subject[part] !== undefined)
            .map((part) => {
                const value = new x509.AttributeValue({ utf8String: subject[part] });
                return new x509.RelativeDistinguishedName([
                    new x509.AttributeTypeAndValue({ type: ATTRIBUTES[part], value }),
                ]);
            }),
    );

const extension = (extnID: string, value: object, critical = false): x509.Extension =>
    new x509.Extension({
        extnID,
        critical,
        extnValue: new OctetString(AsnConvert.serialize(value)),
    });

/** From 3.13 on, Python refuses certificates without the identifiers of keys (ssl.VERIFY_X509_STRICT). */
function keyExtensions(
    isAuthority: boolean,
    usage: number,
    own: ArrayBuffer,
    issuers?: ArrayBuffer,
): x509.Extension[] {
    const keyIdentifier = issuers && new x509.KeyIdentifier(issuers);
    return [
        extension(
            x509.id_ce_basicConstraints,
            new x509.BasicConstraints({ cA: isAuthority }),
            true,
        ),
        extension(x509.id_ce_keyUsage, new x509.KeyUsage(usage), true),
        extension(x509.id_ce_subjectKeyIdentifier, new x509.SubjectKeyIdentifier(own)),
        ...(keyIdentifier
            ? [
                  extension(
                      x509.id_ce_authorityKeyIdentifier,
                      new x509.AuthorityKeyIdentifier({ keyIdentifier }),
                  ),
              ]
            : []),
    ];
}

type Content = Pick<
    x509.TBSCertificate,
    "subject" | "issuer" | "subjectPublicKeyInfo" | "extensions"
>;

const contentOf = (certificate: string): Content =>
    AsnConvert.parse(new X509Certificate(certificate).raw, x509.Certificate).tbsCertificate;

/** With SHA-256. The object identifiers are those of RFC 5758 and RFC 4055. */
const algorithmOf = (signer: KeyObject): x509.AlgorithmIdentifier =>
    new x509.AlgorithmIdentifier(
        signer.asymmetricKeyType === "ec"
            ? { algorithm: "1.2.840.10045.4.3.2" }
            : { algorithm: "1.2.840.113549.1.1.11", parameters: null },
    );

function signed(
    { subject, issuer, subjectPublicKeyInfo, extensions }: Content,
    days: number,
    signer: KeyObject,
): string {
    const signatureAlgorithm = algorithmOf(signer);
    const tbsCertificate = new x509.TBSCertificate({
        ...{ subject, issuer, subjectPublicKeyInfo, extensions },
        version: x509.Version.v3,
        // The first byte keeps the number positive, and its length the same.
        serialNumber: bytesOf(randomBytes(17).fill(1, 0, 1)),
        signature: signatureAlgorithm,
        validity: new x509.Validity({
            notBefore: inSeconds(Date.now() - BACKDATED),
            notAfter: inSeconds(Date.now() + days * DAY),
        }),
    });
    const signatureValue = bytesOf(
        sign("sha256", new Uint8Array(AsnConvert.serialize(tbsCertificate)), signer),
    );
    const certificate = new x509.Certificate({
        tbsCertificate,
        signatureAlgorithm,
        signatureValue,
    });
    return new X509Certificate(new Uint8Array(AsnConvert.serialize(certificate))).toString();
}

/** RFC 5280 allows no fraction of a second. */
const inSeconds = (milliseconds: number): Date => new Date(milliseconds - (milliseconds % 1000));

export function newAuthority(commonName: string, keys: Keys): Pair {
    const key = newKey(keys);
    const [subject, subjectPublicKeyInfo] = [
        nameOf({ organization: "quorum", commonName }),
        publicKeyOf(key),
    ];
    const { keyCertSign, cRLSign } = x509.KeyUsageFlags;
    const identifier = identifierOf(subjectPublicKeyInfo);
    const extensions = new x509.Extensions(
        keyExtensions(true, keyCertSign | cRLSign, identifier, identifier),
    );
    const content = { subject, issuer: subject, subjectPublicKeyInfo, extensions };
    return { certificate: signed(content, AUTHORITY_DAYS, key), key: inPem(key) };
}

/** A certificate with the same name and key, and a later end. A client that has either of the two trusts everything that the CA has signed. */
export function renewedAuthority({ certificate, key }: Pair): string {
    const content = contentOf(certificate);
    return signed({ ...content, issuer: content.subject }, AUTHORITY_DAYS, createPrivateKey(key));
}

const USAGES = { server: x509.id_kp_serverAuth, client: x509.id_kp_clientAuth };

export function issue(
    authority: Pair,
    { subject, usages, names = [] }: WantedCertificate,
    { keys, days }: Pick<CertificatesPlan, "keys" | "days">,
): Pair {
    const key = newKey(keys);
    const [subjectPublicKeyInfo, issuer] = [publicKeyOf(key), contentOf(authority.certificate)];
    const { digitalSignature, keyEncipherment } = x509.KeyUsageFlags;
    // Only an RSA key can encrypt.
    const usage = digitalSignature | (keys === "RSA" ? keyEncipherment : 0);
    const found = issuer.extensions?.find(
        ({ extnID }) => extnID === x509.id_ce_subjectKeyIdentifier,
    );
    const issuerKey = found && AsnConvert.parse(found.extnValue, x509.SubjectKeyIdentifier).buffer;
    const alternatives = names.map(
        (name) => new x509.GeneralName(isIP(name) ? { iPAddress: name } : { dNSName: name }),
    );
    const extensions = new x509.Extensions([
        ...keyExtensions(false, usage, identifierOf(subjectPublicKeyInfo), issuerKey),
        extension(
            x509.id_ce_extKeyUsage,
            new x509.ExtendedKeyUsage(usages.map((each) => USAGES[each])),
        ),
        ...(names.length > 0
            ? [extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(alternatives))]
            : []),
    ]);
    const content = {
        subject: nameOf(subject),
        issuer: issuer.subject,
        subjectPublicKeyInfo,
        extensions,
    };
    return { certificate: signed(content, days, createPrivateKey(authority.key)), key: inPem(key) };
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
