// A cluster's dashboard for Grafana: the rows of generated-dashboard.json that apply to it. scripts/dashboard.ts generates that file. Pure.

import type { CompleteSpec } from "../../specification/spec";
import { allowsExporters } from "../../plan/users";
import { hashOf } from "../../engines/bundle";
import type { Engine } from "../../engines/engine";
import generated from "./generated-dashboard.json";

/** The titles of the rows that are not an engine's. */
export const ROWS = { database: "Database", backup: "Backup" } as const;

/** Each cluster has its own dashboard. Grafana refuses a second one with the same UID, and clusters may be of different releases. */
export function dashboardOf(spec: CompleteSpec, engine: Engine) {
    const { name, namespace } = spec;
    const rows = [ROWS.database, spec.backup && ROWS.backup, allowsExporters(spec) && engine.title];
    const values: Partial<Record<string, string>> = { namespace, cluster: name };
    // A panel belongs to the last row before it. Grafana closes the gaps of the rows that are left out.
    const rowOf = (at: number) =>
        generated.panels.slice(0, at + 1).findLast(({ type }) => type === "row")!.title;
    return {
        ...generated,
        uid: `quorum-${hashOf(`${namespace}/${name}`).slice(0, 16)}`,
        title: `${engine.title} ${namespace}/${name}`,
        templating: {
            list: generated.templating.list.map((variable) => ({
                ...variable,
                query: values[variable.name] ?? variable.query,
            })),
        },
        panels: generated.panels.filter((_, at) => rows.includes(rowOf(at))),
    };
}
