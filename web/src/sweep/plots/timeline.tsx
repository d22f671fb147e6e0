// SPDX-License-Identifier: Apache-2.0
// When trials ran: their attempts on each agent, or one row per trial. Logged runs have no agents.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { address, choose } from "../../address";
import { useAnswer } from "../../answer";
import { Failure } from "../../failure";
import { count, span } from "../../format";
import { colors } from "../../plots/colors";
import { trialsIn } from "../../plots/figure";
import type { Figure, Layer, Mark } from "../../plots/figure";
import { extent, scaleOver } from "../../plots/scale";
import type { Scale, Tick } from "../../plots/scale";
import type { TrialState } from "../../types";
import { Card, Empty, Loading } from "../../ui";
import { endsOf, rangeField, START, trialsField } from "../selection";
import { INTEGER, isSelected, layersByRole, roleOf, sampleNote, TALL, TrialPlot } from "./trials";
import type { PlotData, Role } from "./trials";

interface Attempt {
  trial: number;
  attempt: number;
  agent: string;
  start_time: number;
  end_time: number;
  /** "" while it runs. */
  end: string;
}

interface Response {
  from_time: number;
  to_time: number;
  /** For equal intervals: the mean number of running attempts, and how many failed. */
  agents: { agent: string; attempts: number; busy: number[]; failed: number[] }[];
  /** Absent if there are more than ATTEMPTS_MAX. */
  attempts?: Attempt[];
}

const ATTEMPTS_MAX = 5000;
const REFRESH_MS = 3000;
/** A killed script leaves its run RUNNING. After this long without a start or an end, such bars
 * stop at the last one, so that they do not crowd out the others. */
const ABANDONED_MS = 24 * 3_600_000;
/** Half the height of a bar, and the space between two agents, in rows. */
const HALF_BAR = 0.42;
const AGENT_GAP = 0.6;
/** Few rows make a low plot instead of thick bars. */
const ROW_PX = 30;
const AXIS_PX = 70;

/** The other ends are failures: failed, lost, timeout and oom. */
const END_STATES = new Map<string, TrialState>([["", "running"], ["exited", "finished"],
  ["pruned", "pruned"], ["cancelled", "cancelled"], ["preempted", "cancelled"]]);

function barLayers(data: PlotData, marks: [Role, Mark][]): Layer[] {
  const opacities: [Role, number][] = [["unselected", 0.2], ["cancelled", 0.5], ["pruned", 0.9],
    ["infeasible", 0.9], ["finished", 0.85], ["running", 0.9], ["failed", 0.9], ["best", 1]];
  return layersByRole(data, marks,
    opacities.map(([role, opacity]) => [role, { shape: "bar", opacity }]));
}

function timeScale(marks: [Role, Mark][]): Scale {
  return scaleOver("time", "time", marks.map(([, { x }]) => x));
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
  return { x: timeScale(marks), layers: barLayers(data, marks),
    y: scaleOver(`${subject.noun} number`, "integer", marks.map(([, { y }]) => y)) };
}

/** Rows count downwards from 0. */
function agentScale(categories: Tick[], rows: number): Scale {
  return { title: "agent", kind: "linear", low: AGENT_GAP / 2 + 0.5 - rows,
    high: 0.5 + AGENT_GAP / 2, categories };
}

