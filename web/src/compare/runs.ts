// SPDX-License-Identifier: Apache-2.0
// Loads the runs of a comparison. One that cannot be loaded does not hide the others.
import { get, getTracking } from "../api";
import { nameOf } from "../experiments/columns";
import { searchString } from "../experiments/keys";
import type { RunPage } from "../experiments/types";
import { loadVersionValues } from "../models/metrics";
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
  /** Its metrics, with the means of its folds. */
  results: Record<string, unknown>;
  /** It stands for a model version, of which a run can have several. */
  isVersion?: boolean;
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

/** A report has no such rows. */
async function fetchRow(id: string, fields: Record<string, string>, signal: AbortSignal):
Promise<RunPage["rows"][number] | undefined> {
  const filter = `attributes.run_id = ${searchString(id)}`;
  return window.winnowReport !== undefined ? undefined : (await get<RunPage>("tree",
    { filter, flat: 1, view: "all", internal: 1, ...fields }, signal)).rows[0];
}

/** Beside its further runs, a repeated trial stands for its first run and not for their mean. */
async function showFirstRun(run: ComparedRun, signal: AbortSignal): Promise<void> {
  const first = await fetchRow(run.run_id, { parent: run.run_id, first_run: "1" }, signal);
  if (first !== undefined) {
    Object.assign(run, { label: nameOf(first), metrics: first.metrics, results: first.metrics,
      value: first.metrics[run.objective ?? ""], repeated: false, spreads: undefined });
  }
}

async function loadRun(path: string, reference: string, signal: AbortSignal): Promise<ComparedRun> {
  const shown = await get<Shown>(path, {}, signal);
  const run = { ...shown, run_id: shown.run_id ?? shown.id ?? reference };
  const setup = await get<ComparedRun["setup"]>(`runs/${run.run_id}/setup`, {}, signal)
    .catch(() => ({}));
  const listed = run.folds === undefined ? undefined : await fetchRow(run.run_id, {}, signal);
  return { ...run, reference, setup, label: nameOf(run), parent: undefined,
    results: { ...listed?.metrics, ...run.metrics },
    isParent: shown.run_id === undefined ||
      (shown.children !== undefined && shown.repeated !== true) };
}

const VERSION_REFERENCE = /^models:\/(.+)\/(\d+)$/;

/** The name is escaped, because commas separate references. */
export function versionReference({ name, version }: { name: string; version: string }): string {
  return `models:/${encodeURIComponent(name)}/${version}`;
}

/** The version's run, with the version's own metrics and parameters. */
async function loadVersion(reference: string, signal: AbortSignal): Promise<ComparedRun> {
  const [, escaped = "", version = ""] = VERSION_REFERENCE.exec(reference) ?? [];
  const name = decodeURIComponent(escaped);
  const { model_version: { run_id: id = "", source = "" } } =
    await getTracking<{ model_version: { run_id?: string; source?: string } }>(
      "model-versions/get", [["name", name], ["version", version]], signal);
  const [run, { metrics, params }] = await Promise.all([loadRun(`runs/${id}`, reference, signal),
    loadVersionValues(source, id, signal)]);
  return { ...run, label: `${name}/${version}`, isVersion: true,
    results: Object.fromEntries(metrics),
    params: { ...run.params, ...Object.fromEntries(params) } };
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

/** `references` are run ids or model versions, or the numbers of trials if there is a `sweep`. The
 * run with the id `baseline` is added if they do not include it. */
export async function loadComparison(sweep: string | undefined, references: string[],
                                     baseline: string, signal: AbortSignal): Promise<Comparison> {
  const load = (base: string, reference: string): Promise<ComparedRun | Failure> =>
    (VERSION_REFERENCE.test(reference) ? loadVersion(reference, signal)
      : loadRun(base + encodeURIComponent(reference), reference, signal))
      .catch((error: unknown) => ({ reference, message: (error as Error).message }));
  const base = sweep === undefined ? "runs/" : `sweeps/${encodeURIComponent(sweep)}/trials/`;
  const results = await Promise.all(references.map((reference) => load(base, reference)));
  if (baseline !== "" &&
      !results.some((one) => ("run_id" in one ? one.run_id : one.reference) === baseline)) {
    results.unshift(await load("runs/", baseline));
  }
  const runs = results.filter((result) => "run_id" in result);
  await Promise.all([addParents(runs, signal), ...runs.filter((run) => run.repeated === true &&
    runs.some((other) => other.repeat !== undefined && other.sweep_id === run.sweep_id &&
      other.number === run.number))
    .map((run) => showFirstRun(run, signal))]);
  disambiguate(runs);
  return { runs, failures: results.filter((result) => "message" in result) };
}
