// SPDX-License-Identifier: Apache-2.0
// The values in the chosen columns of the table. Rows have the sweep's parameters and objectives;
// other metrics, tags and logged parameters come from the route of the experiments' table.
import { get } from "../api";
import { own, searchString, splitKey } from "../experiments/keys";
import type { Run, RunPage } from "../experiments/types";
import { paramsOf } from "../sweep/subject";
import type { Trial } from "../types";

/** By run id. */
export type Cells = Map<string, Run>;

/** The ids must fit into a URL. */
const REQUEST_IDS_MAX = 100;

export async function fetchCells(ids: string[], keys: string[], signal?: AbortSignal):
Promise<Cells> {
  const cells: Cells = new Map();
  for (let at = 0; at < ids.length && keys.length > 0; at += REQUEST_IDS_MAX) {
    const list = ids.slice(at, at + REQUEST_IDS_MAX).map(searchString).join();
    const { rows } = await get<RunPage>("tree", { filter: `attributes.run_id IN (${list})`, flat: 1,
      view: "all", internal: 1, limit: REQUEST_IDS_MAX, columns: JSON.stringify(keys) }, signal);
    rows.forEach((run) => cells.set(run.run_id, run));
  }
  return cells;
}

export function valuesOf(trial: Trial, keys: string[], cells: Cells | undefined): unknown[] {
  const known = { params: paramsOf(trial), metrics: trial.values, tags: undefined };
  return keys.map(splitKey).map(([kind, name]) => {
    const value = own(known[kind], name); // null is a value
    return value !== undefined ? value : own(cells?.get(trial.run_id)?.[kind], name);
  });
}
