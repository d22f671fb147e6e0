// SPDX-License-Identifier: Apache-2.0
// Learning curves of one or more runs: one plot per metric, with a shared cursor. Zooming fetches
// the points in the visible range.
import type { EChartsCoreOption } from "echarts/core";
import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { getTracking } from "../api";
import { digits } from "../format";
import { colors } from "../plots/colors";
import { savePicture } from "../plots/picture";
import { Save } from "../save";

const POINTS_MAX = 1000;
const DARK = matchMedia("(prefers-color-scheme: dark)").matches;
export const HUES = [DARK ? "#3d9be0" : "#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00",
  "#56b4e9", "#8c6d31", "#7f7f7f"];

/** Between two marks of an axis of steps. */
const WHOLE = Array.from({ length: 45 }, (_, i) => (i % 3) ** 2 + 1)
  .map((digit, i) => digit * 10 ** Math.floor(i / 3));

interface Point {
  run_id: string;
  step: number;
  value: number;
  timestamp: number;
}

interface Curve {
  run: string;
  points: Point[];
}

export interface CurvesOf {
  run_id: string;
  label: string;
}

interface Look {
  log: boolean;
  smooth: boolean;
  byTime: boolean;
}

function useCurves(runs: CurvesOf[], metric: string, range: [number, number] | undefined,
                   every: number): Curve[] {
  const [curves, setCurves] = useState<Curve[]>([]);
  const ids = runs.map((run) => run.run_id).join(",");
  useEffect(() => {
    const end = new AbortController();
    let timer = 0;
    const look = async (): Promise<void> => {
      const fields: [string, string][] = [["metric_key", metric],
        ["max_results", String(POINTS_MAX)], ...ids.split(",").map((id): [string, string] =>
          ["run_ids", id])];
      if (range !== undefined) {
        fields.push(["start_step", String(Math.floor(range[0]))],
          ["end_step", String(Math.ceil(range[1]))]);
      }
      const answer = await getTracking<{ metrics?: Point[] }>(
        "metrics/get-history-bulk-interval", fields, end.signal);
      const points = answer.metrics ?? [];
      setCurves(ids.split(",").map((run) => ({
        run, points: points.filter((point) => point.run_id === run) })));
      if (every > 0) {
        timer = window.setTimeout(() => void look().catch(() => undefined), every);
      }
    };
    look().catch(() => undefined); // A metric that is not there yet has no curve.
    return () => {
      end.abort();
      clearTimeout(timer);
    };
  }, [ids, metric, range, every]);
  return curves;
}

/** Whether the element is on the screen: curves that nobody sees are not asked for again. */
function useSeen(place: { current: HTMLElement | null }): boolean {
  const [seen, setSeen] = useState(true);
  useEffect(() => {
    const watch = new IntersectionObserver((entries) => {
      setSeen(entries.at(-1)?.isIntersecting ?? true);
    });
    if (place.current !== null) {
      watch.observe(place.current);
    }
    return () => {
      watch.disconnect();
    };
  }, []);
  return seen;
}

/** The plot as files are drawn from it. */
function pictureOf(metric: string, runs: CurvesOf[], data: uPlot.AlignedData,
                   look: Look): EChartsCoreOption {
  const { text, axis } = colors();
  const style = { nameTextStyle: { color: text }, axisLabel: { color: text },
    splitLine: { lineStyle: { color: axis } } };
  return {
    grid: { left: 70, right: 20, top: 34, bottom: 40 },
    xAxis: { type: "value", min: "dataMin", max: "dataMax", nameLocation: "middle", nameGap: 24,
      name: look.byTime ? "seconds" : "step", ...style },
    yAxis: { type: look.log ? "log" : "value", scale: true, name: metric, ...style },
    series: runs.map((run, i) => ({ type: "line", name: run.label, symbol: "none",
      connectNulls: true, lineStyle: { width: 1.5, color: HUES[i % HUES.length] },
      data: Array.from(data[0], (at, row) => [at, data[i + 1]?.[row] ?? null]) })),
  };
}

function smoothed(values: (number | null)[]): (number | null)[] {
  let mean: number | null = null;
  return values.map((value) => {
    if (value !== null) {
      mean = mean === null ? value : 0.8 * mean + 0.2 * value;
    }
    return value === null ? null : mean;
  });
}

