// SPDX-License-Identifier: Apache-2.0
// The baseline's line. It is loaded separately, because a filter or a group may hide its runs.
import { field } from "../address";
import { get } from "../api";
import { nameOf } from "../experiments/columns";
import { useLoad } from "../load";
import type { RunDetails } from "../types";
import { counted, lineId, runsOf } from "./runs";
import type { ChartRuns, Line } from "./runs";

interface Baseline extends ChartRuns {
  id: string;
  label: string;
}

async function loadBaseline(id: string, signal: AbortSignal): Promise<Baseline> {
  const run = { ...await get<RunDetails>(`runs/${encodeURIComponent(id)}`, {}, signal),
    run_id: id };
  const isParent = Object.keys(run.metrics ?? {}).length === 0;
  const { runs, metric } = await runsOf({ ...run, isParent }, nameOf(run), signal);
  return { id, metric, label: nameOf(run), runs: runs.filter(({ configuration }) =>
    configuration.run_id === runs[0]?.configuration.run_id) };
}

export function useBaseline(): Baseline | undefined {
  const id = field("baseline");
  const { data } = useLoad(id === "" ? undefined : (signal) => loadBaseline(id, signal), [id]);
  return data?.id === id ? data : undefined;
}

/** Puts it first. It replaces the line with the same runs, if there is one. */
export function withBaseline(lines: Line[], baseline: Baseline | undefined, source: ChartRuns):
Line[] {
  if (baseline === undefined || baseline.runs.length === 0) {
    return lines;
  }
  const runs = counted(baseline.runs.map((run) =>
    source.runs.find(({ run_id }) => run_id === run.run_id) ??
      (baseline.metric === source.metric ? run : { ...run, value: undefined })));
  const same = lines.find((line) => line.runs.length === runs.length &&
    line.runs.every((run) => runs.includes(run)));
  const id = lines.some((line) => line.id === lineId(baseline.id)) ? "baseline"
    : lineId(baseline.id);
  return [{ id, label: baseline.label, runs, shown: true, ...same, isBaseline: true },
    ...lines.filter((line) => line !== same)];
}
