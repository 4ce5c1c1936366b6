// How pods mount the Secret with the passwords (credentials.ts).

import type * as k8s from "@pulumi/kubernetes";
import type { Credential, Engine } from "../engines/engine";
import { SERVERS } from "../pod/credentials";

/** Folder within the mounted passwords. It has each KEY as people may have edited it. */
const WRITTEN = "written";

/** The passwords that a job can change. */
export const rotatedBy = ({ credentials }: Engine): Credential[] =>
    credentials.filter(({ isPermanent }) => !isPermanent);

export const keysOf = (engine: Engine): string[] => rotatedBy(engine).map(({ key }) => key);

/** Files of a later source overwrite those of an earlier one; a missing key overwrites nothing. */
export function credentialsVolume(
    secretName: string,
    engine: Engine,
): Omit<k8s.types.input.core.v1.Volume, "name"> {
    const defaultMode = 0o440;
    if (!engine.choices.credentials) {
        return { secret: { secretName, defaultMode } };
    }
    const files = (keyOf: (key: string) => string, pathOf: (key: string) => string) => ({
        secret: {
            name: secretName,
            optional: true,
            items: keysOf(engine).map((key) => ({ key: keyOf(key), path: pathOf(key) })),
        },
    });
    return {
        projected: {
            defaultMode,
            sources: [
                { secret: { name: secretName } },
                files(
                    (key) => key,
                    (key) => `${WRITTEN}/${key}`,
                ),
                files(
                    (key) => `${SERVERS}${key}`,
                    (key) => key,
                ),
            ],
        },
    };
}
