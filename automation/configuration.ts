// Reads a stack of a Pulumi project as a request. The project is a checkout of Quorum, or one that `pulumi new` has made from it.

import { LocalWorkspace } from "@pulumi/pulumi/automation";
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { promisify } from "node:util";
import { PROGRAM_KEYS, readConfig, withPackageConfig } from "../components/specification/config";
import { Refusal } from "../components/specification/refusal";
import type { Request } from "./database";

/** A stack as Pulumi's CLI finds it. */
interface StackPlace {
    /** Default: the selected stack. */
    readonly stack?: string | undefined;
    /** Default: the stack's own file. */
    readonly configFile?: string | undefined;
}

type Configuration = Record<string, { readonly value: string; readonly secret: boolean }>;

/**
 * Reads a stack of the project in the current folder. The CLI merges the project's values, the stack's and those of its environments.
 *
 * @internal
 */
export async function requestOfStack({ stack, configFile }: StackPlace): Promise<Request> {
    const chosen = stack === undefined ? [] : ["--stack", stack];
    const name = (await pulumi("stack", "--show-name", ...chosen)).trim().split("/").at(-1)!;
    const file = configFile === undefined ? [] : ["--config-file", configFile];
    const all = JSON.parse(
        await pulumi("config", "--json", "--show-secrets", ...chosen, ...file),
    ) as Configuration;
    const workspace = await LocalWorkspace.create({ workDir: process.cwd() });
    const prefix = `${(await workspace.projectSettings()).name}:`;
    const own = Object.entries(all)
        .filter(([key]) => key.startsWith(prefix))
        .map(([key, entry]) => ({ key: key.slice(prefix.length), ...entry }));
    const values = Object.fromEntries(own.map(({ key, value }) => [key, value]));
    const secrets = own.filter(({ key, secret }) => secret && !PROGRAM_KEYS.has(key));
    if (secrets.length > 0 || values["engine"] === undefined) {
        throw new Refusal(
            secrets.length > 0
                ? `Kubernetes would store these secrets in clear: ${secrets.map(({ key }) => prefix + key).join(", ")}. Set them with --plaintext.`
                : `Stack ${name} has no key ${prefix}engine. If your program has the specification, call rehearse of @quorum-db/quorum/automation.`,
        );
    }
    const { kubeconfig, context, clusters } = values;
    const texts = Object.fromEntries(Object.entries(all).map(([key, { value }]) => [key, value]));
    return {
        stack: name,
        spec: withPackageConfig(readConfig(values), texts) as Request["spec"],
        // The copy's program runs in another folder.
        kubernetes: {
            kubeconfig: kubeconfig && existsSync(kubeconfig) ? resolve(kubeconfig) : kubeconfig,
            context,
            clusters,
        },
    };
}

async function pulumi(...args: string[]): Promise<string> {
    try {
        return (await promisify(execFile)("pulumi", [...args, "--non-interactive"])).stdout;
    } catch (error) {
        const { code, stderr = "" } = error as { code?: unknown; stderr?: string };
        throw new Refusal(
            code === "ENOENT"
                ? "A rehearsal needs Pulumi's CLI on PATH: https://www.pulumi.com/docs/install/"
                : `The stack cannot be read. Run this command in the project's folder, with --stack. Pulumi says:\n${stderr.trim()}`,
        );
    }
}
