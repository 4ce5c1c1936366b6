// The price and the requirements that `make verify-gke` reports before it creates anything.
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { APIS, google } from "../../verify-gke/google.js";
import { mostPriceOf } from "../../verify-gke/price.js";
import { largerThan, type Trial } from "../../verify-gke/trial.js";

let folder: string;
const before = process.env["PATH"];
beforeEach(() => {
    folder = mkdtempSync(path.join(tmpdir(), "quorum-verify-"));
});
afterEach(() => {
    process.env["PATH"] = before;
    rmSync(folder, { recursive: true });
});

describe("the price", () => {
    const trial: Trial = {
        project: "acme-test",
        engine: "postgresql",
        zones: ["europe-west1-b", "europe-west1-c", "europe-west1-d"],
        machine: "e2-standard-2",
        largerMachine: "e2-standard-4",
        startedBy: 1,
    };

    test("is that of all resources at the same time, by the planner's own table", () => {
        const { hour, run, unknown } = mostPriceOf(trial);
        // 849.36 a month of 730 hours.
        expect(hour.toFixed(4)).toBe("1.1635");
        expect(run.toFixed(2)).toBe("2.91");
        expect(unknown).toEqual([]);
    });

    test("lists items without a price", () => {
        const { unknown } = mostPriceOf({ ...trial, largerMachine: "n4-standard-4" });
        expect(unknown).toHaveLength(2);
        expect(unknown[0]).toMatch(
            /^boot disk hyperdisk-balanced 30 GiB \(members\): the price list/,
        );
    });
});

test("the next larger machine is of the same family", () => {
    expect(["e2-standard-2", "n4-highmem-8", "e2-medium"].map(largerThan)).toEqual([
        ...["e2-standard-4", "n4-highmem-16", undefined],
    ]);
});

describe("missing requirements", () => {
    /** Installs stand-ins of the programs. `gcloud` has the branches of a shell's `case` over the arguments; without it, none exists. */
    function install(gcloud?: string): void {
        const script = (name: string, text: string) => {
            writeFileSync(path.join(folder, name), `#!/bin/sh\n${text}\n`);
            chmodSync(path.join(folder, name), 0o755);
        };
        process.env["PATH"] = folder;
        if (gcloud === undefined) return;
        ["pulumi", "kubectl", "gke-gcloud-auth-plugin"].forEach((name) => script(name, "exit 0"));
        script("gcloud", `case "$*" in ${gcloud} esac`);
    }

    const commands = async () =>
        (await google("acme-test").missing()).map(({ command }) => command);

    test("programs, each with the command that installs it", async () => {
        install();
        expect(await commands()).toEqual([
            "curl -fsSL https://get.pulumi.com | sh",
            "see https://cloud.google.com/sdk/docs/install",
            "gcloud components install kubectl",
            "gcloud components install gke-gcloud-auth-plugin",
        ]);
    });

    test("both logins, in one message", async () => {
        install("version) ;; *) exit 1 ;;");
        expect(await commands()).toEqual([
            "gcloud auth login",
            "gcloud auth application-default login",
        ]);
    });

    test("services that are off", async () => {
        install("services*) echo compute.googleapis.com; echo iam.googleapis.com ;; *) ;;");
        expect(await commands()).toEqual([
            "gcloud services enable container.googleapis.com secretmanager.googleapis.com cloudresourcemanager.googleapis.com dns.googleapis.com --project=acme-test",
        ]);
    });

    test("none", async () => {
        install(`services*) ${APIS.map((api) => `echo ${api}`).join("; ")} ;; *) ;;`);
        expect(await commands()).toEqual([]);
    });

    test("are checked for the same services that docs/gke.md switches on", () => {
        const page = readFileSync(new URL("../../../docs/gke.md", import.meta.url), "utf8");
        const [command] = /gcloud services enable (?:\\\n|.)+/.exec(page)!;
        expect(command.match(/\S+\.googleapis\.com/g)!.sort()).toEqual([...APIS].sort());
    });
});
