// SPDX-License-Identifier: Apache-2.0
// One chart: a metric and those that were added to it, for all shown lines.
import type { JSX } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import { PIN_ICON } from "../compare/baseline";
import { own } from "../experiments/keys";
import { Popover } from "../experiments/popover";
import { count } from "../format";
import { Save } from "../save";
import { Legend, seriesColor } from "../ui";
import { px } from "../ui/px";
import { useCurves, useVisible } from "./data";
import type { Curves } from "./data";
import { saveChart, saveCurves } from "./export";
import type { Picture } from "./export";
import { isDrawable, Plot, withoutOutliers } from "./plot";
import type { Drawn } from "./plot";
import type { RunCurve } from "./points";
import { Bars, Readout } from "./readout";
import type { Line } from "./runs";
import { isStepless, meanTrace, traceOf } from "./traces";
import { ignoresAllOutliers, ignoresOutliers, namesIn, setZoom, toggleName, xAxis, xMetric, zoomOf }
  from "./view";

const HEIGHT = 190;
const ENLARGED_HEIGHT = 460;
/** Tell a chart's metrics apart while colours stand for runs. */
const DASHES = [[], [6, 3], [2, 3], [9, 3, 2, 3]];
const BASELINE_DASH = [10, 5];

const ICONS = { pin: PIN_ICON,
  big: "M9.5 2.5h4v4M13.5 2.5 9 7M6.5 13.5h-4v-4M2.5 13.5 7 9" };

export interface ShownLine extends Line {
  color: string;
  dimmed: boolean;
}

/** What all charts share. */
export interface Shared {
  lines: ShownLine[];
  /** Of all metrics. */
  names: string[];
  smoothing: number;
}

const allOf = (curves: Curves | undefined, metrics: string[]): RunCurve[] =>
  metrics.flatMap((metric) => [...curves?.get(metric)?.values() ?? []]);

function tracesOf(curves: Curves, metrics: string[], { lines, smoothing }: Shared,
                  asBars: boolean): Drawn[] {
  const byMetric = lines.length === 1 && metrics.length > 1;
  return lines.flatMap((line) => metrics.flatMap((metric, i) => {
    const trace = meanTrace(line.runs.flatMap(({ run_id: run }) => {
      const curve = curves.get(metric)?.get(run);
      const axis = asBars ? "step" : own({ step: "step", time: "time" } as const, xAxis()) ??
        curves.get(xMetric() ?? "")?.get(run);
      return curve === undefined || axis === undefined || curve.points === 0 ? []
        : [traceOf(asBars ? { ...curve, step: [0] } : curve, axis, smoothing)];
    }));
    return trace === undefined ? [] : [{ ...trace, dimmed: line.dimmed,
      label: byMetric ? metric : metrics.length > 1 ? `${line.label}, ${metric}` : line.label,
      color: byMetric ? seriesColor(i) : line.color,
      dash: byMetric ? [] : line.isBaseline === true && i === 0 ? BASELINE_DASH
        : DASHES[i % DASHES.length] ?? [] }];
  }));
}

function remarksOf(curves: RunCurve[], traces: Drawn[], log: boolean): string[] {
  const values = curves.reduce((sum, curve) => sum + (curve.not_finite ?? 0), 0);
  const unplaced = traces.flatMap(({ x }) => x).filter(Number.isNaN).length;
  return [
    values > 0 && `Not drawn: ${count(values, "value")} that ${values === 1 ? "is" : "are"} NaN` +
      " or infinite.",
    // A point of a long curve stands for many values, so these are not counted.
    traces.some(({ y }) => y.some((one) => Number.isFinite(one) && !isDrawable(one, log))) &&
      "A log scale leaves out what is not positive.",
    unplaced > 0 && `Not drawn: ${count(unplaced, "point")} without ${xMetric() ?? ""}.`,
    traces.some(({ cut }) => cut) && "A mean ends with its shortest run; ungroup to see the rest.",
    xAxis() === "step" && curves.some(isStepless) && "Logged without steps, so drawn in order.",
  ].filter((remark) => remark !== false);
}

function Switch({ field, metric, label }: { field: string; metric: string; label: string }):
JSX.Element {
  const icon = own(ICONS, field);
  return (
    <button class="plain" aria-pressed={namesIn(field).includes(metric)} title={label}
      aria-label={`${label} ${metric}`} onClick={({ currentTarget: button }) => {
        toggleName(field, metric);
        requestAnimationFrame(() =>
          button.closest(".enlarged")?.scrollIntoView({ block: "center" }));
      }}>
      {icon === undefined ? field
        : <svg viewBox="0 0 16 16" aria-hidden="true"><path d={icon} /></svg>}
    </button>
  );
}

