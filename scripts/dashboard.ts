// The dashboard of the add-on monitoring, with the rows of all engines. `npm run changes:table` writes it into
// components/addons/monitoring/generated-dashboard.json, so that the package does not need Grafana's SDK.

import * as common from "@grafana/grafana-foundation-sdk/common";
import * as dashboard from "@grafana/grafana-foundation-sdk/dashboard";
import * as prometheus from "@grafana/grafana-foundation-sdk/prometheus";
import * as stat from "@grafana/grafana-foundation-sdk/stat";
import * as timeseries from "@grafana/grafana-foundation-sdk/timeseries";
import { CLUSTER_LABEL } from "../components/addons/monitoring/alerts";
import { ROWS } from "../components/addons/monitoring/dashboard";
import { ENGINES } from "../components/engines";
import type { Graph } from "../components/engines/engine";

const SOURCE = { type: "prometheus", uid: "${source}" };

/** Grafana's grid has 24 columns. */
const SIZE = { number: { span: 6, height: 4 }, graph: { span: 12, height: 8 } };

const queryOf = ({ query }: Graph) =>
    new prometheus.DataqueryBuilder()
        .refId("A")
        .expr(query.replaceAll("{}", `{namespace="$namespace", ${CLUSTER_LABEL}="$cluster"}`));

/** A graph with one line for each member, unless the query has other labels. */
const graph = (each: Graph) =>
    new timeseries.PanelBuilder()
        .title(each.title)
        .datasource(SOURCE)
        .unit(each.unit)
        .min(0)
        .span(SIZE.graph.span)
        .height(SIZE.graph.height)
        .legend(new common.VizLegendOptionsBuilder().showLegend(true))
        .withTarget(queryOf(each).legendFormat(each.legend ?? "{{member}}"));

/** The present value, without a colour: the alerts judge it. With a legend, the panel shows that text. */
const number = (each: Graph) =>
    new stat.PanelBuilder()
        .title(each.title)
        .datasource(SOURCE)
        .unit(each.unit)
        .span(SIZE.number.span)
        .height(SIZE.number.height)
        .colorMode(common.BigValueColorMode.None)
        .textMode(each.legend ? common.BigValueTextMode.Name : common.BigValueTextMode.Value)
        .reduceOptions(new common.ReduceDataOptionsBuilder().calcs(["lastNotNull"]))
        .withTarget(
            queryOf(each)
                .instant()
                .legendFormat(each.legend ?? ""),
        );

const DATABASE = [
    number({
        title: "Accepts writes",
        unit: "bool_yes_no",
        query: "max(quorum_member_writable{}) or vector(0)",
    }),
    number({
        title: "Writes go to",
        unit: "none",
        query: "max by (member) (quorum_member_writable{}) == 1",
        legend: "{{member}}",
    }),
    number({ title: "Ready members", unit: "none", query: "sum(quorum_member_ready{})" }),
    number({
        title: "Certificates are valid for",
        unit: "dtdurations",
        query: "min(quorum_certificate_expiry_timestamp_seconds{}) - time()",
    }),
    ...[
        { title: "Accepts writes", unit: "bool_yes_no", metric: "writable" },
        { title: "Ready", unit: "bool_yes_no", metric: "ready" },
        { title: "Replication lag", unit: "s", metric: "lag_seconds" },
        { title: "Connections", unit: "none", metric: "connections" },
        { title: "Disk, used", unit: "bytes", metric: "disk_used_bytes" },
    ].map(({ metric, ...rest }) =>
        graph({ ...rest, query: `max by (member) (quorum_member_${metric}{})` }),
    ),
    graph({
        title: "Disk, used share",
        unit: "percentunit",
        query: "max by (member) (quorum_member_disk_used_bytes{} / quorum_member_disk_size_bytes{})",
    }),
];

const BACKUP = [
    ...[
        { title: "Age of the recovery point", metric: "recovery_point" },
        { title: "Age of the last base backup", metric: "base" },
        { title: "Age of the last verification", metric: "verification" },
    ].map(({ title, metric }) =>
        number({
            title,
            unit: "s",
            query: `time() - max(quorum_backup_${metric}_timestamp_seconds{})`,
        }),
    ),
    number({
        title: "Size of the archive",
        unit: "bytes",
        query: "max(quorum_backup_size_bytes{})",
    }),
];

export function wholeDashboard(): object {
    const rows = [
        [ROWS.database, DATABASE] as const,
        [ROWS.backup, BACKUP] as const,
        ...Object.values(ENGINES).flatMap(({ title, exporter }) =>
            exporter ? [[title, exporter.graphs.map(graph)] as const] : [],
        ),
    ];
    // eslint-disable-next-line @typescript-eslint/no-deprecated -- Grafana before 12 reads only the first form of dashboards.
    const builder = new dashboard.DashboardBuilder("Quorum")
        .tags(["quorum"])
        .readonly()
        .refresh("1m")
        .time({ from: "now-6h", to: "now" })
        .tooltip(dashboard.DashboardCursorSync.Crosshair)
        .withVariable(
            new dashboard.DatasourceVariableBuilder("source")
                .label("Prometheus")
                .type("prometheus"),
        )
        .withVariable(new dashboard.ConstantVariableBuilder("namespace").value(""))
        .withVariable(new dashboard.ConstantVariableBuilder("cluster").value(""));
    let id = 0;
    for (const [title, panels] of rows) {
        builder.withRow(new dashboard.RowBuilder(title).id(++id));
        for (const panel of panels) builder.withPanel(panel.id(++id));
    }
    return builder.build();
}
