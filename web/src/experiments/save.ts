// SPDX-License-Identifier: Apache-2.0
// Saves the runs that match the table's filter as CSV, or their groups, with the table's columns
// and order.
import { csv, download } from "../save";
import { own, splitKey } from "./keys";
import { fetchRows, RESPONSE_ROWS_MAX } from "./source";
import type { Query, Row } from "./source";

const COLUMNS = ["run_id", "name", "parent_name", "status", "start_time", "end_time"] as const;

const STATISTICS = [["mean", "mean"], ["std", "deviation"], ["runs", "count"]] as const;

export async function saveRuns(query: Query): Promise<void> {
  const { groupBy, columns } = query;
  const metrics = columns.filter((key) => splitKey(key)[0] === "metrics");
  const header = groupBy === "" ? [...COLUMNS, ...columns] : [groupBy, "runs",
    ...metrics.flatMap((key) => STATISTICS.map(([title]) => `${key}.${title}`))];
  const lineOf = ({ run, group }: Row): unknown[] => (run === undefined
    ? [group?.value, group?.runs, ...metrics.flatMap((key) =>
        STATISTICS.map(([, name]) => own(group?.metrics, splitKey(key)[1])?.[name]))]
    : [...COLUMNS.map((name) => run[name]),
        ...columns.map(splitKey).map(([kind, name]) => own<unknown>(run[kind], name))]);
  const parts = [csv([header])];
  for (let offset = 0, total = 1; offset < total; offset += RESPONSE_ROWS_MAX) {
    const page = await fetchRows({ ...query, flat: true }, undefined,
      { offset, limit: RESPONSE_ROWS_MAX });
    total = page.total;
    parts.push(csv(page.rows.map(lineOf)));
  }
  download("runs.csv", new Blob(parts, { type: "text/csv" }));
}