function Menu({ metrics, shared, picture }:
{ metrics: string[]; shared: Shared; picture: Picture }): JSX.Element {
  const [metric = "", ...added] = metrics;
  const runs = shared.lines.flatMap((line) => line.runs);
  return (
    <Popover label={`Add a metric to ${metric}, or save it`} text="⋯">{(close) => (
      <>
        <select aria-label="Add a metric" value="" onChange={(event) => {
          toggleName(`with.${metric}`, event.currentTarget.value);
          close();
        }}>
          <option value="">Add a metric to this chart…</option>
          {shared.names.filter((name) => !metrics.includes(name)).map((name) =>
            <option key={name} value={name}>{name}</option>)}
        </select>
        {added.map((name) => (
          <button key={name} onClick={() => {
            toggleName(`with.${metric}`, name);
          }}>Remove {name}</button>
        ))}
        <button aria-pressed={ignoresOutliers(metric)} onClick={() => {
          toggleName("trim", metric);
          close();
        }}>Ignore outliers</button>
        <Save choices={[["CSV", () => saveCurves(runs, metrics)],
          ["SVG", () => saveChart(picture, "svg")], ["PNG", () => saveChart(picture, "png")]]} />
      </>
    )}</Popover>
  );
}

function Lines({ picture, metric, height, smoothed }:
{ picture: Picture; metric: string; height: number; smoothed: boolean }): JSX.Element {
  const [at, setAt] = useState<{ x: number; right: boolean }>();
  const { title, xTitle, traces, log, zoom } = picture;
  const chosen = zoomOf(metric);
  return (
    <div class="chart-area">
      <Plot {...{ traces, log, zoom, height }} wholeSteps={xAxis() === "step"} onCursor={setAt}
        label={`${title} over ${xMetric() ?? (xAxis() === "step" ? "steps" : "time")}`}
        onZoom={(next) => {
          // The range that ignores outliers follows the zoom, and is not part of it.
          setZoom(metric, next.y === undefined || next.y !== zoom.y ? next
            : { ...chosen, ...next.x && { x: next.x } });
        }} />
      <span class="axis-title quiet" aria-hidden="true">{xTitle}</span>
      {at === undefined ? null : <Readout {...{ traces, at, xTitle, smoothed }} />}
      {(chosen.x ?? chosen.y) === undefined ? null : <button class="reset" onClick={() => {
        setZoom(metric, {});
      }}>Reset zoom</button>}
    </div>
  );
}

export function Chart({ metric, shared }: { metric: string; shared: Shared }): JSX.Element {
  const place = useRef<HTMLElement>(null);
  const { lines, smoothing } = shared;
  const metrics = [...new Set([metric, ...namesIn(`with.${metric}`)])];
  const [log, enlarged] = [namesIn("log").includes(metric), namesIn("big").includes(metric)];
  const zoom = zoomOf(metric);
  const stepless = useRef(false);
  const visible = useVisible(place);
  const { data: curves, error } = useCurves(lines.flatMap((line) => line.runs),
    [...new Set([...metrics, xMetric() ?? metric])],
    xAxis() === "step" && !stepless.current ? zoom.x : undefined, visible);
  const drawn = allOf(curves, metrics);
  stepless.current = drawn.some(isStepless);
  const asBars = zoom.x === undefined && drawn.every(({ points }) => points <= 1);
  const traces = useMemo(() =>
    (curves === undefined ? [] : tracesOf(curves, metrics, shared, asBars)),
  [curves, lines, smoothing, asBars, xAxis(), metrics.join()]);
  const title = metrics.join(", ");
  const trimmed = ignoresOutliers(metric) && !asBars;
  const fitted = useMemo(() => (trimmed ? withoutOutliers(traces, zoom, log) : zoom),
    [trimmed, traces, log, JSON.stringify(zoom)]);
  const picture = { title, traces, log, zoom: fitted,
    xTitle: xMetric() ?? (xAxis() === "time" ? "seconds" : "step") };
  const height = enlarged ? ENLARGED_HEIGHT : HEIGHT;
  return (
    <figure class={enlarged ? "curve enlarged" : "curve"} ref={place}>
      <figcaption><h3>{title}</h3>
        {asBars && curves !== undefined ? null
          : <Switch field="log" metric={metric} label="Log scale for" />}
        <Switch field="pin" metric={metric} label="Pin" />
        <Switch field="big" metric={metric} label="Enlarge" />
        <Menu {...{ metrics, shared, picture }} />
      </figcaption>
      {curves === undefined
        ? <div style={{ height: px(height) }} aria-busy={visible && error === undefined} />
        : traces.length === 0 && zoom.x === undefined
          ? <p class="quiet">No shown run has values.</p>
          : asBars ? <Bars traces={traces} label={`values of ${title}`} />
            : <Lines {...{ picture, metric, height }} smoothed={smoothing > 0} />}
      {metrics.length === 1 || asBars ? null : <Legend items={metrics.map((label, i) => ({ label,
        color: lines.length === 1 ? seriesColor(i) : "var(--text)",
        shape: lines.length === 1 || i === 0 ? "line" : "dash" }))} />}
      {trimmed && !ignoresAllOutliers() ? <p class="quiet">The axis ignores outliers.</p> : null}
      {remarksOf(drawn, traces, log && !asBars).map((text) =>
        <p key={text} class="quiet">{text}</p>)}
      {error === undefined ? null : <p class="failure" role="alert">{error.message}</p>}
    </figure>
  );
}
