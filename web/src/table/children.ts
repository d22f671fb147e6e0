// SPDX-License-Identifier: Apache-2.0
// The runs below the rows of the table, which expand to any depth.
import { get } from "../api";
import { useLoad } from "../load";
import type { Subject } from "../sweep/subject";

export interface Child {
  run_id: string;
  name?: string;
  status: string;
  state?: string;
  interrupted?: boolean;
  start_time?: number;
  end_time?: number;
  params: Record<string, unknown>;
  metrics: Record<string, number | string>;
  tags?: Record<string, string>;
  children: number;
}

export interface Children {
  total: number;
  rows: Child[];
  error?: string;
}

/** More are better browsed on the parent's own page. */
const CHILDREN_MAX = 200;
const METRICS_MAX = 6;

async function fetchChildren(subject: Subject, chosen: string[], parent: string,
                             signal: AbortSignal): Promise<Children> {
  const scope = { parent, internal: 1 };
  const keys = await get<{ metrics: { name: string }[] }>("keys", { ...scope, limit: METRICS_MAX },
    signal);
  const metrics = new Set([subject.metric, ...keys.metrics.map(({ name }) => name)]);
  metrics.delete("");
  const columns = [...new Set([...[...metrics].map((name) => "metrics." + name), ...chosen])];
  return get<Children>("tree", { ...scope, first_run: 1, order_by: "start_time, run_name",
    limit: CHILDREN_MAX, columns: JSON.stringify(columns) }, signal);
}

/** The children of the expanded runs, by the id of their parent. */
export function useChildren(subject: Subject, chosen: string[], expanded: string[]):
Map<string, Children> {
  const { data: loaded = [] } = useLoad((signal) => Promise.all(expanded.map(async (parent) =>
    [parent, await fetchChildren(subject, chosen, parent, signal).catch((error: unknown) =>
      ({ total: 0, rows: [], error: (error as Error).message }))] as const)),
  [expanded.join(), chosen.join()]);
  return new Map(loaded.filter(([parent]) => expanded.includes(parent)));
}

/** A row below a trial: a child, or a remark on the children of `parent`. */
export type Nested = { depth: number; parent: string } & ({ child: Child } | { rest: Children });

/** `above` holds the ancestors, so that a cycle of parent tags ends. */
export function nestedRows(children: Map<string, Children>, parent: string,
                           above: string[] = []): Nested[] {
  const found = children.get(parent);
  if (found === undefined || above.includes(parent)) {
    return [];
  }
  const place = { depth: above.length + 1, parent };
  const rows = found.rows.flatMap((child) =>
    [{ ...place, child }, ...nestedRows(children, child.run_id, [...above, parent])]);
  return found.total > found.rows.length || found.error !== undefined
    ? [...rows, { ...place, rest: found }] : rows;
}
