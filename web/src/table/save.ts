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

const LAST_COLUMNS = ["runs", "spread", "excluded", "exclusion_reason"] as const;

/** The columns of `winnow trials -o csv`, which `winnow import` reads, and the table's. Unless
 * those are the default ones, they replace the parameters. */
export async function saveCsv(sweep: Subject, numbers: number[], shown: string[],
                              isDefault: boolean): Promise<void> {
  const trials = await trialsOf(sweep, numbers);
  const first = !isDefault ? shown
    : [...new Set(trials.flatMap((trial) => Object.keys(trial.params)))]
        .map((name) => "params." + name);
  const further = isDefault ? shown.filter((key) => key.startsWith("metrics.")) : [];
  const cells = await fetchCells(trials.map((trial) => trial.run_id), isDefault ? further : shown);
  const columns = [...COLUMNS, ...sweep.logged ? ["name" as const] : [], ...LAST_COLUMNS];
  // `value` is the objective of the sweep's file.
  const isOther = !sweep.logged && sweep.objective["metric"] !== undefined;
  const header = ["number", "state", ...first,
    ...columns.map((name) => (name === "value" && isOther ? "metrics." + sweep.metric : name)),
    ...further];
  const lines = trials.map((trial): unknown[] => [trial.number, trial.state,
    ...valuesOf(trial, first, cells), ...columns.map((name) => trial[name]),
    ...valuesOf(trial, further, cells)]);
  download(`${sweep.name}.csv`, csv([header, ...lines]));
}
