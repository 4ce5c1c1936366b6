// Questions to the sandbox's Prometheus and Alertmanager about one database cluster, whose namespace has its name.
import { HURRY } from "../../../sandbox/monitoring/operator/configuration.js";
import { awaitPrometheus, installPrometheus } from "../../../sandbox/monitoring/prometheus.js";
import type { AlertName } from "../../../components/specification/keys/monitoring.js";
import { eventually, type Namespace } from "./kubernetes.js";

type Labels = Readonly<Partial<Record<string, string>>>;

export interface Series {
    readonly metric: Labels;
    readonly value: readonly [time: number, value: string];
}

async function get<T>(url: string): Promise<T> {
    const response = await fetch(url, { signal: AbortSignal.timeout(20_000) });
    if (!response.ok) throw new Error(`${url}: ${await response.text()}`);
    return (await response.json()) as T;
}

export class Monitor {
    private urls!: Awaited<ReturnType<typeof awaitPrometheus>>;

    public constructor(private readonly cluster: string) {}

    /** Installs Prometheus, by default with the hurried copies of the rules ({@link HURRY}). */
    public async start(isHurried = true): Promise<void> {
        await installPrometheus({ isHurried });
        this.urls = await awaitPrometheus();
    }

    /** `{}` in the query selects the cluster's series. */
    public async query(text: string): Promise<Series[]> {
        const query = encodeURIComponent(text.replaceAll("{}", `{namespace="${this.cluster}"}`));
        const url = `${this.urls.prometheus}/api/v1/query?query=${query}`;
        return (await get<{ data: { result: Series[] } }>(url)).data.result;
    }

    /** Sends each query of the cluster's dashboard. Resolves to their number, and to those without data. */
    public async askDashboard(namespace: Namespace): Promise<{ count: number; empty: string[] }> {
        const { data } = await namespace.get<{ data: Record<string, string> }>(
            "configmap",
            `${this.cluster}-monitoring-dashboard`,
        );
        const { panels, templating } = JSON.parse(Object.values(data)[0]!) as {
            panels: { targets?: { expr: string }[] }[];
            templating: { list: { name: string; query: string }[] };
        };
        const variables = [...templating.list, { name: "__rate_interval", query: "2m" }];
        const queries = panels
            .flatMap(({ targets = [] }) => targets)
            // With this ending, a query has data without any series.
            .map(({ expr }) => expr.replace(" or vector(0)", ""))
            .map((expr) =>
                variables.reduce((all, each) => all.replaceAll(`$${each.name}`, each.query), expr),
            );
        const answers = await Promise.all(queries.map((query) => this.query(query)));
        return {
            count: queries.length,
            empty: queries.filter((_, at) => answers[at]!.length === 0),
        };
    }

    /** Waits until Prometheus has read from so many pods, and from no other. */
    public async scrapes(count: number): Promise<void> {
        await eventually(`${count} targets`, 180, async () => {
            const found = await this.query("up{}");
            if (found.length === count && found.every(({ value }) => value[1] === "1")) return true;
            throw new Error(found.map(({ metric, value }) => [metric["pod"], value[1]]).join(" "));
        });
    }

    /** Waits until Prometheus has no target in the cluster. The series `up` of a removed monitor stay for five minutes. */
    public async scrapesNothing(): Promise<void> {
        const url = `${this.urls.prometheus}/api/v1/targets?state=active`;
        await eventually("no target", 180, async () => {
            const { data } = await get<{ data: { activeTargets: { labels: Labels }[] } }>(url);
            return data.activeTargets.every(({ labels }) => labels["namespace"] !== this.cluster);
        });
    }

    /** The hurried alerts that Alertmanager has: `NAME`, or `NAME MEMBER`. */
    private async alerts(): Promise<string[]> {
        const all = await get<{ labels: Labels }[]>(`${this.urls.alertmanager}/api/v2/alerts`);
        return all
            .map(({ labels }) => labels)
            .filter(({ namespace }) => namespace === this.cluster)
            .filter(({ hurried }) => hurried === HURRY.labels.hurried)
            .map(nameOf)
            .sort();
    }

    /** Waits until Alertmanager has no alert about the cluster. */
    public quiet(): Promise<void> {
        return this.await("no alert", 240, (alerts) => alerts.length === 0);
    }

    /** Checks that a fault makes these alerts reach Alertmanager, and that they resolve after the remedy. */
    public async raises(
        expected: readonly (AlertName | `${AlertName} ${string}`)[],
        { cause, remedy }: Readonly<Record<"cause" | "remedy", () => Promise<unknown>>>,
    ): Promise<void> {
        const names = expected.join(", ");
        const isNone = (alerts: string[]) => expected.every((each) => !alerts.includes(each));
        await this.await(`the absence of ${names}`, 120, isNone);
        const began = Date.now();
        await cause();
        try {
            await this.await(names, 360, (all) => expected.every((each) => all.includes(each)));
            console.log(`${names}: after ${Math.round((Date.now() - began) / 1000)} s`);
        } finally {
            // Later tests need a healthy database.
            await remedy();
        }
        await this.await(`the end of ${names}`, 300, isNone);
    }

    private async await(
        what: string,
        seconds: number,
        isSo: (alerts: string[]) => boolean,
    ): Promise<void> {
        await eventually(what, seconds, async () => {
            const alerts = await this.alerts();
            if (isSo(alerts)) return true;
            await new Promise((resolve) => setTimeout(resolve, 2000));
            throw new Error(`Alertmanager has [${alerts.join(", ")}]`);
        });
    }
}

const nameOf = ({ alertname, member }: Labels): string =>
    [alertname, member].filter(Boolean).join(" ");