/** Each agent gets as many rows as it ran attempts concurrently. */
function attemptFigure(data: PlotData, attempts: Attempt[]): Figure {
  const sorted = attempts.toSorted((a, b) => a.start_time - b.start_time);
  const marks: [Role, Mark][] = [];
  const categories: Tick[] = [];
  let rows = 0;
  for (const agent of [...new Set(attempts.map((one) => one.agent))].sort()) {
    const busyUntil: number[] = [];
    for (const { trial, attempt, start_time: start, end_time: stop, end } of
      sorted.filter((one) => one.agent === agent)) {
      const free = busyUntil.findIndex((until) => until <= start);
      const slot = free < 0 ? busyUntil.length : free;
      const state = END_STATES.get(end) ?? "failed";
      busyUntil[slot] = stop;
      const failed = state === "failed" && isSelected(data, trial); // even if a retry was the best
      marks.push([failed ? state : roleOf(data, trial, state),
        { x: [start, stop], y: [-HALF_BAR, HALF_BAR].map((y) => y - rows - slot), trial,
          detail: `attempt ${attempt} on ${agent}: ${end || "running"}, ${span(stop - start)}` }]);
    }
    categories.push({ at: -rows - (busyUntil.length - 1) / 2, label: agent });
    rows += busyUntil.length + AGENT_GAP;
  }
  return { x: timeScale(marks), y: agentScale(categories, rows), layers: barLayers(data, marks) };
}

/** For too many attempts: one row per agent, filled according to its own peak. */
function utilizationFigure({ from_time: from, to_time: to, agents }: Response): Figure {
  const color = colors();
  const busy: Mark[] = [];
  const failed: Mark[] = [];
  agents.forEach((agent, row) => {
    const peak = Math.max(1, ...agent.busy);
    const at = (bucket: number): number => from + (to - from) * bucket / agent.busy.length;
    const floor = -row - HALF_BAR;
    const heights = agent.busy.map((mean) => floor + 2 * HALF_BAR * mean / peak);
    busy.push({ x: [from, ...heights.flatMap((_, i) => [at(i), at(i + 1)]), to],
      y: [floor, ...heights.flatMap((height) => [height, height]), floor] });
    failed.push(...agent.failed.flatMap((failures, i) =>
      (failures > 0 ? [{ x: [at(i + 0.5)], y: [floor] }] : [])));
  });
  return { x: scaleOver("time", "time", [[from, to]]),
    y: agentScale(agents.map(({ agent }, row) => ({ at: -row, label: agent })),
      agents.length + AGENT_GAP),
    layers: [
      { shape: "area", label: "running attempts", color: color.finished, marks: busy },
      { shape: "cross", label: "failures", color: color.failed, size: 5, marks: failed },
    ] };
}

interface PlotProps {
  data: PlotData;
  name: string;
  figure: Figure;
  /** The figure has all trials, so a drag can list them. Otherwise it selects by start time. */
  complete: boolean;
  note?: string;
}

function TimelinePlot({ data, name, figure, complete, note }: PlotProps): JSX.Element {
  const { noun } = data.subject;
  if (figure.layers.every(({ marks }) => marks.length === 0)) {
    return <Empty title={`No ${noun} has started`}>The timeline fills as {noun}s run.</Empty>;
  }
  return (
    <TrialPlot name={name} label={`timeline of the ${noun}s`} data={data} figure={figure}
      height={Math.round(Math.min(TALL, AXIS_PX + ROW_PX * (figure.y.high - figure.y.low)))}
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
  const { subject, columns, step } = data;
  const { data: response, error } = useAnswer<Response>(`sweeps/${subject.id}/timeline`,
    { limit: ATTEMPTS_MAX }, live && columns.trials < ATTEMPTS_MAX ? REFRESH_MS : 0, step);
  const figure = useMemo(() => response && (response.attempts === undefined
    ? utilizationFigure(response) : attemptFigure(data, response.attempts)), [data, response]);
  if (response === undefined || figure === undefined) {
    return error === undefined ? <Loading height={TALL} /> : <Failure error={error} />;
  }
  const attempts = response.agents.reduce((sum, agent) => sum + agent.attempts, 0);
  const complete = response.attempts !== undefined;
  const note = `${count(attempts, "attempt")} on ${count(response.agents.length, "agent")}` +
    (complete ? "" : ", too many to draw each; “By trial” shows the selection");
  return <TimelinePlot name="agents" {...{ data, figure, complete, note }} />;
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