/** Rows of uPlot: the places on the axis, then a column for each run. */
function tableOf(curves: Curve[], look: Look): uPlot.AlignedData {
  const tables = curves.map(({ points }): uPlot.AlignedData => {
    const start = points[0]?.timestamp ?? 0;
    const at = points.map((point) => (look.byTime ? (point.timestamp - start) / 1000 : point.step));
    const values = points.map((point) => (Number.isFinite(point.value) ? point.value : null));
    return [at, look.smooth ? smoothed(values) : values];
  });
  return tables.length === 0 ? [[], []] : uPlot.join(tables);
}

interface OneProps {
  runs: CurvesOf[];
  metric: string;
  look: Look;
  every: number;
}

function Curve({ runs, metric, look, every }: OneProps): JSX.Element {
  const place = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>();
  const [range, setRange] = useState<[number, number]>();
  const seen = useSeen(place);
  const curves = useCurves(runs, metric, look.byTime ? undefined : range, seen ? every : 0);
  const data = useMemo(() => tableOf(curves, look), [curves, look]);
  const latest = useRef(data);
  latest.current = data;
  useEffect(() => {
    const element = place.current;
    if (element === null) {
      return;
    }
    const color = colors();
    const across = look.byTime ? "seconds" : "step";
    const axis = { stroke: color.text, grid: { stroke: color.axis, width: 1 },
      ticks: { stroke: color.axis, width: 1 } };
    plot.current = new uPlot({
      width: element.clientWidth, height: 200, title: metric,
      cursor: { sync: { key: "metrics" }, drag: { x: true, y: false } },
      // Its enum has no values at run time.
      // eslint-disable-next-line @typescript-eslint/no-unsafe-enum-assignment
      scales: { x: { time: false }, y: { distr: look.log ? 3 : 1 } },
      axes: [{ ...axis, ...(look.byTime ? {} : { incrs: WHOLE }), label: across, labelSize: 18,
        size: 34 },
        { ...axis, size: 64, values: (_, ticks) => ticks.map(digits) }],
      series: [{ label: across }, ...runs.map((run, i) => ({
        label: run.label, width: 1.5, spanGaps: true, stroke: HUES[i % HUES.length] ?? "#000",
        value: (_: uPlot, value: number | null): string => digits(value) }))],
      hooks: { setSelect: [(self) => {
        const { left, width } = self.select;
        if (width > 2) {
          setRange([self.posToVal(left, "x"), self.posToVal(left + width, "x")]);
        }
      }] },
    }, latest.current, element);
    const resize = new ResizeObserver(() => {
      plot.current?.setSize({ width: element.clientWidth, height: 200 });
    });
    resize.observe(element);
    return () => {
      resize.disconnect();
      plot.current?.destroy();
    };
  }, [metric, look.log, look.byTime, runs.map((run) => run.run_id).join(",")]);
  useEffect(() => {
    const zoomed = range !== undefined;
    plot.current?.setData(data, !zoomed);
    if (zoomed) {
      plot.current?.setScale("x", { min: range[0], max: range[1] });
    }
  }, [data, range]);
  return (
    <div class="curve">
      <div ref={place} role="img" aria-label={`${metric} over ${look.byTime ? "time" : "steps"}`} />
      {range === undefined ? null : <button onClick={() => {
        setRange(undefined);
      }}>Reset zoom</button>}
      <Save choices={(["svg", "png"] as const).map((kind) => [kind.toUpperCase(), () =>
        savePicture(metric, kind, pictureOf(metric, runs, latest.current, look), 300)])} />
    </div>
  );
}

interface Props {
  runs: CurvesOf[];
  metrics: string[];
  live: boolean;
}

export function Curves({ runs, metrics, live }: Props): JSX.Element {
  const [look, setLook] = useState<Look>({ log: false, smooth: false, byTime: false });
  const box = (name: keyof Look, label: string): JSX.Element => (
    <label><input type="checkbox" checked={look[name]} onChange={() => {
      setLook({ ...look, [name]: !look[name] });
    }} /> {label}</label>
  );
  // Many curves take turns, so that the page costs the same.
  const every = live ? 1000 * Math.ceil(metrics.length / 6) : 0;
  return (
    <section>
      <div class="tools">{box("log", "log")}{box("smooth", "smooth")}{box("byTime", "time")}</div>
      <div class="curves">
        {metrics.map((metric) => (
          <Curve key={metric} runs={runs} metric={metric} look={look} every={every} />
        ))}
      </div>
    </section>
  );
}
