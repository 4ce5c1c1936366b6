// Debian packages that the sandbox needs. They are installed only if something is missing.

import { chmodSync, existsSync, rmSync, writeFileSync } from "node:fs";
import { findOnPath, isExecutable, run, succeeds } from "./command.js";
import { SandboxError } from "./failure.js";

/** A package, and a file that shows whether the package or an equivalent is installed. */
interface DebianPackage {
    readonly name: string;
    /** A program on PATH, or an absolute path. */
    readonly provides: string;
    /** Services that the package would start, now and at every boot. The sandbox starts these programs itself. */
    readonly services?: readonly string[];
}

const PACKAGES: readonly DebianPackage[] = [
    { name: "containerd", provides: "containerd", services: ["containerd.service"] },
    { name: "runc", provides: "runc" },
    { name: "containernetworking-plugins", provides: "/usr/lib/cni/ptp" },
    { name: "iptables", provides: "iptables" },
    { name: "conntrack", provides: "conntrack" },
    { name: "ipset", provides: "ipset" },
    { name: "nftables", provides: "nft" },
    { name: "iproute2", provides: "ip" },
    { name: "util-linux", provides: "unshare" },
    { name: "mount", provides: "losetup" },
    { name: "xfsprogs", provides: "mkfs.xfs" },
    { name: "mmdebstrap", provides: "mmdebstrap" },
    { name: "busybox-static", provides: "busybox" },
    { name: "python3-pip", provides: "pip3" },
    { name: "tar", provides: "tar" },
    { name: "curl", provides: "curl" },
    { name: "jq", provides: "jq" },
    { name: "shellcheck", provides: "shellcheck" },
];

/** Debian runs this program before a package starts a service. Exit code 101 forbids the start. */
const POLICY_FILE = "/usr/sbin/policy-rc.d";
const POLICY = "#!/bin/sh\n# Written by the Quorum sandbox while it installs packages.\nexit 101\n";

/** Daemons are in sbin, which is not in every user's PATH. */
const PATH = `${process.env["PATH"] ?? ""}:/usr/sbin:/sbin`;

const isThere = (provides: string): boolean =>
    provides.startsWith("/") ? isExecutable(provides) : findOnPath(provides, PATH) !== undefined;

/** Names of the packages that must be installed. */
export function missingPackages(): string[] {
    return PACKAGES.filter(({ provides }) => !isThere(provides)).map(({ name }) => name);
}

/** Refuses users other than root before the first change, so that no command fails halfway. */
export function requireRoot(): void {
    if (process.getuid?.() !== 0) {
        throw new SandboxError(
            "The sandbox creates network namespaces and mounts. Run this command as root.",
        );
    }
}

/** Installs the missing packages, without starting their services. */
export async function ensurePackages(): Promise<void> {
    requireRoot();
    const missing = missingPackages();
    if (missing.length === 0) return;
    if (!isThere("apt-get")) {
        throw new SandboxError(
            `The sandbox needs Debian 12 or newer: apt-get is missing, and so are ${missing.join(", ")}.`,
        );
    }
    const env = { DEBIAN_FRONTEND: "noninteractive" };
    await run("apt-get", ["update", "-q"], { env });
    const hadPolicy = existsSync(POLICY_FILE);
    if (!hadPolicy) {
        writeFileSync(POLICY_FILE, POLICY);
        chmodSync(POLICY_FILE, 0o755);
    }
    try {
        await run("apt-get", ["install", "-q", "-y", "--no-install-recommends", ...missing], {
            env,
        });
    } finally {
        if (!hadPolicy) rmSync(POLICY_FILE, { force: true });
    }
    const services = PACKAGES.filter(({ name }) => missing.includes(name)).flatMap(
        (installed) => installed.services ?? [],
    );
    // The services are also enabled for the next boot. Where systemd runs, they are disabled.
    if (existsSync("/run/systemd/system")) {
        for (const service of services) await succeeds("systemctl", ["disable", service]);
    }
}
