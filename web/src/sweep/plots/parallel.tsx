// SPDX-License-Identifier: Apache-2.0
// A parallel coordinates plot that highlights the best 10 %. A drag along an axis selects a range.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { choose } from "../../address";
import { colors } from "../../plots/colors";
import type { Figure, Layer, Mark, Point, Region } from "../../plots/figure";
import { categoryScale, fraction, ticksOf, valueAt } from "../../plots/scale";
import type { Scale } from "../../plots/scale";
import { Card } from "../../ui";
import { bestTenth } from "../columns";
import type { Column } from "../columns";
import { endsOf, keyOf, rangeField, trialsField, VALUE } from "../selection";
import { offAxisLayer, scaleOf, zoomedOutToLog } from "./computed";
import type { Computed, Response } from "./computed";
import { bestLabel, FLOAT, isSelected, scatterOf, TrialPlot, wantsLog } from "./trials";
import type { PlotData } from "./trials";

/** More axes side by side cannot be read. */
const AXES_MAX = 10;
/** More lines only make the picture darker. */
const LINES_MAX = 1000;
const TICKS = 5;
const CATEGORIES_MAX = 12;
/** Half the width of a brush, as a share of the distance between two axes. */
const BRUSH = 0.1;

/** Below the axes: where a trial passes a parameter that it does not have. */
const INACTIVE = -0.07;

interface Dimension extends Omit<Column, "name"> {
  key: string;
  scale: Scale;
}

/** It also names the parameters of the panels after the first. */
export type Axes = Computed & { params: string[] };

/** Of too many parameters the most important ones, in their own order; then the objective. */
function dimensionsOf(data: PlotData, plot: Axes, important: Column[], log: boolean): Dimension[] {
  const shown = new Set(important.slice(0, AXES_MAX));
  const objective = log ? zoomedOutToLog(plot.panels[0]) : plot.panels[0];
  const values = new Float64Array(data.columns.rows).fill(NaN);
  for (const { trial: trials, y } of objective.marks.filter(({ marker }) => marker !== "failed")) {
    trials.forEach((trial, i) => {
      values[data.columns.rowOf.get(trial) ?? -1] = y[i] ?? NaN;
    });
  }
  return [
    ...data.params.filter((param) => shown.has(param)).flatMap((param) => {
      const panel = plot.params.includes(param.name)
        ? plot.panels[plot.params.indexOf(param.name) + 1] : undefined;
      return panel === undefined ? [] : [{ ...param, key: keyOf(param), scale: scaleOf(panel.x) }];
    }),
    { key: VALUE, axis: FLOAT, values, scale: scaleOf(objective.y) },
  ];
}

/** One mark on the objective's axis, where the lines of values beyond it end. */
function offAxisMarks(plot: Axes, dimensions: Dimension[]): Mark[] {
  const { scale } = dimensions.at(-1) as Dimension;
  return plot.panels[0].marks.filter(({ value }) => value !== undefined)
    .map(({ y: [edge = NaN] }) => ({ x: [dimensions.length - 1], y: [fraction(scale, edge)] }));
}

function heightOf({ scale, values }: Dimension, row: number): number {
  const value = values[row] ?? NaN;
  return Number.isNaN(value) ? INACTIVE : fraction(scale, value);
}

const hasForecasts = ({ columns }: PlotData): boolean => columns.state.includes("pruned");

function lineLayers(data: PlotData, dimensions: Dimension[]): Layer[] {
  const { columns } = data;
  const color = colors();
  const best = bestTenth(columns);
  const { values } = dimensions.at(-1) as Dimension;
  const rows = Array.from(values.keys()).filter((row) => !Number.isNaN(values[row]));
  const selected = (row: number): boolean => isSelected(data, columns.number[row]);
  const x = Array.from(dimensions.keys());
  const lines = (fits: (row: number) => boolean, most = LINES_MAX): Mark[] => rows.filter(fits)
    .filter((row, _, all) => scatterOf(row) < most / all.length)
    .map((row) => ({ x, trial: columns.number[row] ?? NaN,
      y: dimensions.map((dimension) => heightOf(dimension, row)) }));
  const others = (finished: boolean): Mark[] => lines((row) => selected(row) && !best.has(row) &&
    !columns.missed(row) && (columns.state[row] === "finished") === finished);
  const opacity = Math.min(0.55, Math.max(0.07, 3 / Math.sqrt(data.selected?.size ?? rows.length)));
  return [
    { shape: "line", label: "not selected", color: color.faint, opacity: 0.1,
      marks: lines((row) => !selected(row), LINES_MAX / 4) },
    { shape: "line", label: columns.missedLabel, color: color.faint, opacity,
      marks: lines((row) => selected(row) && columns.missed(row)) },
    { shape: "line", label: hasForecasts(data) ? "pruned (forecast)" : "not finished",
      color: color.pruned, opacity, marks: others(false) },
    { shape: "line", label: "finished", color: color.finished, opacity, marks: others(true) },
    { shape: "line", label: columns.front === undefined ? "best 10 %" : bestLabel(data),
      color: color.best, size: best.size > 20 ? 1 : 1.5, opacity: best.size > 20 ? 0.45 : 0.85,
      marks: lines((row) => selected(row) && best.has(row)) },
  ];
}

