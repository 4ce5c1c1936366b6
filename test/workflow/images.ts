// Compares an image with its file of facts, in a pod. The size and the user are not compared.
import { vendorFacts } from "../../sandbox/images/vendor.js";
import { type Terminal, typingIn } from "./terminal.js";

/** Variables that change what a database does. An image may have others that its facts leave out. */
const IMPORTANT = /^(LANG|LC_\w+|TZ|LD_\w+|GLIBC_\w+|MALLOC_\w+|NODE_OPTIONS)$/;

/** Resolves to one sentence for each difference. */
export async function compareImage(
    name: string,
    terminal: Terminal,
    facts = vendorFacts(name),
): Promise<string[]> {
    const type = typingIn(terminal);
    const { environment, versions, programs, lacks } = facts;
    // The comparison needs a shell.
    if (lacks.includes("sh")) return [];
    const image = terminal.images?.[name] ?? facts.image;
    const pod = `facts-${name}`;
    const inside = (line: string) => type(`kubectl exec ${pod} -- sh -c '${line}; true'`);
    // A new Kubernetes cluster refuses pods until it has this account.
    await type("kubectl wait serviceaccount/default --for=create --timeout=2m");
    await type(
        `kubectl run ${pod} --image=${image} --restart=Never --stdin --attach=false --command -- sh`,
    );
    try {
        await type(`kubectl wait pod/${pod} --for=condition=Ready --timeout=15m`);
        // Not every image has `env`. Shells differ in the quotes that they print.
        const exported = (await inside("export -p")).matchAll(/^export (\w+)=['"](.*)['"]$/gm);
        const variables = Object.fromEntries([...exported].map(([, key, value]) => [key!, value!]));
        const keys = new Set([
            ...Object.keys(environment),
            ...Object.keys(variables).filter((key) => IMPORTANT.test(key)),
        ]);
        const differences = [...keys]
            .filter((key) => variables[key] !== environment[key])
            .map((key) => `${key} is ${variables[key] ?? "not set"}`);
        for (const [program, version] of Object.entries(versions)) {
            const [found = "missing"] =
                /\d+(\.\d+)+/.exec(await inside(`${program} --version`)) ?? [];
            if (!`${found}.`.startsWith(`${version}.`)) differences.push(`${program} is ${found}`);
        }
        for (const program of [...programs, ...lacks]) {
            const isThere = (await inside(`command -v ${program}`)) !== "";
            if (isThere === lacks.includes(program))
                differences.push(`${program} is ${isThere ? "there" : "missing"}`);
        }
        return differences.map((difference) => `${image}: ${difference}`);
    } finally {
        await type(`kubectl delete pod ${pod} --now`);
    }
}
