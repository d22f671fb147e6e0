// SPDX-License-Identifier: Apache-2.0
// Saves a chart as a picture, or its points as CSV.
import type { EChartsCoreOption } from "echarts/core";
import { nameOf } from "../experiments/columns";
import { tick } from "../format";
import { colors } from "../plots/colors";
import { savePicture } from "../plots/picture";
import { csv, download } from "../save";
import { fetchCurves } from "./data";
import { isDrawable } from "./plot";
import type { Drawn } from "./plot";
import type { ChartRun } from "./runs";
import type { Zoom } from "./view";

/** The server's limit. Only a longer curve is thinned, and then has `min` and `max`. */
const ALL_POINTS = 1_000_000;
const HEIGHT = 300;
const LEGEND_ROW = 22;
const LEGEND_COLUMNS = 4;

/** Unsmoothed, and run by run. */
export async function saveCurves(runs: ChartRun[], metrics: string[]): Promise<void> {
  const parts = [csv([["run", "run_id", "metric", "step", "seconds", "value", "min", "max"]])];
  for (const key of metrics) {
    for (const run of runs) {
      const curves = await fetchCurves([run], { key, points: ALL_POINTS });
      parts.push(...curves.map(({ step, time, value, min, max }) => csv(step.map((at, i) =>
        [nameOf(run), run.run_id, key, at, (time[i] ?? 0) / 1000, value[i], min?.[i], max?.[i]]))));
    }
  }
  download(`${metrics.join("-")}.csv`, new Blob(parts, { type: "text/csv" }));
}

export interface Picture {
  title: string;
  xTitle: string;
  traces: Drawn[];
  log: boolean;
  zoom: Zoom;
}

function seriesOf({ label, color, dash, x, y, low, high }: Drawn, log: boolean): object[] {
  const line = (values: number[], lineStyle: object): object => ({
    type: "line", name: label, symbol: "none", connectNulls: true, color, lineStyle,
    data: values.map((one, i) => [x[i], isDrawable(one, log) ? one : null]) });
  return [line(y, { width: 1.5, type: dash.length > 0 ? dash : "solid" }),
    ...[low, high].filter((bound) => bound.some((one, i) => one !== y[i]))
      .map((bound) => line(bound, { width: 1, opacity: 0.25 }))];
}

export function saveChart({ title, xTitle, traces, log, zoom }: Picture, kind: "svg" | "png"):
Promise<void> {
  const { text, axis } = colors();
  const style = { nameTextStyle: { color: text }, axisLabel: { color: text, formatter: tick },
    splitLine: { lineStyle: { color: axis } } };
  const legend = traces.length > 1 ? 8 + LEGEND_ROW * Math.ceil(traces.length / LEGEND_COLUMNS) : 0;
  const option: EChartsCoreOption = {
    grid: { left: 70, right: 20, top: 34, bottom: 40 + legend },
    legend: { show: legend > 0, bottom: 0, textStyle: { color: text } },
    xAxis: { type: "value", min: zoom.x?.[0] ?? "dataMin", max: zoom.x?.[1] ?? "dataMax",
      nameLocation: "middle", nameGap: 24, name: xTitle, ...style },
    yAxis: { type: log ? "log" : "value", scale: true, min: zoom.y?.[0], max: zoom.y?.[1],
      name: title, ...style },
    series: traces.flatMap((trace) => seriesOf(trace, log)),
  };
  return savePicture(title, kind, option, HEIGHT + legend);
}
