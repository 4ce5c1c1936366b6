// `npm run charts`: draws the charts of docs/benchmarks.md from the benchmarks' record. They are committed, so that GitHub shows them too.
import { type BarSeriesOption, init } from "echarts";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { amount, type Comparison, comparisonsOf, DOCS, readResults } from "../bench/record.js";

/** An image cannot know the page's theme. This grey has a contrast of about 4:1 both to white and to a dark page. */
const TEXT = { color: "#767f8a", fontSize: 14 };
/** Quorum's side is blue. People with any common colour blindness can tell these apart (Okabe and Ito). */
const COLOURS = ["#2f81f7", "#e69f00", "#009e73", "#cc79a7"];
/** In pixels. The width lets the text stay legible on a phone. */
const [WIDTH, LABELS, VALUES, HEAD, BAR, GAP] = [520, 170, 100, 56, 16, 16];

/** The chart has no axis of values, because its figures may differ in their units. The longest bar of each unit fills the width. */
function barsOf({ figures }: Comparison, side: string): BarSeriesOption {
    const longest = (unit: string): number =>
        Math.max(
            ...figures.flatMap((figure) =>
                figure.unit === unit ? Object.values(figure.values) : [],
            ),
        );
    return {
        type: "bar",
        name: side,
        barWidth: BAR - 2,
        barGap: 2 / BAR,
        barMinHeight: 1,
        silent: true,
        label: { show: true, position: "right", formatter: "{b}", ...TEXT },
        data: figures.map(({ values: { [side]: value }, unit }) =>
            value === undefined ? "-" : { value: value / longest(unit), name: amount(value, unit) },
        ),
    };
}

function draw(comparison: Comparison): string {
    const { subject, sides, figures } = comparison;
    const height = HEAD + figures.length * (Math.max(sides.length, 2) * BAR + GAP);
    const chart = init(null, null, { renderer: "svg", ssr: true, width: WIDTH, height });
    chart.setOption({
        animation: false,
        color: COLOURS,
        textStyle: { fontFamily: "Helvetica, Arial, sans-serif" },
        title: { text: subject, left: 0, top: 0, padding: 2, textStyle: { ...TEXT, fontSize: 16 } },
        legend: {
            left: LABELS,
            top: 28,
            padding: 0,
            itemWidth: 14,
            selectedMode: false,
            textStyle: TEXT,
        },
        grid: { left: LABELS, right: VALUES, top: HEAD, bottom: 0, outerBoundsMode: "none" },
        xAxis: { show: false, max: 1 },
        yAxis: {
            data: figures.map(({ what }) => what),
            inverse: true,
            axisLine: { lineStyle: { color: TEXT.color } },
            axisLabel: { ...TEXT, interval: 0, width: LABELS - 12, overflow: "break" },
        },
        series: sides.map((side) => barsOf(comparison, side)),
    });
    const svg = chart.renderToSVGString();
    chart.dispose();
    // ECharts counts its class names through all charts, so one new result would change every later file. They serve only for hovering.
    return `${svg.replace(/<style[^]*<\/style>| class="[^"]*"/g, "")}\n`;
}

rmSync(path.join(DOCS, "benchmarks"), { recursive: true, force: true });
mkdirSync(path.join(DOCS, "benchmarks"));
for (const [section, results = []] of Object.entries(readResults())) {
    for (const comparison of results.flatMap((result) => comparisonsOf(section, result))) {
        writeFileSync(path.join(DOCS, comparison.chart), draw(comparison));
    }
}
