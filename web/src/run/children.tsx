// SPDX-License-Identifier: Apache-2.0
// Nested runs, such as cross-validation folds, with their mean and standard deviation.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { linkTo } from "../address";
import { useAnswer } from "../answer";
import { apart, count, exact, meanText } from "../format";
import { Scroll } from "../scroll";
import type { FoldMean, Summary } from "../types";
import { Card, StateBadge, stateOf, useListing, Value } from "../ui";
import { SYSTEM } from "./metrics";

/** A report holds the response for the same limit. */
const CHILDREN_MAX = 1000;
const ROWS = 50;
/** Of metrics, and of parameters. The run table and the analysis offer the others. */
const COLUMNS_MAX = 6;

export interface Child {
  run_id: string;
  name?: string;
  kind?: string;
  status?: string;
  interrupted?: boolean;
  lifecycle_stage?: string;
  params: Record<string, unknown>;
  metrics: Record<string, unknown>;
  repeated_params?: string[];
}

interface Family {
  /** Without the deleted ones. */
  runs: Child[];
  /** There may be more. */
  partial: boolean;
  parent: FoldMean;
}

export function useChildren(run: string): Family | undefined {
  const { data, error } = useAnswer<Child[]>("runs",
    { parent: run, limit: CHILDREN_MAX, first_run: 1 });
  const logged = data?.filter(({ kind }) => kind !== "trial" && kind !== "repeat") ?? [];
  const { data: summary } = useAnswer<Summary>(
    logged.length < 2 ? undefined : `sweeps/${run}/summary`);
  return useMemo(() => (data === undefined && error === undefined ? undefined : {
    runs: (data ?? []).filter((child) => child.lifecycle_stage !== "deleted"),
    partial: (data?.length ?? 0) >= CHILDREN_MAX,
    parent: summary?.id === run ? summary : {},
  }), [data, error, summary, run]);
}

interface Column {
  of: "metrics" | "params";
  name: string;
}

/** The parameters that differ, then metrics, and how many of them do not fit. */
function columnsOf(runs: Child[]): { columns: Column[]; omitted: number } {
  const all = (of: Column["of"]): Column[] =>
    [...new Set(runs.flatMap((run) => Object.keys(run[of])))].map((name) => ({ of, name }));
  const metrics = all("metrics").filter(({ name }) => !SYSTEM.test(name) &&
    runs.some((run) => name in run.metrics && run.repeated_params?.includes(name) !== true));
  const params = all("params").filter(({ name }) =>
    runs.some((run) => exact(run.params[name]) !== exact(runs[0]?.params[name])));
  const columns = [...params.slice(0, COLUMNS_MAX), ...metrics.slice(0, COLUMNS_MAX)];
  return { columns, omitted: metrics.length + params.length - columns.length };
}

const nameOf = (child: Child): string => child.name ?? child.run_id.slice(0, 8);

export function Children({ runs, partial, parent, title = "Child runs" }:
Family & { title?: string }): JSX.Element | null {
  const { shown, search, footer } = useListing(runs, nameOf, "child runs", ROWS);
  const { columns, omitted } = useMemo(() => columnsOf(runs), [runs]);
  if (runs.length === 0) {
    return null;
  }
  const texts = columns.map(({ of, name }) => apart(shown.map((child) => child[of][name])));
  const note = (partial ? `the first ${runs.length}` : String(runs.length)) +
    (omitted === 0 ? "" : ` (${count(omitted, "column")} not shown)`);
  return (
    <Card flush title={title} note={note} actions={search}>
      <Scroll low label="children"><table class="rows">
        <thead><tr><th>Run</th><th>State</th>
          {columns.map(({ of, name }) => <th key={of + name} class="number">{name}</th>)}
        </tr></thead>
        <tbody>{shown.map((child, row) => (
          <tr key={child.run_id}>
            <th scope="row">{window.winnowReport !== undefined ? nameOf(child)
              : <a href={linkTo(["runs", child.run_id])}>{nameOf(child)}</a>}</th>
            <td><StateBadge state={stateOf(child)} /></td>
            {columns.map(({ of, name }, i) => <td key={of + name} class="number">
              <Value value={child[of][name]} text={texts[i]?.[row]} /></td>)}
          </tr>
        ))}</tbody>
        {parent.mean === undefined ? null : (
          <tfoot><tr><th scope="row" colSpan={2}>{parent.mean_of}</th>
            <td colSpan={columns.length}>{meanText(parent)}</td></tr></tfoot>
        )}
      </table></Scroll>
      {footer}
    </Card>
  );
}
