// Logins to the old server, with the remedies for those that fail.

import { messageOf, Refused } from "../../../../../pod/log";
import type { Source } from "../../../../../pod/backup/migration/source";
import { codeOf, Session } from "./session";

/** The code of an error, or a part of its message -> what to do. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
    [/3D000/, "Set quorum:origin.server.database to its name there"],
    [/28P01|28000/, "Correct the login in the Secret, or the server's pg_hba.conf"],
    [/does not support SSL/, "Turn TLS on there, or set quorum:origin.server.tls off"],
    [
        /ALTNAME/,
        "Use the host that its certificate names, or set quorum:origin.server.tls verify-ca",
    ],
    [/CERT|SIGNATURE/, "Put the certificate of its CA into the Secret's key ca.crt"],
];

export const openOld = (source: Source): Promise<Session> =>
    Session.open(source).catch((error: unknown) => {
        const [, remedy] =
            REMEDIES.find(([sign]) => sign.test(`${codeOf(error) ?? ""} ${messageOf(error)}`)) ??
            [];
        throw new Refused(
            `no login to ${source.host}: ${messageOf(error)}${remedy ? `. ${remedy}` : ""}`,
        );
    });

/** The database from which the old one is closed and opened. A database cannot close itself. */
export const outsideOf = ({ database }: Source): string =>
    database === "postgres" ? "template1" : "postgres";

export const openOutside = (source: Source): Promise<Session> =>
    Session.open({ ...source, database: outsideOf(source) }).catch((error: unknown) => {
        throw new Error(
            `the cutover needs a login to database ${outsideOf(source)} too (${messageOf(error)}): allow it`,
        );
    });
