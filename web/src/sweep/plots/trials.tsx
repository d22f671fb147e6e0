// SPDX-License-Identifier: Apache-2.0
// What the plots of the sweep page share: their data, the look of a trial, and its tooltip.
import type { JSX } from "preact";
import { address, choose } from "../../address";
import { Failure } from "../../failure";
import { cell, count, digits } from "../../format";
import { colors } from "../../plots/colors";
import type { Figure, Hit, Layer, Mark, Point } from "../../plots/figure";
import { Plot, PLOT_HEIGHT } from "../../plots/plot";
import type { PlotProps } from "../../plots/plot";
import { extent } from "../../plots/scale";
import type { TrialState } from "../../types";
import { Loading, StateBadge, stateOf } from "../../ui";
import type { Axis, Column, Columns } from "../columns";
import { keyOf, rangeField } from "../selection";
import type { Ranges } from "../selection";
import { openTrial, trialName } from "../subject";
import type { Subject } from "../subject";

/** It is the same object until one of its parts changes, so that polling draws nothing. */
export interface PlotData {
  /** Its counts and its state may be out of date. */
  subject: Subject;
  columns: Columns;
  /** Those that vary. */
  params: Column[];
  ranges: Ranges;
  /** Trial numbers; undefined if there is no selection. */
  selected: Set<number> | undefined;
  /** The number of the best trial, or those of the Pareto front. */
  best: Set<number>;
  /** Changes when there are enough new trials to repeat requests. */
  step: number;
}

/** The height of the plots outside the overview. */
export const TALL = 320;

export const FLOAT: Axis = { kind: "float" };
export const INTEGER: Axis = { kind: "int" };

export function isSelected({ selected }: PlotData, trial: number | undefined): boolean {
  return selected === undefined || selected.has(trial ?? NaN);
}

/** A number from 0 to 1 that is fixed for a trial, and spreads consecutive trials evenly. */
export function scatterOf(trial: number): number {
  return (trial * 0.618_033_988_75) % 1;
}

/** The server spreads the dots of a choice or of few integers this far to both sides. */
const JITTER = 0.35;

/** A drag that touches the dots of a choice selects that choice. */
export function paramField(param: Column, ends: Point | undefined): Record<string, string> {
  const reach = param.axis.kind === "choice" ? JITTER : 0;
  return rangeField(keyOf(param), param.axis, ends && [ends[0] - reach, ends[1] + reach]);
}

/** Whether the objective can have a logarithmic axis without losing trials. */
export function allowsLog(columns: Columns): boolean {
  return (extent([columns.value])?.[0] ?? 0) > 0;
}

export function wantsLog({ columns }: PlotData): boolean {
  return address.value.fields.has("logscale") && allowsLog(columns);
}

/** Switches a field of the URL on and off. */
export function Toggle({ field, label }: { field: string; label: string }): JSX.Element {
  const checked = address.value.fields.has(field);
  return (
    <label><input type="checkbox" checked={checked} onChange={() => {
      choose({ [field]: checked ? "" : "1" });
    }} /> {label}</label>
  );
}

/** How a trial is drawn. */
export type Role = "unselected" | "infeasible" | "best" | TrialState;

/** `state` is for a trial that is not among the columns. */
export function roleOf(data: PlotData, trial: number, state: TrialState): Role {
  const row = data.columns.rowOf.get(trial);
  return !isSelected(data, trial) ? "unselected" : data.best.has(trial) ? "best"
    : row !== undefined && data.columns.missed(row) ? "infeasible"
    : data.columns.state[row ?? -1] ?? state;
}

export function bestLabel({ subject }: PlotData): string {
  return subject.objectives === undefined ? "best" : "Pareto front";
}

