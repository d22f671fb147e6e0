// SPDX-License-Identifier: Apache-2.0
// The runs that charts can show, and the lines that they form alone or in groups.
import { get } from "../api";
import { nameOf } from "../experiments/columns";
import { own } from "../experiments/keys";
import { byName, cell, exact } from "../format";
import type { RunDetails } from "../types";
import { stateOf } from "../ui";

export interface ChartRun {
  run_id: string;
  name?: string;
  /** "result", "unfinished", or why it has no result. */
  outcome: string;
  /** Of the objective. */
  value?: number | undefined;
  params: Record<string, unknown>;
  /** Shared by the runs that differ only in a seed or fold. */
  configuration: { run_id: string; name?: string; value?: number | undefined;
    median?: boolean | undefined };
  /** Until the user chooses. */
  shown: boolean;
}

export interface ChartRuns {
  runs: ChartRun[];
  metric?: string | undefined;
  goal?: string;
  read?: string;
  truncated?: boolean;
  /** Metrics that only repeat a parameter, and get a chart only in a search. */
  repeated_params?: string[] | undefined;
  /** The names of parameters, the most important first. */
  important?: string[] | undefined;
}

/** One run, or the mean of several. */
export interface Line {
  /** Without a comma, since the URL lists the shown ones. */
  id: string;
  label: string;
  runs: ChartRun[];
  shown: boolean;
}

export const NO_GROUPS = "none";
export const SEEDS = "seeds";
export const PARAM_PREFIX = "params.";

/** Of a run's id; enough to tell a thousand apart. */
const ID_LENGTH = 10;
/** Of a sweep or parent in a comparison. */
const PARENT_RUNS = 20;

export const isRunning = ({ outcome }: ChartRun): boolean => outcome === "unfinished";

function outcomeOf(run: RunDetails): string {
  const state = stateOf(run);
  return state === "finished" ? "result"
    : ["running", "queued", "waiting"].includes(state) ? "unfinished" : state;
}

/** A repeated trial or a parent of folds stands for its runs, and a search for its best. */
export async function runsOf(run: RunDetails & { isParent?: boolean }, name: string,
                             signal: AbortSignal): Promise<ChartRuns> {
  const configuration = { run_id: run.run_id, name, value: run.value, median: run.median };
  const row = (one: RunDetails, label: string): ChartRun => ({ run_id: one.run_id, name: label,
    outcome: outcomeOf(one), params: { ...run.params, ...one.params }, configuration,
    value: own(one.metrics, run.objective ?? run.mean_of ?? ""), shown: true });
  if (run.repeated === true || run.folds !== undefined) {
    const children = await get<RunDetails[]>("runs",
      { parent: run.run_id, limit: 1000, first_run: 1 }, signal);
    const runs = children.filter((child) => child.lifecycle_stage !== "deleted" &&
      (run.repeated !== true || child.kind !== "run"));
    const rows = runs.map((child) => row(child, nameOf(child)));
    const metric = run.objective ?? run.mean_of;
    if (run.repeated === true || Object.keys(run.metrics ?? {}).length === 0) {
      return { runs: rows, metric };
    }
    // The parent's own metrics are not one of its folds.
    const folds = { run_id: rows[0]?.run_id ?? "", name: `folds of ${name}` };
    return { metric,
      runs: [row(run, name), ...rows.map((one) => ({ ...one, configuration: folds }))] };
  }
  if (run.isParent === true) {
    const below = await get<ChartRuns>("chart-runs", { of: run.run_id, limit: PARENT_RUNS }, signal)
      .catch((): ChartRuns => ({ runs: [] }));
    const best = below.runs[0]?.configuration.run_id;
    if (best !== undefined) {
      return { metric: below.metric,
        runs: below.runs.map((one) => ({ ...one, shown: one.configuration.run_id === best })) };
    }
  }
  return { runs: [row(run, name)], metric: run.objective };
}

export function hasSeeds(runs: ChartRun[]): boolean {
  return new Set(runs.map(({ configuration }) => configuration.run_id)).size < runs.length;
}

/** Top-level runs without parameters look alike only because nothing is known about them. */
export function startsGrouped(runs: ChartRun[]): boolean {
  const ids = new Set(runs.map(({ run_id }) => run_id));
  return hasSeeds(runs) && runs.some(({ params, configuration }) =>
    Object.keys(params).length > 0 || !ids.has(configuration.run_id));
}

export function varyingParams(runs: ChartRun[], first: string[] = []): string[] {
  const names = [...new Set(runs.flatMap(({ params }) => Object.keys(params)))].sort(byName);
  return [...new Set([...first, ...names])].filter((name) =>
    new Set(runs.map(({ params }) => exact(own(params, name)))).size > 1);
}

/** As in a table of results: runs without a result count only if there is no other. */
function counted(runs: ChartRun[]): ChartRun[] {
  const choices = [runs.filter(({ outcome }) => outcome === "result"), runs.filter(isRunning)];
  return choices.find((some) => some.length > 0) ?? runs;
}

function identify(run: ChartRun, grouping: string): Pick<Line, "id" | "label"> {
  if (!grouping.startsWith(PARAM_PREFIX)) {
    const named = grouping === SEEDS ? run.configuration : run;
    return { id: named.run_id.slice(0, ID_LENGTH), label: nameOf(named) };
  }
  const name = grouping.slice(PARAM_PREFIX.length);
  const value = own(run.params, name);
  return value === undefined ? { id: "none", label: `no ${name}` }
    : { id: "=" + encodeURIComponent(exact(value)), label: `${name} = ${cell(value)}` };
}

export function linesOf(runs: ChartRun[], grouping: string, shownGroups: number): Line[] {
  const lines = new Map<string, Line>();
  for (const run of runs) {
    const { id, label } = identify(run, grouping);
    const line = lines.get(id) ?? { id, label, runs: [],
      shown: grouping.startsWith(PARAM_PREFIX) ? lines.size < shownGroups : run.shown };
    line.runs.push(run);
    lines.set(id, line);
  }
  return [...lines.values()].map((line) => ({ ...line, runs: counted(line.runs) }));
}
