// SPDX-License-Identifier: Apache-2.0
// A parallel coordinates plot that highlights the best 10 %. A drag on an axis selects trials in
// all plots.
import type { EChartsCoreOption, EChartsType } from "echarts/core";
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { choose } from "../address";
import { cell, tick } from "../format";
import { Chart } from "../plots/chart";
import { colors } from "../plots/colors";
import { noteShown } from "../plots/shown";
import { bestTenth } from "./columns";
import type { Column, Columns } from "./columns";
import { fieldOf, lit, textOf, VALUE } from "./selection";
import type { Range, Ranges } from "./selection";

/** More lines than that only make the picture darker. */
const LINES_MAX = 1500;

interface Props {
  columns: Columns;
  params: Column[];
  metric: string;
  goal: "min" | "max";
  ranges: Ranges;
}

/** Can be read above the lines. */
function label(): object {
  const { text, back } = colors();
  return { color: text, textBorderColor: back, textBorderWidth: 3 };
}

function axisOf(column: Column, dim: number): Record<string, unknown> {
  const { axis, name } = column;
  if (axis.kind === "choice") {
    return { id: name, dim, name, type: "category", data: (axis.items ?? []).map(cell) };
  }
  return { id: name, dim, name, type: axis.log === true ? "log" : "value", min: axis.low,
    max: axis.high,
    axisLabel: { ...label(), formatter: tick, hideOverlap: true } };
}

/** All of the best, and of the others as many as there is room for. */
function sample(rows: number[], best: Set<number>): number[] {
  const step = Math.max(1, Math.ceil(rows.length / LINES_MAX));
  return rows.filter((row, i) => best.has(row) || i % step === 0);
}

function seriesOf({ columns, params, goal, ranges }: Props): object[] {
  const chosen = lit(columns, ranges);
  const best = bestTenth(columns, goal);
  const rows = Array.from(chosen.keys())
    .filter((row) => chosen[row] === 1 && !Number.isNaN(columns.value[row]));
  const shown = sample(rows, best);
  const line = (row: number): (number | string)[] =>
    [...params.map((param) => param.values[row]), columns.value[row]]
      .map((value) => (value === undefined || Number.isNaN(value) ? "-" : value));
  const series = (name: string, of: number[], color: string, opacity: number): object => ({
    name, type: "parallel", data: of.map(line), progressive: 500, silent: true,
    lineStyle: { color, opacity, width: 1 },
  });
  const { faint, best: bright } = colors();
  return [series("others", shown.filter((row) => !best.has(row)), faint, 0.35),
    series("best 10 %", shown.filter((row) => best.has(row)), bright, 0.7)];
}

interface Selected {
  parallelAxisId: string;
  intervals: [number, number][];
}

/** A drag on an axis ends as a range of the selection. */
function hear(chart: EChartsType, params: Column[]): void {
  chart.on("axisareaselected", (event) => {
    const { parallelAxisId: name, intervals } = event as Selected;
    const [interval] = intervals;
    const param = params.find((one) => one.name === name);
    let range: Range | undefined;
    if (interval !== undefined && param?.axis.kind === "choice") {
      const first = Math.ceil(interval[0]);
      range = { choices: Array.from({ length: Math.floor(interval[1]) - first + 1 },
        (_, i) => first + i) };
    } else if (interval !== undefined) {
      range = { low: interval[0], high: interval[1] };
    }
    noteShown(chart, name, textOf(range));
    choose(fieldOf(name, range));
  });
}

/** Shows the selection on the axes, also when it came with the address or went by a button. */
function select(chart: EChartsType, params: Column[], ranges: Ranges): void {
  for (const name of [...params.map((param) => param.name), VALUE]) {
    const range = ranges.get(name);
    const intervals = range === undefined ? []
      : "choices" in range ? [[Math.min(...range.choices), Math.max(...range.choices)]]
        : [[range.low, range.high]];
    if (noteShown(chart, name, textOf(range))) {
      chart.dispatchAction({ type: "axisAreaSelect", parallelAxisId: name, intervals },
        { silent: true });
    }
  }
}

export function Parallel(props: Props): JSX.Element {
  const { columns, params, metric, ranges } = props;
  const option = useMemo((): EChartsCoreOption => ({
    animation: false,
    parallel: { left: 40, right: 60, top: 34, bottom: 16,
      parallelAxisDefault: { nameLocation: "end", nameGap: 14,
        nameTextStyle: { color: colors().text },
        axisLabel: label(),
        axisLine: { lineStyle: { color: colors().axis } }, areaSelectStyle: { width: 16 } } },
    parallelAxis: [...params.map(axisOf),
      { id: VALUE, dim: params.length, name: "→ " + metric, type: "value", scale: true,
        axisLabel: { ...label(), formatter: tick, hideOverlap: true } }],
    series: seriesOf(props),
  }), [columns, params, ranges, metric]);
  const selected = JSON.stringify([...ranges]);
  return (
    <Chart option={option} height={240} label={`parameters of all trials and ${metric}`}
      selected={selected} onReady={(chart) => {
        hear(chart, params);
      }} onSelect={(chart) => {
        select(chart, params, ranges);
      }} />
  );
}
