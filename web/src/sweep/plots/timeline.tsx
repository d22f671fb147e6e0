// SPDX-License-Identifier: Apache-2.0
// When trials ran: their attempts on each agent, or one row per trial. Logged runs have no agents.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { address, choose } from "../../address";
import { Failure } from "../../failure";
import { count, span } from "../../format";
import { trialsIn } from "../../plots/figure";
import type { Figure, Layer, Mark } from "../../plots/figure";
import { extent, scaleOver } from "../../plots/scale";
import { Card, Empty, Loading } from "../../ui";
import { endsOf, rangeField, START, trialsField } from "../selection";
import { scaleOf, useComputed } from "./computed";
import type { Computed } from "./computed";
import { INTEGER, layersByRole, roleOf, sampleNote, TALL, TrialPlot } from "./trials";
import type { PlotData, Role } from "./trials";

/** Its time axis counts these units from that time. */
type Bars = Computed & { from_time: number; unit_ms: number };

const ATTEMPTS_MAX = 5000;
const REFRESH_MS = 3000;
/** A killed script leaves its run RUNNING. After this long without a start or an end, such bars
 * stop at the last one, so that they do not crowd out the others. */
const ABANDONED_MS = 24 * 3_600_000;
/** Half the height of a bar, in rows. */
const HALF_BAR = 0.42;
/** Few rows make a low plot instead of thick bars. */
const ROW_PX = 30;
const AXIS_PX = 70;

const FILL_STATES =
  { strong: "finished", light: "pruned", open: "running", bad: "failed" } as const;

function barLayers(data: PlotData, marks: [Role, Mark][]): Layer[] {
  const opacities: [Role, number][] = [["unselected", 0.2], ["cancelled", 0.5], ["pruned", 0.9],
    ["infeasible", 0.9], ["finished", 0.85], ["running", 0.9], ["failed", 0.9], ["best", 1]];
  return layersByRole(data, marks,
    opacities.map(([role, opacity]) => [role, { shape: "bar", opacity }]));
}

function trialFigure(data: PlotData): Figure {
  const { subject, columns } = data;
  const latest = extent([columns.start_time, columns.end_time].map((times) => times.map(Number)));
  const abandoned = subject.logged && Date.now() - (latest?.[1] ?? 0) > ABANDONED_MS;
  const now = abandoned ? latest?.[1] ?? 0 : Date.now();
  const marks = columns.number.flatMap((trial, row): [Role, Mark][] => {
    const state = columns.state[row] ?? "queued";
    const start = columns.start_time[row] ?? NaN;
    const end = Math.max(start, columns.end_time[row] ?? (state === "running" ? now : 0));
    return Number.isNaN(start) || state === "queued" ? [] : [[roleOf(data, trial, state),
      { x: [start, end], y: [trial - HALF_BAR, trial + HALF_BAR], trial,
        detail: span(end - start) }]];
  });
  return { x: scaleOver("time", "time", marks.map(([, { x }]) => x)),
    layers: barLayers(data, marks),
    y: scaleOver(`${subject.noun} number`, "integer", marks.map(([, { y }]) => y)) };
}

/** In the viewer's time of day. The server's rows count downwards. */
function agentFigure(data: PlotData, { panels: [panel], from_time, unit_ms }: Bars): Figure {
  const timeOf = (at: number): number => from_time + at * unit_ms;
  const marks = panel.bars.map(({ x, y, fill, trial }): [Role, Mark] => {
    const [start = 0, end = 0] = x.map(timeOf);
    const mark = { x: [start, end], y: y.map((row) => -row) };
    const state = FILL_STATES[fill];
    const role = roleOf(data, trial ?? NaN, state);
    // An attempt shows its own end, even if a retry was the best.
    return trial === undefined ? [state, mark]
      : [role === "unselected" || (role === "best" && fill !== "bad") ? role : state,
          { ...mark, trial, detail: `this attempt: ${state}, ${span(end - start)}` }];
  });
  const { title, low, high, categories = [] } = scaleOf(panel.y);
  return { layers: barLayers(data, marks),
    x: { title: "time", kind: "time", low: timeOf(panel.x.low), high: timeOf(panel.x.high) },
    y: { title: title || data.subject.noun, kind: "linear", low: -high, high: -low,
      categories: categories.map(({ at, label }) => ({ at: -at, label })) } };
}

interface PlotProps {
  data: PlotData;
  name: string;
  figure: Figure;
  /** The figure has all trials, so a drag can list them. Otherwise it selects by start time. */
  complete: boolean;
  note?: string;
  rows?: number;
}

function TimelinePlot({ data, name, figure, complete, note, ...props }: PlotProps): JSX.Element {
  const { noun } = data.subject;
  const { rows = figure.y.high - figure.y.low } = props;
  if (figure.layers.every(({ marks }) => marks.length === 0)) {
    return <Empty title={`No ${noun} has started`}>The timeline fills as {noun}s run.</Empty>;
  }
  return (
    <TrialPlot name={name} label={`timeline of the ${noun}s`} data={data} figure={figure}
      height={Math.round(Math.min(TALL, AXIS_PX + ROW_PX * rows))}
      note={note} brushes={[{ x: endsOf(data.ranges.get(START), INTEGER) }]}
      snap={(region) => (complete ? region : { x: region.x })} onSelect={({ x }, box) => {
        choose(complete ? trialsField(trialsIn(figure, box)) : rangeField(START, INTEGER, x));
      }} />
  );
}

function ByTrial({ data }: { data: PlotData }): JSX.Element {
  const figure = useMemo(() => trialFigure(data), [data]);
  return <TimelinePlot name="trials" data={data} figure={figure}
    complete={data.columns.rows === data.columns.trials} />;
}

function ByAgent({ data, live }: { data: PlotData; live: boolean }): JSX.Element {
  const { plot, error } = useComputed<Bars>(data, "timeline", { limit: ATTEMPTS_MAX },
    live && data.columns.trials < ATTEMPTS_MAX ? REFRESH_MS : 0);
  const figure = useMemo(() => plot && agentFigure(data, plot), [data, plot]);
  if (plot === undefined || figure === undefined) {
    return error === undefined ? <Loading height={TALL} /> : <Failure error={error} />;
  }
  const [{ bars, y: { items = [] } }] = plot.panels;
  const complete = bars.every(({ trial }) => trial !== undefined);
  const counts = `${count(bars.length, "attempt")} on ${count(items.length, "agent")}`;
  const note = [...complete ? [counts] : [], ...plot.notes].join(". ");
  const lanes = Math.max(items.length, new Set(complete ? bars.map(({ y }) => y[0]) : []).size);
  return <TimelinePlot name="agents" {...{ data, figure, complete, note }} rows={lanes + 1} />;
}

export function Timeline({ data, live }: { data: PlotData; live: boolean }): JSX.Element {
  const { subject, columns } = data;
  const byTrial = subject.logged || address.value.fields.get("rows") === "trials";
  const choice = (label: string, rows: string): JSX.Element => (
    <button aria-pressed={byTrial === (rows !== "")} onClick={() => {
      choose({ rows });
    }}>{label}</button>
  );
  return (
    <Card title="Timeline"
      note={byTrial ? sampleNote(data, columns.rows, columns.trials) : undefined}
      actions={subject.logged ? null
        : <span class="segments">{choice("By agent", "")}{choice("By trial", "trials")}</span>}>
      {byTrial ? <ByTrial data={data} /> : <ByAgent data={data} live={live} />}
    </Card>
  );
}
