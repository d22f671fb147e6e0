// SPDX-License-Identifier: Apache-2.0
// Saves the filtered, sorted table as a file.
import { csv, download } from "../save";
import { paramsOf, query } from "../sweep/subject";
import type { Subject } from "../sweep/subject";
import type { Trial } from "../types";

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

/** The columns of `winnow trials -o csv`, which `winnow import` reads. */
export async function saveCsv(sweep: Subject, numbers: number[]): Promise<void> {
  const trials = await trialsOf(sweep, numbers);
  const params = [...new Set(trials.flatMap((trial) => Object.keys(trial.params)))];
  const columns = sweep.logged ? [...COLUMNS, "name" as const] : COLUMNS;
  const head = ["number", "state", ...params.map((name) => "params." + name), ...columns];
  const lines = trials.map((trial): unknown[] => {
    const values = paramsOf(trial);
    return [trial.number, trial.state, ...params.map((name) => values[name]),
      ...columns.map((name) => trial[name])];
  });
  download(`${sweep.name}.csv`, csv([head, ...lines]));
}
