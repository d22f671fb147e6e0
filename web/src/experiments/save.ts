// SPDX-License-Identifier: Apache-2.0
// Saves the runs that match the table's filter as CSV, with the table's columns and order.
import { csv, download } from "../save";
import { own, splitKey } from "./keys";
import { fetchRows, RESPONSE_ROWS_MAX } from "./source";
import type { Query } from "./source";

const COLUMNS = ["run_id", "name", "parent_name", "status", "start_time", "end_time"] as const;

export async function saveRuns(query: Query): Promise<void> {
  const flat = { ...query, flat: true, groupBy: "" };
  const parts = [csv([[...COLUMNS, ...query.columns]])];
  for (let offset = 0, total = 1; offset < total; offset += RESPONSE_ROWS_MAX) {
    const page = await fetchRows(flat, undefined, { offset, limit: RESPONSE_ROWS_MAX });
    total = page.total;
    parts.push(csv(page.rows.flatMap(({ run }) => run ?? []).map((run) => [
      ...COLUMNS.map((name) => run[name]),
      ...query.columns.map(splitKey).map(([kind, name]) => own<unknown>(run[kind], name))])));
  }
  download("runs.csv", new Blob(parts, { type: "text/csv" }));
}
