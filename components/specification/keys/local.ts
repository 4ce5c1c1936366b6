// Keys of the storage driver `local`.

import { z } from "zod";
import { dnsName } from "../schema";

/** Default directory of the disks on the nodes. */
const LOCAL_PATH = "/var/lib/quorum";
const MAX_PATH_LENGTH = 200;
/** Directories of the node's system. Members must not write there, nor below them. */
const SYSTEM = "bin|boot|dev|etc|lib|lib32|lib64|proc|root|run|sbin|sys|usr|var/run";
const SYSTEM_DATA = "kubelet|etcd|containerd|docker|containers|rancher";
const NOT_SYSTEM_PATH = new RegExp(
    `^(?!/(${SYSTEM}|var/lib/(${SYSTEM_DATA}))(/|$))(?!/var(/lib)?$)`,
);

export const localKeys = {
    /**
     * `local`: zone -> names of the nodes whose disks are used, in the order of use. Required with this driver.
     *
     * @example { a: ["node-1", "node-2"] }
     */
    nodes: z
        .record(z.string(), z.array(dnsName("the name of a node")).min(1, "must name a node"))
        .optional(),
    /** `local`: directory on the nodes. Each member gets its own directory below it. */
    path: z
        .string()
        .max(MAX_PATH_LENGTH, `must have at most ${MAX_PATH_LENGTH} characters`)
        .regex(
            /^(\/[A-Za-z0-9_][A-Za-z0-9._-]*)+$/,
            "must be an absolute path of letters, digits, '.', '_' and '-', without a slash at its end",
        )
        .regex(NOT_SYSTEM_PATH, "belongs to the node's own system: use a directory of its own")
        .default(LOCAL_PATH),
};
