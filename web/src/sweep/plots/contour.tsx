// SPDX-License-Identifier: Apache-2.0
// Two parameters against the objective: contours of the estimated mean, with the trials on top in
// the colours of their own values. Brighter is better.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { choose } from "../../address";
import { tick } from "../../format";
import { colors, ramp } from "../../plots/colors";
import { regionAbove } from "../../plots/contour";
import type { Figure, Layer, Mark } from "../../plots/figure";
import { extent, roundStep } from "../../plots/scale";
import type { Scale } from "../../plots/scale";
import type { Column } from "../columns";
import { endsOf, keyOf } from "../selection";
import { cellPositions, paramField, useEffects } from "./effects";
import type { Effects } from "./effects";
import { bestLabel, dotSize, paramScale, positionOf, roleOf, TALL, TrialPlot } from "./trials";
import type { PlotData, Role } from "./trials";

const BANDS_MAX = 14;

interface Band {
  low: number;
  high: number;
  color: string;
  /** Sets a dot of this colour off from the band. */
  outline: string;
}

/** The values of stopped trials are intermediate, and not comparable. */
function finalValues({ columns }: PlotData): Float64Array {
  return columns.value.filter((_, row) => columns.state[row] === "finished");
}

/** Ascending. They cover the estimate and the best value, so that outliers take no colours. */
function bandsOf(data: PlotData, effects: Effects | undefined): Band[] {
  const { subject } = data;
  const [least, most] = extent([finalValues(data)]) ?? extent([effects?.mean ?? []]) ?? [0, 1];
  const best = subject.goal === "min" ? least : most;
  const [low, high] = extent([effects?.mean ?? [least, most], [best]]) ?? [0, 1];
  const step = roundStep((high - low || Math.abs(high) || 1) / BANDS_MAX);
  const first = Math.floor(low / step);
  const length = Math.max(2, Math.ceil(high / step) - first);
  const descending = subject.ranked && subject.goal === "min";
  const level = (i: number): number => Number(((first + i) * step).toPrecision(15));
  return Array.from({ length }, (_, i) => {
    const brightness = (descending ? length - 1 - i : i) / (length - 1);
    return { low: level(i), high: level(i + 1), color: ramp(brightness),
      outline: brightness < 0.55 ? "#ffffffd0" : "#000000a0" };
  });
}

/** Positions of the grid and the cell at each. A choice is flat over its whole width, and the outer
 * cells of a number reach to the frame. */
function knotsOf(param: Column, scale: Scale, values: unknown[] | undefined): [number, number][] {
  const cells = cellPositions(param, values).map((at, i): [number, number] => [at, i])
    .filter(([at]) => !Number.isNaN(at)).sort(([a], [b]) => a - b);
  if (param.axis.kind !== "choice") {
    return [[scale.low, cells[0]?.[1] ?? 0], ...cells, [scale.high, cells.at(-1)?.[1] ?? 0]];
  }
  // The knots without a cell leave choices blank that have no estimate.
  return cells.flatMap(([at, i]): [number, number][] =>
    [[at - 0.5, NaN], [at - 0.5, i], [at + 0.5, i], [at + 0.5, NaN]]);
}

function surfaceOf(effects: Effects, knots: [number, number][][], bands: Band[]): Layer[] {
  const [columns = [], rows = []] = knots;
  const stride = effects.axes[1]?.values.length ?? 0;
  const grid = { x: columns.map(([at]) => at), y: rows.map(([at]) => at),
    value: (column: number, row: number): number =>
      effects.mean[(columns[column]?.[1] ?? NaN) * stride + (rows[row]?.[1] ?? NaN)] ?? NaN };
  return bands.map(({ low, color }) => ({ shape: "area", color, marks: regionAbove(grid, low) }));
}

function trialLayers(data: PlotData, [across, up]: [Column, Column], bands: Band[]): Layer[] {
  const { subject, columns } = data;
  const color = colors();
  const trials = columns.number.map((trial, row) => ({ value: columns.value[row] ?? NaN,
    role: roleOf(data, trial, columns.state[row] ?? "queued"),
    mark: { x: [positionOf(across, row, trial)], y: [positionOf(up, row, trial, 1)], trial } }));
  const marks = (fits: (role: Role, value: number) => boolean): Mark[] =>
    trials.filter(({ role, value }) => fits(role, value)).map(({ mark }) => mark);
  const size = dotSize(trials.length) + 0.5;
  const bandOf = (value: number): Band | undefined =>
    (Number.isNaN(value) ? undefined : bands.findLast(({ low }) => value >= low) ?? bands[0]);
  const dots = bands.map((band): Layer => ({ shape: "dot", size, color: band.color,
    outline: band.outline, label: "finished, colored by value",
    marks: marks((role, value) => role === "finished" && bandOf(value) === band) }));
  const plain = (role: Role, label: string, fill: string): Layer => ({ shape: "dot", label,
    size: size - 2, color: fill, outline: "#00000060", marks: marks((own) => own === role) });
  return [
    { shape: "dot", size: 2.5, color: color.quiet, opacity: 0.5, label: "not selected",
      marks: marks((role) => role === "unselected") },
    plain("pruned", "pruned", color.frame), plain("running", "running", color.running),
    plain("infeasible", "misses a constraint", color.quiet),
    { shape: "cross", size, color: color.failed, label: "failed",
      marks: marks((role) => role === "failed") },
    ...subject.goal === "min" ? dots.reverse() : dots,
    { shape: "dot", size: 11, color: color.best, outline: color.back, label: bestLabel(data),
      marks: marks((role) => role === "best") },
  ];
}

function figureOf(data: PlotData, params: [Column, Column], effects: Effects | undefined): Figure {
  const [x, y] = [paramScale(params[0]), paramScale(params[1])];
  const bands = bandsOf(data, effects);
  const levels = [...bands.map(({ low }) => low), bands.at(-1)?.high ?? 0];
  const [least, most] = extent([finalValues(data)]) ?? [0, 0];
  const labels = levels.map((level, i) => (i === 0 && least < level ? "≤ "
    : i === bands.length && most > level ? "≥ " : "") + tick(level));
  const surface = effects === undefined ? [] : surfaceOf(effects, [
    knotsOf(params[0], x, effects.axes[0]?.values), knotsOf(params[1], y, effects.axes[1]?.values),
  ], bands);
  return { x, y, layers: [...surface, ...trialLayers(data, params, bands)],
    colorBar: { title: data.subject.metric, colors: bands.map(({ color }) => color), labels } };
}

export function Contour({ data, across, up }: { data: PlotData; across: Column; up: Column }):
JSX.Element {
  const { subject, ranges } = data;
  const { effects, busy, reason } = useEffects(data, across, up);
  const figure = useMemo(() => figureOf(data, [across, up], effects), [data, across, up, effects]);
  const brush = { x: endsOf(ranges.get(keyOf(across)), across.axis),
    y: endsOf(ranges.get(keyOf(up)), up.axis) };
  return (
    <div aria-busy={busy}>
      <TrialPlot name={`contour.${across.name}.${up.name}`} data={data} figure={figure}
        label={`${subject.metric} by ${across.name} and ${up.name}`} height={TALL}
        note={reason && `no contours: ${reason}`} brushes={[brush]} onSelect={({ x, y }) => {
          choose({ ...paramField(across, x), ...paramField(up, y) });
        }} />
    </div>
  );
}
