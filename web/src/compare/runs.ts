// SPDX-License-Identifier: Apache-2.0
// Loads the runs of a comparison. One that cannot be loaded does not hide the others.
import { get } from "../api";
import { nameOf } from "../experiments/columns";
import type { RunDetails } from "../types";
import type { Objectives } from "./baseline";

/** More columns cannot be read, nor their curves distinguished. */
export const COMPARED_MAX = 50;

export interface ComparedRun extends RunDetails {
  /** As the URL refers to it. */
  reference: string;
  /** Its name, made unique within the comparison. */
  label: string;
  parent: (Objectives & { id: string; name: string }) | undefined;
  /** It is a sweep, or has children. */
  isParent: boolean;
  /** By part, then by name; see docs/reference/http.md. */
  setup: Partial<Record<string, Record<string, string>>>;
  experiment_id?: string;
}

interface Failure {
  reference: string;
  message: string;
}

export interface Comparison {
  runs: ComparedRun[];
  failures: Failure[];
}

/** A sweep has `id` instead of `run_id`. */
type Shown = Omit<RunDetails, "run_id"> & { run_id?: string; id?: string; children?: number };

async function loadRun(path: string, reference: string, signal: AbortSignal): Promise<ComparedRun> {
  const shown = await get<Shown>(path, {}, signal);
  const run = { ...shown, run_id: shown.run_id ?? shown.id ?? reference };
  const setup = await get<ComparedRun["setup"]>(`runs/${run.run_id}/setup`, {}, signal)
    .catch(() => ({}));
  return { ...run, reference, setup, label: nameOf(run), parent: undefined,
    isParent: shown.run_id === undefined ||
      (shown.children !== undefined && shown.repeated !== true) };
}

const parentOf = (run: RunDetails): string | undefined => run.parent_id ?? run.sweep_id;

async function addParents(runs: ComparedRun[], signal: AbortSignal): Promise<void> {
  const ids = [...new Set(runs.map(parentOf))].filter((id) => id !== undefined);
  await Promise.all(ids.map(async (id) => {
    // The comparison is still of use if a parent is gone.
    const found = await get<Shown & Objectives>(`runs/${id}`, {}, signal).catch(() => undefined);
    for (const run of runs.filter((one) => parentOf(one) === id)) {
      run.parent = { ...found, id, name: nameOf({ run_id: id, name: found?.name }) };
    }
  }));
}

/** Studies name their trials alike, so equal names get their parent's name, or else their id. */
function disambiguate(runs: ComparedRun[]): void {
  const ambiguous = (): ComparedRun[] =>
    runs.filter((run) => runs.some((other) => other !== run && other.label === run.label));
  for (const run of ambiguous()) {
    run.label = run.parent === undefined ? run.label : `${run.parent.name} / ${run.label}`;
  }
  for (const run of ambiguous()) {
    run.label += ` (${run.run_id.slice(0, 8)})`;
  }
}

/** `references` are run ids, or the numbers of trials if there is a `sweep`. The run with the id
 * `baseline` is added if they do not include it. */
export async function loadComparison(sweep: string | undefined, references: string[],
                                     baseline: string, signal: AbortSignal): Promise<Comparison> {
  const load = (base: string, reference: string): Promise<ComparedRun | Failure> =>
    loadRun(base + encodeURIComponent(reference), reference, signal)
      .catch((error: unknown) => ({ reference, message: (error as Error).message }));
  const base = sweep === undefined ? "runs/" : `sweeps/${encodeURIComponent(sweep)}/trials/`;
  const results = await Promise.all(references.map((reference) => load(base, reference)));
  if (baseline !== "" &&
      !results.some((one) => ("run_id" in one ? one.run_id : one.reference) === baseline)) {
    results.unshift(await load("runs/", baseline));
  }
  const runs = results.filter((result) => "run_id" in result);
  await addParents(runs, signal);
  disambiguate(runs);
  return { runs, failures: results.filter((result) => "message" in result) };
}
