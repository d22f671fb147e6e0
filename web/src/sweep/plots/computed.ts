// SPDX-License-Identifier: Apache-2.0
// The plots as the server computes them for `winnow plot` too, and their translation into layers.
import { colors } from "../../plots/colors";
import type { Figure, Layer, Mark } from "../../plots/figure";
import { categoryScale, fraction, scaleOver, valueAt } from "../../plots/scale";
import type { Scale } from "../../plots/scale";
import type { TrialState } from "../../types";
import { PLOT_ROWS } from "../columns";
import { useQuery } from "../subject";
import { dotLayers, roleOf } from "./trials";
import type { PlotData, Role } from "./trials";

interface Axis extends Omit<Scale, "categories"> {
  items?: string[];
}

/** Marks of one kind. Those beyond the y axis are at its edge, and have their `value`. */
interface Marks {
  marker: string;
  label?: string;
  trial: number[];
  x: number[];
  y: number[];
  value?: number[];
}

export interface Panel {
  title?: string;
  x: Axis;
  y: Axis;
  marks: Marks[];
  lines: { label?: string; series?: number; trial?: number; x: number[]; y: (number | null)[];
           spread?: { bars: boolean; x: number[]; low: number[]; high: number[] } }[];
  bars: (Mark & { fill: "strong" | "light" | "open" | "bad" })[];
  /** A polygon has the colour of its band; -1 is blank. */
  surface?: { title: string; bounds: number[]; colors: string[];
              polygons: (Mark & { band: number })[] };
}

export interface Computed {
  panels: [Panel, ...Panel[]];
  notes: string[];
}

export interface Response<T = unknown> {
  plot: (Computed & T) | undefined;
  error: Error | undefined;
}

/** Requests it again when enough trials have changed, and nothing if `kind` is "". */
export function useComputed<T>({ subject, step }: Pick<PlotData, "subject" | "step">, kind: string,
                               fields: Record<string, string | number> = {}, every = 0):
Response<T> {
  const { data: plot, error } = useQuery<Computed & T>(subject, kind === "" ? undefined : "plot",
    { kind, limit: PLOT_ROWS, ...fields }, step, every);
  return { plot, error };
}

export function scaleOf({ items, ...axis }: Axis): Scale {
  return items === undefined ? axis : categoryScale(axis.title, items);
}

export function markOf({ x, y, trial }: Panel["lines"][0]): Mark {
  return { x, y: y.map((value) => value ?? NaN), ...(trial === undefined ? {} : { trial }) };
}

const OFF_AXIS = new Set(["above", "below", "left", "right"]);
/** For a trial that is not in the page's sample. */
const MARKER_STATES = new Map<string, TrialState>([["stopped", "pruned"], ["failed", "failed"]]);

export function offAxisLayer(marks: Mark[]): Layer {
  return { shape: "diamond", label: "beyond the axis", color: colors().pruned, size: 8, marks };
}

/** The panel's trials as dots, in the colours of their states and of the selection. */
export function trialLayers(data: PlotData, { marks }: Panel): Layer[] {
  const inside: [Role, Mark][] = [];
  const outside: Mark[] = [];
  for (const { marker, trial: trials, x, y } of marks) {
    trials.forEach((trial, i) => {
      const mark = { x: [x[i] ?? NaN], y: [y[i] ?? NaN], trial };
      if (OFF_AXIS.has(marker)) {
        outside.push(mark);
      } else {
        inside.push([roleOf(data, trial, MARKER_STATES.get(marker) ?? "finished"), mark]);
      }
    });
  }
  // The server's label says whether pruned trials are at their forecast.
  const stopped = marks.find(({ marker }) => marker === "stopped")?.label ?? "";
  const pruned = stopped.split(" or ").find((label) => label.startsWith("pruned")) ?? "pruned";
  return [offAxisLayer(outside), ...dotLayers(data, inside).map((layer) =>
    (layer.label === "pruned" ? { ...layer, label: pruned } : layer))];
}

function valuesOf({ marks, lines }: Panel): number[][] {
  return [...marks.filter(({ marker }) => marker !== "failed").map(({ y, value }) => value ?? y),
    ...lines.map((line) => markOf(line).y)];
}

/** A zoom that shows all positive values, on a logarithmic axis. */
export function zoomedOutToLog(panel: Panel): Panel {
  const before = scaleOf(panel.y);
  const y = scaleOver(before.title, "log", valuesOf(panel));
  return { ...panel, y, marks: panel.marks.map((marks) => (marks.value !== undefined
    ? { ...marks, marker: "finished", y: marks.value }
    : marks.marker !== "failed" ? marks
    : { ...marks, y: marks.y.map((edge) => valueAt(y, fraction(before, edge) < 0.5 ? 0.01 : 0.99)) }
  )) };
}

/** The trials of the first panel, with `between` below the best one. */
export function scatterFigure(data: PlotData, { panels: [computed] }: Computed, log: boolean,
                              between: (panel: Panel) => Layer[] = () => []): Figure {
  const panel = log ? zoomedOutToLog(computed) : computed;
  return { x: scaleOf(panel.x), y: scaleOf(panel.y),
    layers: trialLayers(data, panel).toSpliced(-1, 0, ...between(panel)) };
}
