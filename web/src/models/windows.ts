// SPDX-License-Identifier: Apache-2.0
// The monitoring windows of a model version, which are runs, and their drift reports.
import { getFile, getTracking, searchTracking } from "../api";
import { tagOf, unlessMissing } from "../run/tracked";
import type { Pair } from "../run/tracked";
import type { Version } from "./version";

const WINDOWS_MAX = 100;
export const EXPERIMENT_PREFIX = "winnow-monitoring/";

type Figures = Record<"gap" | "limit" | "missing" | "unseen" | "out_of_range", number | null>;
export interface DriftColumn extends Figures { name: string; verdict: string; note?: string;
  failed?: string[]; edges?: number[]; categories?: string[]; counts: number[];
  reference_counts: number[]; }
export interface Report { reference: string; reference_rows: number; rows: number; verdict: string;
  warnings: string[]; columns: DriftColumn[]; }
interface Run { info: { run_id: string; start_time: number };
  data: { tags?: Pair[]; metrics?: { key: string; value: number }[] }; }

/** `length` is 0 for a scored file. A window is "incomplete" if no server ran at its end. */
export interface Window { run: string; version: string; start: number; length: number;
  state: string; rows: number; evaluated: boolean; drifting: number; alerting: number;
  alert: string | undefined; report?: Promise<Report | undefined>; }

function windowOf({ info, data }: Run): Window {
  const metrics = new Map(data.metrics?.map((metric) => [metric.key, metric]));
  const value = (key: string): number => metrics.get(key)?.value ?? 0;
  const length = Number(tagOf(data.tags, "winnow.window.length"));
  return { run: info.run_id, version: tagOf(data.tags, "winnow.window.version") ?? "",
    start: info.start_time, length, rows: value("rows_seen"),
    state: metrics.has("drift.alerting") ? "ended"
      : Date.now() < info.start_time + length ? "open" : "incomplete",
    evaluated: metrics.has("drift.columns"), drifting: value("drift.columns"),
    alerting: value("drift.alerting"), alert: tagOf(data.tags, "drift.alert") };
}

/** Newest first; none if the user may not read them. Without a version, only the model's newest. */
export async function listWindows(model: string, version?: Version): Promise<Window[]> {
  const found = await getTracking<{ experiment: { experiment_id: string } }>(
    "experiments/get-by-name", [["experiment_name", EXPERIMENT_PREFIX + model]])
    .catch(unlessMissing);
  // A deleted version's number can be reused.
  const filter = "metrics.rows_seen > 0" + (version === undefined ? ""
    : ` AND tags.\`winnow.window.version\` = '${version.version}'` +
      ` AND tags.\`winnow.window.created\` = '${version.creation_timestamp ?? 0}'`);
  const { runs = [] } = found === undefined ? {} : await searchTracking<{ runs?: Run[] }>(
    "runs/search", { experiment_ids: [found.experiment.experiment_id], filter,
      order_by: ["attributes.start_time DESC"], max_results: version ? WINDOWS_MAX : 1 });
  return runs.map(windowOf);
}

/** A JSON artifact, or undefined if it is missing or the user may not read it. */
export async function readJson<T>(run: string | undefined, path: string): Promise<T | undefined> {
  const file = run === undefined ? undefined : await getFile(run, path).catch(unlessMissing);
  return file && JSON.parse(await file.text()) as T;
}

export function reportOf(window: Window): Promise<Report | undefined> {
  return window.report ??= readJson<Report>(window.run, "drift.json").catch((error: unknown) => {
    delete window.report;
    throw error;
  });
}

/** Until its window has ended, a verdict of no drift is no reassurance. */
export function verdictOf({ verdict }: Pick<Report, "verdict">, { state }: Window): string {
  return verdict.replaceAll("_", " ") +
    (state === "ended" || verdict === "too_few_rows" ? "" : " so far");
}
