// SPDX-License-Identifier: Apache-2.0
// Compares any runs: their values side by side, their curves overlaid, and their images.
import type { JSX } from "preact";
import { address, choose, field, itemsOf, linkTo } from "../address";
import { useColors } from "../charts/colors";
import { lineId } from "../charts/runs";
import { RunCharts } from "../charts/sources";
import { AddRun } from "../compare/add";
import { CodeChanges } from "../compare/code";
import { ComparedImages } from "../compare/images";
import { ComparedParents } from "../compare/parents";
import { COMPARED_MAX, loadComparison } from "../compare/runs";
import type { ComparedRun, Comparison } from "../compare/runs";
import { ComparisonTable } from "../compare/table";
import { Search } from "../experiments/search";
import { count } from "../format";
import { useLoad } from "../load";
import { Card, Empty, Loading, PageHeader } from "../ui";

function Notices({ given, failures }: { given: number; failures: Comparison["failures"] }):
JSX.Element {
  return (
    <>
      {given <= COMPARED_MAX ? null : <p class="notice warn" role="status">
        Only the first {COMPARED_MAX} of the {given} runs are compared, which is the limit.</p>}
      {failures.map(({ reference, message }) => (
        <p key={reference} class="notice bad" role="alert">{reference} is left out: {message}</p>
      ))}
    </>
  );
}

/** The runs are in the field `runs`, or `path` has a sweep and the numbers of its trials. */
export function CompareView({ path: [sweep, numbers = ""] }: { path: string[] }): JSX.Element {
  const references = itemsOf(sweep === undefined ? field("runs") : numbers);
  const baseline = field("baseline");
  const { data } = useLoad((signal) =>
    loadComparison(sweep, references.slice(0, COMPARED_MAX), baseline, signal),
  [references.join(), baseline]);
  const { runs = [], failures = [] } = data ?? {};
  const search = field("search");
  const all = field("all") === "1" || runs.length === 1;
  const served = window.winnowReport === undefined;
  const without = (run: ComparedRun): string => {
    const others = references.filter((reference) => reference !== run.reference).join(",");
    const fields = Object.fromEntries([...address.value.fields].filter(([name, value]) =>
      name !== "baseline" || value !== run.run_id));
    return sweep === undefined ? linkTo(["compare"], { ...fields, runs: others })
      : linkTo(["compare", sweep, others], fields);
  };
  const linkOf = ({ run_id: id, reference }: ComparedRun): string =>
    linkTo(sweep === undefined || reference === id ? ["runs", id] : ["sweeps", sweep, reference]);
  const table = { runs, search, all, linkOf, without };
  const ids = runs.map((run) => run.run_id);
  const distinct = runs.filter((run, i) => ids.indexOf(run.run_id) === i);
  useColors(distinct.map((run) => lineId(run.run_id)));
  return (
    <>
      <PageHeader title={runs.length === 0 ? "Compare" : `Compare ${count(runs.length, "run")}`}
        actions={<>
          <Search label="Search names" value={search} onInput={(text) => {
            choose({ search: text });
          }} />
          <label><input type="checkbox" checked={!all} disabled={runs.length === 1}
            onChange={() => {
              choose({ all: all ? "" : "1" });
            }} /> Only differences</label>
          {served ? <AddRun ids={runs.map((run) =>
            (run.isVersion === true ? run.reference : run.run_id))} /> : null}
        </>} />
      <Notices given={references.length} failures={failures} />
      {data === undefined ? <Loading /> : runs.length === 0 ? (
        <Card><Empty title="No runs to compare">Add a run, or select some in
          an <a href={linkTo(["experiments"])}>experiment</a>.</Empty></Card>
      ) : (
        <>
          {served && runs.every(({ isParent }) => isParent)
            ? <ComparedParents ids={ids} {...table} /> : null}
          <Card flush title="Values" note={<><mark>Marked</mark> if unlike
            the {ids.includes(baseline) ? "baseline" : "first run"}</>}>
            <ComparisonTable {...table} />
          </Card>
          {served ? <CodeChanges runs={distinct} /> : null}
          <RunCharts runs={distinct} />
          <ComparedImages runs={distinct} search={search} />
        </>
      )}
    </>
  );
}
