// SPDX-License-Identifier: Apache-2.0
// Saves the filtered, sorted table as a file.
import { csv, download } from "../save";
import { query } from "../sweep/subject";
import type { Subject } from "../sweep/subject";
import type { Trial } from "../types";
import { fetchCells, valuesOf } from "./cells";

async function trialsOf(sweep: Subject, numbers: number[]): Promise<Trial[]> {
  const trials = await query<Trial[]>(sweep, "trials");
  const byNumber = new Map(trials.map((trial) => [trial.number, trial]));
  return numbers.map((number) => byNumber.get(number)).filter((trial) => trial !== undefined);
}

export async function saveJson(sweep: Subject, numbers: number[]): Promise<void> {
  const trials = await trialsOf(sweep, numbers);
  const lines = trials.map((trial) => JSON.stringify(trial)).join(",\n");
  download(`${sweep.name}.json`, new Blob(["[", lines, "]\n"], { type: "application/json" }));
}

const COLUMNS = ["value", "step", "attempts", "run_id", "agent", "cause", "start_time", "end_time",
  "cpu_ms", "memory_bytes"] as const;

/** The columns of `winnow trials -o csv`, which `winnow import` reads. `chosen` replaces their
 * parameters, and adds metrics and tags. */
export async function saveCsv(sweep: Subject, numbers: number[], chosen: string[] | undefined):
Promise<void> {
  const trials = await trialsOf(sweep, numbers);
  const cells = await fetchCells(trials.map((trial) => trial.run_id), chosen ?? []);
  const keys = chosen ?? [...new Set(trials.flatMap((trial) => Object.keys(trial.params)))]
    .map((name) => "params." + name);
  const columns = sweep.logged ? [...COLUMNS, "name" as const] : COLUMNS;
  const lines = trials.map((trial): unknown[] => [trial.number, trial.state,
    ...valuesOf(trial, keys, cells), ...columns.map((name) => trial[name])]);
  download(`${sweep.name}.csv`, csv([["number", "state", ...keys, ...columns], ...lines]));
}
