// SPDX-License-Identifier: Apache-2.0
// Draws traces on a canvas. uPlot gives the axes, the cursor and the selection. The lines are drawn
// here, because its own series need one ascending list of x values.
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { apart, tick } from "../format";
import { colors } from "../plots/colors";
import { useDarkMode } from "../ui";
import { px } from "../ui/px";
import type { Trace } from "./traces";
import type { Zoom } from "./view";

export interface Drawn extends Trace {
  label: string;
  color: string;
  /** Lengths of dashes and gaps, in pixels. */
  dash: number[];
  dimmed: boolean;
}

/** Between two marks of an axis of steps. */
const WHOLE = Array.from({ length: 45 }, (_, i) => (i % 3) ** 2 + 1)
  .map((digit, i) => digit * 10 ** Math.floor(i / 3));
/** A trace with fewer points marks each. */
const MARKED_POINTS = 30;
/** Pixels; a drag that is shorter on one axis zooms only the other. */
const DRAG_MIN = 30;
/** Of a line's values, at each end. */
const OUTLIER_SHARE = 0.05;
/** A shorter line has no outliers. */
const OUTLIER_POINTS_MIN = 5;
/** A line has diverged if its values are this many times as large as those of the median line. */
const DIVERGED_FACTOR = 10;

export const isDrawable = (y: number, log: boolean): boolean =>
  Number.isFinite(y) && (!log || y > 0);

function extent(values: number[]): [number, number] | undefined {
  return values.length === 0 ? undefined : values.reduce<[number, number]>(
    ([low, high], one) => [Math.min(low, one), Math.max(high, one)], [Infinity, -Infinity]);
}

function rangeOf(min: number, max: number, log: boolean): [number, number] {
  return (log ? uPlot.rangeLog(min, max, 10, false) : uPlot.rangeNum(min, max, 0.1, true)) as
    [number, number];
}

/** Extreme values count if they are near the others, as the last ones of a falling loss are. */
function usualExtent(values: number[]): [number, number] | undefined {
  const sorted = values.toSorted((a, b) => a - b);
  const cut = sorted.length < OUTLIER_POINTS_MIN ? 0 : Math.ceil(sorted.length * OUTLIER_SHARE);
  const [low = NaN, high = NaN] = [sorted[cut], sorted.at(-1 - cut)];
  const margin = (high - low) / 2;
  return extent(sorted.filter((one) => one >= low - margin && one <= high + margin));
}

/** Fits the y axis to all but spikes and diverged lines, unless it is zoomed already. */
export function withoutOutliers(traces: Trace[], zoom: Zoom, log: boolean): Zoom {
  const [from, to] = zoom.x ?? [-Infinity, Infinity];
  // Smoothing spreads a spike over many points, so a run's raw values are used where they exist.
  const extents = traces.map(({ x, y, low, runs, thinned }) =>
    usualExtent((runs > 1 || thinned ? y : low).filter((one, i) => isDrawable(one, log) &&
      (x[i] ?? NaN) >= from && (x[i] ?? NaN) <= to))).filter((one) => one !== undefined);
  const size = ([low, high]: [number, number]): number => Math.max(-low, high);
  const median = extents.map(size).sort((a, b) => a - b)[extents.length >> 1] ?? 0;
  const range = extent(extents.filter((one) => median === 0 ||
    size(one) <= DIVERGED_FACTOR * median).flat());
  return range === undefined ? zoom : { y: rangeOf(...range, log), ...zoom };
}

/** Two points that span everything visible, from which uPlot derives its scales. */
function cornersOf({ traces, zoom, log }: Props): uPlot.AlignedData {
  const [from, to] = zoom.x ?? extent(traces.flatMap(({ x }) => x).filter(Number.isFinite)) ??
    [0, 1];
  const visible = traces.flatMap(({ x, y, low, high }) => [y, low, high].flatMap((values) =>
    values.filter((one, i) => isDrawable(one, log) && (x[i] ?? NaN) >= from &&
      (x[i] ?? NaN) <= to)));
  return [from < to ? [from, to] : [from - 1, to + 1], extent(visible) ?? [1, 1]];
}

function pointsOf(plot: uPlot, x: number[], y: number[], log: boolean): [number, number][] {
  // The lower edge of a band may leave a logarithmic axis.
  const floor = log ? (plot.scales.y?.min ?? 0) / 10 : -Infinity;
  return y.flatMap((one, i): [number, number][] => (Number.isFinite(one + (x[i] ?? NaN))
    ? [[plot.valToPos(x[i] ?? 0, "x", true), plot.valToPos(Math.max(one, floor), "y", true)]]
    : []));
}

function pathOf(points: [number, number][]): Path2D {
  const path = new Path2D();
  for (const [x, y] of points) {
    path.lineTo(x, y);
  }
  return path;
}

function drawRange(plot: uPlot, trace: Drawn, log: boolean): void {
  const { ctx } = plot;
  const outline = pathOf([...pointsOf(plot, trace.x, trace.low, log),
    ...pointsOf(plot, trace.x, trace.high, log).reverse()]);
  ctx.fillStyle = ctx.strokeStyle = trace.color;
  ctx.globalAlpha = trace.dimmed ? 0.04 : 0.16;
  ctx.fill(outline);
  if (trace.runs === 1) {
    ctx.globalAlpha *= 1.5;
    ctx.lineWidth = uPlot.pxRatio;
    ctx.stroke(outline);
  }
}

