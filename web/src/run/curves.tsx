// SPDX-License-Identifier: Apache-2.0
// Learning curves of one or more runs: one plot per metric, with a shared cursor. Zooming fetches
// the points in the visible range.
import type { EChartsCoreOption } from "echarts/core";
import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import type { Answer } from "../answer";
import { get } from "../api";
import { apart, count, exact, tick } from "../format";
import { colors } from "../plots/colors";
import { savePicture } from "../plots/picture";
import { Save } from "../save";
import { Card, seriesColor, Swatch, useDarkMode, useListing } from "../ui";
import { SYSTEM } from "./metrics";
import { smoothed } from "./points";
import type { RunCurve } from "./points";

const POINTS_MAX = 1000;
/** Each plot takes a request, and a run can have 10,000 metrics. */
const PLOTS = 12;
const HEIGHT = 190;
const SMOOTHING = 0.9;
/** Of each run in a table. */
const COLUMNS = 3;

/** Between two marks of an axis of steps. */
const WHOLE = Array.from({ length: 45 }, (_, i) => (i % 3) ** 2 + 1)
  .map((digit, i) => digit * 10 ** Math.floor(i / 3));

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
                   every: number): Answer<RunCurve[]> {
  const [curves, setCurves] = useState<Answer<RunCurve[]>>({});
  const ids = runs.map((run) => run.run_id).join(",");
  useEffect(() => {
    const end = new AbortController();
    let timer = 0;
    const look = async (): Promise<void> => {
      const steps = range === undefined ? {}
        : { from_step: Math.floor(range[0]), to_step: Math.ceil(range[1]) };
      const answer = await get<{ curves: RunCurve[] }>("curves",
        { runs: ids, key: metric, points: POINTS_MAX, ...steps }, end.signal);
      setCurves({ data: answer.curves });
    };
    const poll = async (): Promise<void> => {
      await look().catch((error: unknown) => {
        if (!end.signal.aborted) {
          setCurves((before) => ({ ...before, error: error as Error }));
        }
      });
      if (every > 0 && !end.signal.aborted) {
        timer = window.setTimeout(() => void poll(), every);
      }
    };
    void poll();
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
  const style = { nameTextStyle: { color: text }, axisLabel: { color: text, formatter: tick },
    splitLine: { lineStyle: { color: axis } } };
  return {
    grid: { left: 70, right: 20, top: 34, bottom: runs.length > 1 ? 70 : 40 },
    legend: { show: runs.length > 1, bottom: 0, textStyle: { color: text } },
    color: runs.map((_, i) => seriesColor(i)),
    xAxis: { type: "value", min: "dataMin", max: "dataMax", nameLocation: "middle", nameGap: 24,
      name: look.byTime ? "seconds" : "step", ...style },
    yAxis: { type: look.log ? "log" : "value", scale: true, name: metric, ...style },
    series: runs.map((run, i) => ({ type: "line", name: run.label, symbol: "none",
      connectNulls: true, lineStyle: { width: 1.5 },
      data: Array.from(data[0], (at, row) => [at, data[COLUMNS * i + 1]?.[row] ?? null]) })),
  };
}

function drawable(values: (number | null)[], look: Look): (number | null)[] {
  return look.log ? values.map((value) => ((value ?? 0) > 0 ? value : null)) : values;
}

/** Rows of uPlot: the places on the axis, then each run's values, minima and maxima. */
function tableOf(curves: RunCurve[], look: Look): uPlot.AlignedData {
  const tables = curves.map((curve): uPlot.AlignedData => [
    look.byTime ? curve.time.map((ms) => ms / 1000) : curve.step,
    ...[look.smooth ? smoothed(curve, SMOOTHING) : curve.value, curve.min ?? curve.value,
      curve.max ?? curve.value].map((values) => drawable(values, look))]);
  return tables.length === 0 ? [[], []] : uPlot.join(tables);
}

/** uPlot's options for everything but the size and the hooks. */
function styleOf(runs: number, look: Look): Omit<uPlot.Options, "width" | "height"> {
  const style = getComputedStyle(document.body);
  const axis = { stroke: style.getPropertyValue("--quiet"), font: `11px ${style.fontFamily}`,
    grid: { stroke: colors().axis, width: 1 }, ticks: { show: false }, gap: 4 };
  // A logarithmic axis has null for the grid lines without a label.
  const labels = (_: uPlot, ticks: (number | null)[]): string[] =>
    apart(ticks.map((value) => value ?? undefined));
  const width = (_: uPlot, texts: string[] | null): number =>
    12 + 7 * Math.max(3, ...(texts ?? []).map((text) => text.length));
  const bound = (i: number): uPlot.Series =>
    ({ width: 1, spanGaps: true, stroke: seriesColor(i) + "40", points: { show: false } });
  return {
    legend: { show: false }, padding: [8, 22, 0, 0],
    cursor: { sync: { key: "metrics" }, drag: { x: true, y: false }, y: false },
    // Its enum has no values at run time.
    // eslint-disable-next-line @typescript-eslint/no-unsafe-enum-assignment
    scales: { x: { time: false }, y: { distr: look.log ? 3 : 1 } },
    axes: [{ ...axis, ...(look.byTime ? {} : { incrs: WHOLE }), size: 24, space: 64,
      values: (_, ticks) => ticks.map(tick) }, { ...axis, size: width, values: labels }],
    series: [{}, ...Array.from({ length: runs }, (_, i): uPlot.Series[] => [
      { width: 1.75, spanGaps: true, stroke: seriesColor(i),
        points: { size: 4, fill: seriesColor(i), space: 14 } }, bound(i), bound(i)]).flat()],
  };
}

interface PlotProps {
  data: uPlot.AlignedData;
  label: string;
  look: Look;
  range: [number, number] | undefined;
  onZoom: (range: [number, number]) => void;
  /** With the row of `data` under the cursor. */
  onCursor: (row: number | undefined) => void;
}

function Plot({ data, label, look, range, onZoom, onCursor }: PlotProps): JSX.Element {
  const place = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>();
  const inputs = [data.length, look.log, look.byTime, useDarkMode()];
  useEffect(() => {
    const element = place.current;
    if (element === null) {
      return;
    }
    plot.current = new uPlot({
      ...styleOf((data.length - 1) / COLUMNS, look), width: element.clientWidth, height: HEIGHT,
      hooks: {
        setSelect: [(self) => {
          const { left, width } = self.select;
          if (width > 2) {
            onZoom([self.posToVal(left, "x"), self.posToVal(left + width, "x")]);
          }
        }],
        setCursor: [(self) => {
          onCursor(self.cursor.idx ?? undefined);
        }],
      },
    }, data, element);
    const resize = new ResizeObserver(() => {
      plot.current?.setSize({ width: element.clientWidth, height: HEIGHT });
    });
    resize.observe(element);
    return () => {
      resize.disconnect();
      plot.current?.destroy();
    };
  }, inputs);
  useEffect(() => {
    plot.current?.setData(data, range === undefined);
    if (range !== undefined) {
      plot.current?.setScale("x", { min: range[0], max: range[1] });
    }
  }, [data, range, ...inputs]);
  return <div ref={place} role="img" aria-label={label} style={{ height: HEIGHT }} />;
}

/** The legend, with each run's value under the cursor or else its last one. */
function Readout({ runs, values, at }: { runs: CurvesOf[]; values: unknown[]; at: string }):
JSX.Element {
  const texts = apart(values);
  return (
    <ul class="legend" aria-label="legend">
      <li>{at}</li>
      {runs.map((run, i) => (
        <li key={run.run_id}><Swatch color={seriesColor(i)} shape="line" />
          {runs.length > 1 ? run.label + " " : ""}
          <strong class="value" title={exact(values[i])}>{texts[i]}</strong></li>
      ))}
    </ul>
  );
}

interface OneProps {
  runs: CurvesOf[];
  metric: string;
  look: Look;
  every: number;
}

function Curve({ runs, metric, look, every }: OneProps): JSX.Element {
  const place = useRef<HTMLElement>(null);
  const [range, setRange] = useState<[number, number]>();
  const [row, setRow] = useState<number>();
  const seen = useSeen(place);
  const { data: curves, error } = useCurves(runs, metric, look.byTime ? undefined : range,
    seen ? every : 0);
  const data = useMemo(() => tableOf(curves ?? [], look), [curves, look]);
  const hidden = (curves ?? []).reduce((sum, curve) => sum + (curve.not_finite ?? 0) +
    (look.log ? curve.value.filter((value) => (value ?? 1) <= 0).length : 0), 0);
  const x = row === undefined ? undefined : data[0][row];
  const values = runs.map((_, i) => (row === undefined || x === undefined
    ? curves?.[i]?.value.at(-1) : data[COLUMNS * i + 1]?.[row]) ?? undefined);
  return (
    <figure class="curve" ref={place}>
      <figcaption><h3>{metric}</h3>
        {range === undefined ? null : <button class="plain" onClick={() => {
          setRange(undefined);
        }}>Reset zoom</button>}
        <Save choices={(["svg", "png"] as const).map((kind) => [kind.toUpperCase(), () =>
          savePicture(metric, kind, pictureOf(metric, runs, data, look), 300)])} />
      </figcaption>
      {curves === undefined ? <div style={{ height: HEIGHT }} aria-busy={error === undefined} />
        : <Plot {...{ data, look, range }} onZoom={setRange} onCursor={setRow}
            label={`${metric} over ${look.byTime ? "time" : "steps"}`} />}
      <Readout runs={runs} values={values}
        at={x === undefined ? "last" : look.byTime ? `${tick(x)} s` : `step ${x}`} />
      {hidden === 0 ? null : <p class="quiet">Not drawn: {count(hidden, "value")} that{" "}
        {hidden === 1 ? "is" : "are"} NaN{look.log ? ", infinite or not positive" : " or infinite"}.
      </p>}
      {error === undefined ? null : <p class="failure" role="alert">{error.message}</p>}
    </figure>
  );
}

interface Props {
  runs: CurvesOf[];
  metrics: string[];
  live: boolean;
}

export function Curves({ runs, metrics, live }: Props): JSX.Element | null {
  const [look, setLook] = useState<Look>({ log: false, smooth: false, byTime: false });
  const [system, setSystem] = useState(false);
  const own = metrics.filter((name) => !SYSTEM.test(name));
  const listed = system || own.length === 0 ? metrics : own;
  const { shown, search, footer } = useListing(listed, (name) => name, "curves", PLOTS);
  const box = (label: string, checked: boolean, onChange: () => void): JSX.Element =>
    <label><input type="checkbox" {...{ checked, onChange }} /> {label}</label>;
  const option = (name: keyof Look, label: string): JSX.Element => box(label, look[name], () => {
    setLook({ ...look, [name]: !look[name] });
  });
  // Many curves take turns, so that the page costs the same.
  const every = live ? 1000 * Math.ceil(shown.length / 6) : 0;
  return metrics.length === 0 ? null : (
    <Card title="Curves" note={`by ${look.byTime ? "seconds" : "step"}; drag to zoom`} actions={<>
      {option("log", "Log scale")}{option("smooth", "Smooth")}{option("byTime", "By time")}
      {own.length === 0 || own.length === metrics.length ? null
        : box("System metrics", system, () => {
          setSystem(!system);
        })}
      {search}</>}>
      <div class="curves">
        {shown.map((metric) => (
          // A zoomed range of steps means nothing on an axis of seconds.
          <Curve key={`${String(look.byTime)} ${metric}`} {...{ runs, metric, look, every }} />
        ))}
      </div>
      {footer}
    </Card>
  );
}