/** One layer for each role, in the order of `styles`. Marks of other roles are left out. */
export function layersByRole(data: PlotData, marks: [Role, Mark][],
                             styles: [Role, Omit<Layer, "marks" | "color">][]): Layer[] {
  const color = colors();
  const fills = { ...color, unselected: color.faint, infeasible: color.quiet,
    cancelled: color.pruned, queued: color.faint };
  const { fidelity } = data.subject;
  const infeasible = fidelity === undefined ? "misses a constraint"
    : `${fidelity.parameter} < ${fidelity.full}`;
  const labels: Partial<Record<Role, string>> =
    { unselected: "not selected", infeasible, best: bestLabel(data),
      running: stateOf({ ...data.subject, state: "running" }) };
  return styles.map(([role, style]) => ({ color: fills[role], label: labels[role] ?? role, ...style,
    marks: marks.filter(([own]) => own === role).map(([, mark]) => mark) }));
}

/** Beyond this, dots are smaller. */
const CROWDED = 400;

export function dotSize(dots: number): number {
  return dots > CROWDED ? 4 : 6.5;
}

export function dotLayers(data: PlotData, marks: [Role, Mark][]): Layer[] {
  const size = dotSize(marks.length);
  return layersByRole(data, marks, [
    ["unselected", { shape: "dot", size: size - 1, opacity: 0.35 }],
    ["cancelled", { shape: "cross", size }],
    ["infeasible", { shape: "cross", size }],
    ["pruned", { shape: "dot", size: size - 1, opacity: 0.85 }],
    ["failed", { shape: "cross", size, opacity: 0.8 }],
    ["running", { shape: "dot", size }],
    ["finished", { shape: "dot", size, opacity: 0.75 }],
    ["best", { shape: "dot", size: 10, outline: colors().back }],
  ]);
}

/** For the title of a plot that shows only some trials. */
export function sampleNote({ subject }: PlotData, shown: number, total: number):
string | undefined {
  return shown >= total ? undefined
    : `sample of ${shown.toLocaleString("en-US")} of ${count(total, subject.noun)}`;
}

const TOOLTIP_PARAMS = 8;
const CAPTION_PX = 20;

function Description({ data, trial, detail }: { data: PlotData; trial: number; detail: string }):
JSX.Element {
  const { subject, columns, params } = data;
  const row = columns.rowOf.get(trial) ?? -1;
  const state = columns.state[row];
  const values = [{ name: subject.metric, axis: FLOAT, values: columns.value }, ...params]
    .filter((column) => !Number.isNaN(column.values[row] ?? NaN)).slice(0, TOOLTIP_PARAMS + 1);
  return (
    <>
      <div><strong>{trialName(subject, trial, columns.name[row])}</strong>{" "}
        {state === undefined ? null : <StateBadge state={stateOf({ ...subject, state })} />}</div>
      {detail === "" ? null : <div>{detail}</div>}
      <dl>{values.map(({ name, axis, values: { [row]: value = NaN } }, i) => (
        <div key={i}><dt>{name}</dt>
          <dd>{axis.items === undefined ? digits(value) : cell(axis.items[value])}</dd></div>
      ))}</dl>
    </>
  );
}

interface Props extends Omit<PlotProps, "onOpen" | "describe" | "figure"> {
  data: PlotData;
  /** undefined until it has arrived. */
  figure: Figure | undefined;
  error?: Error | undefined;
  /** A line of the tooltip; the default is the mark's own. */
  detail?: (hit: Hit) => string;
}

export function TrialPlot({ data, detail, figure, error, ...plot }: Props): JSX.Element {
  if (figure === undefined) {
    return error === undefined ? <Loading height={(plot.height ?? PLOT_HEIGHT) + CAPTION_PX} />
      : <Failure error={error} />;
  }
  return (
    <Plot {...plot} figure={figure} onOpen={(trial) => void openTrial(data.subject, trial)}
      describe={(hit) => <Description data={data} trial={hit.mark.trial ?? NaN}
        detail={detail?.(hit) ?? hit.mark.detail ?? ""} />} />
  );
}
