// SPDX-License-Identifier: Apache-2.0
// Requests the rows of the run table from the server.
import { get } from "../api";
import { isKey, parseOrder } from "./keys";
import type { Group, Run, RunPage } from "./types";

export interface Query {
  /** `experiments`, `view` and `internal`: the fields that apply at every depth. */
  scope: Record<string, string>;
  /** These three decide the top level; "" if unused. */
  filter: string;
  parent: string;
  groupBy: string;
  flat: boolean;
  sort: string;
  columns: string[];
}

/** A run or a group. */
export interface Row {
  /** Has no comma, because the URL lists the expanded rows. */
  id: string;
  children: number;
  run?: Run;
  group?: Group;
}

export interface Rows {
  total: number;
  matches?: number | undefined;
  rows: Row[];
}

export interface Range {
  offset: number;
  limit: number;
}

function groupRow(group: Group): Row {
  const id = group.value === null ? "missing" : "group:" + encodeURIComponent(group.value);
  return { id, children: group.rows ?? group.runs, group };
}

/** Groups can be sorted by their value, their size and the mean of a metric. */
export function sortsGroups(key: string, groupBy: string): boolean {
  return key === groupBy || key === "runs" || (isKey(key) && key.startsWith("metrics."));
}

/** Such a tree has the matches of the filter below their ancestors. */
function isFilteredTree({ filter, flat, groupBy }: Query): boolean {
  return filter !== "" && !flat && groupBy === "";
}

export function leadsToMatches(row: Row | undefined): boolean {
  return row?.run?.matches_below === true;
}

function fieldsOf(query: Query, owner: Row | undefined): Record<string, string> {
  const { scope, filter, parent, groupBy, flat, sort } = query;
  const key = parseOrder(sort)?.key ?? "";
  const groups = owner === undefined && groupBy !== "";
  const sorted = groups ? sortsGroups(key, groupBy) : key !== "runs";
  const nested = isFilteredTree(query) ? "1" : "";
  const place = owner?.run === undefined
    ? { filter, nested, parent, group_by: groupBy, flat: flat && groupBy === "" ? "1" : "" }
    : { parent: owner.id, first_run: owner.run.repeated === true ? "1" : "",
        ...(leadsToMatches(owner) ? { filter, nested } : {}) };
  const fields = Object.entries({ ...scope, ...place, order_by: sorted ? sort : "" })
    .filter(([, value]) => value !== "");
  const value = owner?.group?.value ?? null;
  return { ...Object.fromEntries(fields), ...(value === null ? {} : { group: value }),
    columns: JSON.stringify(query.columns) };
}

/** The rows directly below `owner`, or those of the top level. */
export async function fetchRows(query: Query, owner: Row | undefined, range: Range,
                                signal?: AbortSignal): Promise<Rows> {
  const fields = { ...fieldsOf(query, owner), ...range };
  if (owner === undefined && query.groupBy !== "") {
    const { total, groups } = await get<{ total: number; groups: Group[] }>("groups", fields,
      signal);
    return { total, rows: groups.map(groupRow) };
  }
  const { total, matches, rows } = await get<RunPage>("tree", fields, signal);
  return { total, matches,
    rows: rows.map((run) => ({ id: run.run_id, run,
      children: run.children + Number(run.repeated === true && run.children > 0) })) };
}

/** The most rows that the server returns in one response. */
export const RESPONSE_ROWS_MAX = 1000;

/** As `fetchRows` for a range of any length, without parameters, metrics and tags. */
export async function fetchBareRows(query: Query, owner: Row | undefined,
                                    { offset, limit }: Range): Promise<Rows> {
  const all: Rows = { total: Infinity, rows: [] };
  for (let at = offset; at < Math.min(offset + limit, all.total); at += RESPONSE_ROWS_MAX) {
    const { total, rows } = await fetchRows({ ...query, columns: [] }, owner,
      { offset: at, limit: Math.min(RESPONSE_ROWS_MAX, offset + limit - at) });
    all.total = total;
    all.rows.push(...rows);
  }
  return all;
}