function figureOf(data: PlotData, dimensions: Dimension[], offAxis: Mark[]): Figure {
  const inactive = dimensions.slice(0, -1).flatMap(({ values }, x) =>
    (values.some(Number.isNaN) ? [{ x, y: INACTIVE, text: "unused" }] : []));
  const axes = dimensions.map((_, at) => ({ x: [at, at], y: [0, 1] }));
  const x = categoryScale("", dimensions.map(({ scale }) => scale.title));
  return {
    x: { ...x, low: -0.35, high: x.high + 0.05 },
    y: { title: "", kind: "linear", low: inactive.length > 0 ? 1.5 * INACTIVE : -0.01, high: 1.03,
      categories: [] },
    layers: [...lineLayers(data, dimensions), offAxisLayer(offAxis),
      { shape: "line", color: colors().quiet, marks: axes }],
    texts: dimensions.flatMap(({ scale }, at) => ticksOf(scale, TICKS)
      .filter((_, i, all) => i % Math.ceil(all.length / CATEGORIES_MAX) === 0)
      .map((tick) => ({ x: at, y: fraction(scale, tick.at), text: tick.label }))).concat(inactive),
  };
}

/** `important`: the parameters that vary, the most important first. */
export function Parallel({ data, important, plot, error }:
Response<Axes> & { data: PlotData; important: Column[] }): JSX.Element {
  const { subject, columns, params, ranges } = data;
  const log = wantsLog(data);
  const shown = params.length > AXES_MAX ? important : params;
  const dimensions = useMemo(() => (plot === undefined ? [] : dimensionsOf(data, plot, shown, log)),
    [data, plot, shown, log]);
  const figure = useMemo(() =>
    plot && figureOf(data, dimensions, log ? [] : offAxisMarks(plot, dimensions)), [dimensions]);
  const brushes = dimensions.flatMap(({ key, axis, scale }, at): Region[] => {
    const y = endsOf(ranges.get(key), axis)?.map((end) => fraction(scale, end));
    return y === undefined ? [] : [{ x: [at - BRUSH, at + BRUSH], y: y as Point }];
  });
  const snap = ({ y }: Region, x: number): Region => {
    const at = Math.min(dimensions.length - 1, Math.max(0, Math.round(x)));
    return { x: [at - BRUSH, at + BRUSH], y };
  };
  const onSelect = ({ x: [left] = [0, 0], y }: Region): void => {
    const { key, axis, scale, values } = dimensions[Math.round(left)] as Dimension;
    const ends = y?.map((end) => valueAt(scale, end)) as Point | undefined;
    const [low = NaN, high = NaN] = ends ?? [];
    // A range of values would select pruned trials by what they reached, not by their forecast.
    choose(key === VALUE && ends !== undefined && hasForecasts(data)
      ? trialsField(columns.number.filter((_, row) =>
        (values[row] ?? NaN) >= low && (values[row] ?? NaN) <= high))
      : rangeField(key, axis, ends));
  };
  const note = [
    params.length > AXES_MAX && `the ${AXES_MAX} most important of ${params.length} parameters`,
    columns.trials > LINES_MAX && `a sample of the ${subject.noun}s`,
  ].filter(Boolean).join(", ");
  return (
    <Card title="Parallel coordinates" note={note || "drag along an axis to select"}>
      <TrialPlot name="parallel" label={`parameters of all ${subject.noun}s and ${subject.metric}`}
        {...{ data, figure, error, brushes, snap, onSelect }} />
    </Card>
  );
}