function drawLine(plot: uPlot, trace: Drawn, log: boolean): void {
  const { ctx } = plot;
  const points = pointsOf(plot, trace.x, trace.y.map((y) => (isDrawable(y, log) ? y : NaN)), log);
  ctx.fillStyle = ctx.strokeStyle = trace.color;
  ctx.globalAlpha = trace.dimmed ? 0.15 : 1;
  ctx.lineWidth = 1.75 * uPlot.pxRatio;
  ctx.setLineDash(trace.dash.map((length) => length * uPlot.pxRatio));
  ctx.stroke(pathOf(points));
  for (const [x, y] of points.length < MARKED_POINTS ? points : []) {
    ctx.beginPath();
    ctx.arc(x, y, (points.length === 1 ? 3 : 2) * uPlot.pxRatio, 0, 2 * Math.PI);
    ctx.fill();
  }
}

function draw(plot: uPlot, { traces, log }: Props): void {
  const { ctx, bbox } = plot;
  const margin = 3 * uPlot.pxRatio;
  // The first and the highlighted ones come last, to lie on top.
  const ordered = traces.toReversed().sort((a, b) => Number(b.dimmed) - Number(a.dimmed));
  ctx.save();
  ctx.beginPath();
  ctx.rect(bbox.left - margin, bbox.top - margin, bbox.width + 2 * margin,
    bbox.height + 2 * margin);
  ctx.clip();
  ctx.lineJoin = "round";
  for (const trace of ordered.filter((one) => one.dash.length === 0 || one.runs > 1 ||
    one.y.some((y, i) => y !== one.low[i]))) {
    drawRange(plot, trace, log);
  }
  for (const trace of ordered) {
    drawLine(plot, trace, log);
  }
  ctx.restore();
}

function axesOf(wholeSteps: boolean): uPlot.Axis[] {
  const { quiet, axis: line, font } = colors();
  const axis = { stroke: quiet, font: `11px ${font}`, grid: { stroke: line, width: 1 },
    ticks: { show: false }, gap: 4 };
  // A logarithmic axis has null for the grid lines without a label.
  const labels = (_: uPlot, ticks: (number | null)[]): string[] =>
    apart(ticks.map((value) => value ?? undefined));
  const width = (_: uPlot, texts: string[] | null): number =>
    12 + 7 * Math.max(3, ...(texts ?? []).map((text) => text.length));
  return [{ ...axis, ...(wholeSteps ? { incrs: WHOLE } : {}), size: 24, space: 64,
    values: (_, ticks) => ticks.map(tick) }, { ...axis, size: width, values: labels }];
}

function selected(plot: uPlot, before: Zoom): Zoom {
  const { left, top, width, height } = plot.select;
  const zoom = { ...before };
  if (width > 2 && width < plot.over.clientWidth - 2) {
    zoom.x = [plot.posToVal(left, "x"), plot.posToVal(left + width, "x")];
  }
  if (height > 2 && height < plot.over.clientHeight - 2) {
    zoom.y = [plot.posToVal(top + height, "y"), plot.posToVal(top, "y")];
  }
  return zoom;
}

interface Props {
  traces: Drawn[];
  label: string;
  height: number;
  log: boolean;
  wholeSteps: boolean;
  zoom: Zoom;
  onZoom: (zoom: Zoom) => void;
  /** With the value of x under the cursor, and whether that is in the right half. */
  onCursor: (at: { x: number; right: boolean } | undefined) => void;
}

function create(element: HTMLElement, latest: { current: Props }): uPlot {
  const { height, log, wholeSteps } = latest.current;
  const range = (_: uPlot, min: number, max: number): uPlot.Range.MinMax =>
    latest.current.zoom.y ?? rangeOf(min, max, log);
  return new uPlot({
    width: element.clientWidth, height, legend: { show: false }, padding: [8, 22, 0, 0],
    cursor: { drag: { x: true, y: true, uni: DRAG_MIN, setScale: false }, y: false,
      points: { show: false } },
    // Its enum has no values at run time.
    // eslint-disable-next-line @typescript-eslint/no-unsafe-enum-assignment
    scales: { x: { time: false }, y: { distr: log ? 3 : 1, range } },
    axes: axesOf(wholeSteps),
    series: [{}, { paths: () => null, points: { show: false } }],
    hooks: {
      draw: [(self) => {
        draw(self, latest.current);
      }],
      setSelect: [(self) => {
        latest.current.onZoom(selected(self, latest.current.zoom));
        self.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
      }],
      setCursor: [(self) => {
        const { left = -1 } = self.cursor;
        latest.current.onCursor(left < 0 ? undefined
          : { x: self.posToVal(left, "x"), right: left > self.over.clientWidth / 2 });
      }],
    },
  }, cornersOf(latest.current), element);
}

export function Plot(props: Props): JSX.Element {
  const { traces, label, height, log, wholeSteps, zoom, onZoom } = props;
  const place = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  const latest = useRef(props);
  latest.current = props;
  useLayoutEffect(() => {
    const element = place.current;
    if (element === null) {
      return undefined;
    }
    plot.current = create(element, latest);
    const resize = new ResizeObserver(() => {
      if (plot.current?.width !== element.clientWidth) {
        plot.current?.setSize({ width: element.clientWidth, height });
      }
    });
    resize.observe(element);
    return () => {
      resize.disconnect();
      plot.current?.destroy();
    };
  }, [height, log, wholeSteps, useDarkMode()]);
  useEffect(() => {
    plot.current?.setData(cornersOf(props));
  }, [traces, JSON.stringify(zoom)]);
  return <div ref={place} role="img" aria-label={label} style={{ height: px(height) }}
    onDblClick={() => {
      onZoom({});
    }} />;
}
