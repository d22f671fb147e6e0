// SPDX-License-Identifier: Apache-2.0
// The run table with its controls. All their settings are fields of the URL.
import type { JSX } from "preact";
import { choose, field, linkTo, linkWith } from "../address";
import { useAnswer } from "../answer";
import { get } from "../api";
import { BaselineChip } from "../compare/baseline";
import type { Objectives } from "../compare/baseline";
import { count } from "../format";
import { useLoad } from "../load";
import { Save } from "../save";
import type { RunDetails } from "../types";
import { Card, Empty, Loading } from "../ui";
import { BulkBar } from "./bulk";
import { ColumnChooser, GroupChooser } from "./choosers";
import type { ChosenColumns } from "./chosen_columns";
import { columnsOf, nameOf } from "./columns";
import type { Baseline } from "./columns";
import { RunFilter } from "./filter";
import { HowToLog } from "./getting_started";
import { Grid } from "./grid";
import { Segments, Toggle } from "./controls";
import { searchString } from "./keys";
import { saveRuns } from "./save";
import { useSelection } from "./selection";
import type { Query } from "./source";
import { useTree } from "./tree";
import type { Tree } from "./tree";
import type { Run, RunPage } from "./types";


/** From the route of the rows, so that its numbers are those of its own row. */
async function fetchRun(id: string, columns: string[], signal: AbortSignal):
Promise<Run | undefined> {
  const { rows } = await get<RunPage>("tree", { filter: `run_id = ${searchString(id)}`, view: "all",
    internal: 1, columns: JSON.stringify(columns) }, signal);
  return rows[0];
}

function useBaseline({ columns }: Query): Baseline | undefined {
  const id = field("baseline");
  const { data } = useLoad(id === "" ? undefined : (signal) => fetchRun(id, columns, signal),
    [id, JSON.stringify(columns)]);
  const run = data?.run_id === id ? data : undefined;
  const parent = run?.parent_id;
  const { data: objectives } = useAnswer<Objectives & { id?: string }>(parent && `runs/${parent}`);
  return run && { run, parent: objectives?.id === parent ? objectives : undefined };
}

function ParentChip({ parent }: { parent: string }): JSX.Element {
  const { data } = useAnswer<RunDetails>(`runs/${encodeURIComponent(parent)}`);
  const name = nameOf({ run_id: parent, name: data?.name });
  return (
    <span class="badge active parent-chip">
      Children of <a href={linkTo(["runs", parent])}>{name}</a>{" "}
      <a href={linkWith({ parent: "", open: "" })} aria-label="Show all runs"
        title="Show all runs">✕</a>
    </span>
  );
}

/** Why the table has no rows, and what to do about it. */
function Placeholder({ tree }: { tree: Tree }): JSX.Element {
  const { filter, parent, scope } = tree.query;
  const reset = (label: string, fields: Record<string, string>): JSX.Element => (
    <button onClick={() => {
      choose(fields);
    }}>{label}</button>
  );
  if (tree.pending) {
    return <Loading />;
  }
  if (tree.error !== undefined) {
    return (
      <Empty title="The runs cannot be listed">
        <p class="failure" role="alert">{tree.error.message}</p>
        {reset("Reset the table", { filter: "", sort: "", group: "", parent: "" })}
      </Empty>
    );
  }
  if (filter !== "") {
    return (
      <Empty title="No run matches the filter">
        <p><code>{filter}</code></p>{reset("Clear the filter", { filter: "" })}
      </Empty>
    );
  }
  return scope.view === "deleted" ? <Empty title="No deleted runs" />
    : parent !== "" ? <Empty title="This run has no children" />
      : <HowToLog title="No runs yet" experiment={scope.experiments?.split(",")[0]} />;
}

function Summary({ tree }: { tree: Tree }): JSX.Element {
  const { root, query, error } = tree;
  const noun = query.groupBy !== "" ? "group" : query.filter !== "" ? "matching run"
    : query.flat || query.parent !== "" ? "run" : "top-level run";
  const guessed = root.level?.pages.get(0)?.rows.some(({ run }) => run?.best?.guessed === true);
  return error !== undefined && root.size > 0
    ? <span class="failure" role="alert">{error.message}</span> : (
      <span>
        <span role="status">{root.level === undefined ? ""
          : count(root.level.matches ?? root.total, noun)}</span>
        {query.groupBy === "" ? "" : " · mean ± standard deviation of the runs with a result"}
        {guessed === true ? " · * guessed objective" : ""}
      </span>
    );
}

interface Props {
  query: Query;
  /** Selects the runs whose keys are offered. */
  keyScope: Record<string, string>;
  columns: ChosenColumns;
  /** Their names by id. */
  experiments: Map<string, string>;
}

export function RunTable({ query, keyScope, columns, experiments }: Props): JSX.Element {
  const tree = useTree(query);
  const selection = useSelection(tree);
  const baseline = useBaseline(query);
  const { filter, parent, groupBy, flat, scope } = query;
  const listed = groupBy !== "";
  return (
    <Card flush class="run-table">
      <div class="toolbar">
        <RunFilter text={filter} scope={keyScope} />
        {parent === "" ? null : <ParentChip key={parent} parent={parent} />}
        <Segments label="layout" name="flat" value={flat || listed ? "1" : ""} disabled={listed}
          choices={[["", "Tree"], ["1", "Flat"]]} />
        <GroupChooser scope={keyScope} groupBy={groupBy} />
        <ColumnChooser scope={keyScope} columns={columns} />
        <Segments label="lifecycle" name="view" value={scope.view ?? ""}
          choices={[["active", "Active"], ["deleted", "Deleted"]]} />
        <Toggle name="internal" label="Internal sweeps" />
        <Save choices={[["CSV", () => saveRuns(query)]]} />
      </div>
      <BulkBar selection={selection} deleted={scope.view === "deleted"} onChange={tree.reload}
        experiments={scope.experiments?.split(",") ?? []}>
        <BaselineChip name={baseline?.run.name} /></BulkBar>
      <Grid tree={tree} columns={columnsOf(query, experiments, baseline)} selection={selection}
        placeholder={<Placeholder tree={tree} />} footer={<Summary tree={tree} />} />
    </Card>
  );
}
