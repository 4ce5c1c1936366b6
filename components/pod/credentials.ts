// The keys of the Secret with Quorum's passwords (objects/credentials.ts).

/** Prefix of the keys with the passwords that the servers have. People may edit the keys without it. */
export const SERVERS = "servers.";

/** The password that the servers have for an account, such as `admin`. */
export const passwordIn = (
    secret: Readonly<Record<string, string | undefined>>,
    account: string,
): string | undefined => secret[`${SERVERS}${account}-password`] ?? secret[`${account}-password`];
