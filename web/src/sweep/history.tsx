// SPDX-License-Identifier: Apache-2.0
// The optimization history: values in trial order with the best so far, or with the Pareto front
// for several objectives. A drag selects trials by number.
import type { EChartsCoreOption, EChartsType } from "echarts/core";
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { choose } from "../address";
import { digits } from "../format";
import { Chart } from "../plots/chart";
import { colors } from "../plots/colors";
import { noteShown } from "../plots/shown";
import type { Columns } from "./columns";
import { fieldOf, lit, NUMBER, textOf } from "./selection";
import type { Ranges } from "./selection";

interface Props {
  columns: Columns;
  metric: string;
  goal: "min" | "max";
  ranges: Ranges;
}

type Point = [number, number];

function bestLine(columns: Columns, goal: "min" | "max"): Point[] {
  const line: Point[] = [];
  let best = NaN;
  columns.value.forEach((value, row) => {
    const better = Number.isNaN(best) ? !Number.isNaN(value)
      : goal === "min" ? value < best : value > best;
    if (columns.state[row] === "finished" && better && !columns.missed(row)) {
      best = value;
      line.push([columns.number[row] ?? row, value]);
    }
  });
  if (line.length > 0) {
    line.push([columns.number.at(-1) ?? 0, best]);
  }
  return line;
}

function pointsOf(columns: Columns, fits: (row: number) => boolean): Point[] {
  const points: Point[] = [];
  columns.value.forEach((value, row) => {
    if (!Number.isNaN(value) && fits(row)) {
      points.push([columns.number[row] ?? row, value]);
    }
  });
  return points;
}

function hear(chart: EChartsType): void {
  chart.on("brushEnd", (event) => {
    const [area] = (event as { areas: { coordRange: [number, number] }[] }).areas;
    const range = area === undefined ? undefined
      : { low: Math.ceil(area.coordRange[0]), high: Math.floor(area.coordRange[1]) };
    noteShown(chart, NUMBER, textOf(range));
    choose(fieldOf(NUMBER, range));
  });
  const takeCursor = (): void => {
    chart.dispatchAction({ type: "takeGlobalCursor", key: "brush",
      brushOption: { brushType: "lineX", brushMode: "single" } });
  };
  takeCursor();
}

function select(chart: EChartsType, ranges: Ranges): void {
  const range = ranges.get(NUMBER);
  const areas = range === undefined || "choices" in range ? []
    : [{ brushType: "lineX", xAxisIndex: 0, coordRange: [range.low, range.high] }];
  if (noteShown(chart, NUMBER, textOf(range))) {
    chart.dispatchAction({ type: "brush", areas }, { silent: true });
  }
}

export function History({ columns, metric, goal, ranges }: Props): JSX.Element {
  const option = useMemo((): EChartsCoreOption => {
    const rows = lit(columns, ranges);
    const color = colors();
    // "large" is one shape for all dots, instead of one for each.
    const dots = (state: "finished" | "pruned", on: 0 | 1): object => ({
      type: "scatter", name: state, large: true, largeThreshold: 1,
      symbolSize: state === "pruned" ? 3 : 5,
      data: pointsOf(columns, (row) => rows[row] === on && columns.state[row] === state &&
        !columns.missed(row)),
      itemStyle: { color: on === 1 ? color[state] : color.faint, opacity: on === 1 ? 0.8 : 0.25 },
    });
    const missed = { type: "scatter", name: "misses a constraint", large: true, largeThreshold: 1,
      symbolSize: 4, data: pointsOf(columns, columns.missed),
      itemStyle: { color: color.faint, opacity: 0.6 } };
    const { front } = columns;
    const best = front === undefined
      ? { type: "line", name: "best so far", step: "end", symbol: "none",
          data: bestLine(columns, goal), lineStyle: { color: color.best, width: 2 } }
      : { type: "scatter", name: "Pareto front", symbolSize: 8, data: pointsOf(columns, front),
          itemStyle: { color: color.best } };
    return {
      animation: false,
      toolbox: { show: false },
      grid: { left: 60, right: 16, top: 34, bottom: 28 },
      // The selection is drawn by `lit`; without series the plot need not look itself.
      brush: { xAxisIndex: 0, toolbox: [], seriesIndex: [], throttleType: "debounce",
        throttleDelay: 50, outOfBrush: { colorAlpha: 1 } },
      xAxis: { type: "value", min: 0, max: "dataMax", axisLabel: { color: color.text },
        splitLine: { show: false } },
      yAxis: { type: "value", scale: true, name: metric, nameTextStyle: { color: color.text },
        axisLabel: { color: color.text, formatter: digits },
        splitLine: { lineStyle: { color: color.axis } } },
      series: [missed, dots("pruned", 0), dots("finished", 0), dots("pruned", 1),
        dots("finished", 1), best],
    };
  }, [columns, ranges, metric, goal]);
  return (
    <Chart option={option} height={240} label={`${metric} of each trial`} onReady={hear}
      selected={JSON.stringify(ranges.get(NUMBER))} onSelect={(chart) => {
        select(chart, ranges);
      }} />
  );
}
