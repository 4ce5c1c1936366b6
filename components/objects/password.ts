// A password that Pulumi generates, and that a job gives to the database. Quorum's own accounts are in credentials.ts.

import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";
import type { Cluster } from "./cluster";

/** Length of a password without its ending. */
const LENGTH = 32;

/** Registers a password of letters and digits, followed by `ending`. Each value of `credentials.rotate` gives another one. */
export function registerPassword(
    { spec: { credentials }, named, parent }: Cluster,
    name: string,
    ending = "",
): pulumi.Output<string> {
    const keepers = credentials && { keepers: { rotate: `${credentials.rotate}` } };
    const { result } = new random.RandomPassword(
        named(`${name}-password`),
        { length: LENGTH, special: false, ...keepers },
        { parent },
    );
    return pulumi.secret(pulumi.interpolate`${result}${ending}`);
}
