// SPDX-License-Identifier: Apache-2.0
// The runs of one or several experiments.
import type { JSX } from "preact";
import { address, field, itemsOf, linkTo } from "../address";
import { useAnswer } from "../answer";
import { chosenColumns, COLUMNS_MAX, defaultsOf } from "../experiments/chosen_columns";
import { isKey, parseOrder } from "../experiments/keys";
import { ALL_EXPERIMENTS, analysisLink } from "../experiments/experiment";
import type { Query } from "../experiments/source";
import { RunTable } from "../experiments/table";
import type { Experiment, Keys } from "../experiments/types";
import { Failure } from "../failure";
import { count } from "../format";
import { SLOW_MS } from "../live";
import { useMemory } from "../memory";
import { Loading, PageHeader, StateBadge } from "../ui";
import { NotFound } from "./not_found";

const TITLE_NAMES = 3;

function titleOf(names: string[]): string {
  return names.length <= TITLE_NAMES ? names.join(", ")
    : `${names.slice(0, TITLE_NAMES).join(", ")} and ${count(names.length - TITLE_NAMES, "other")}`;
}

function queryOf(scope: Record<string, string>, columns: string[]): Query {
  const sort = field("sort").trim();
  const sorted = parseOrder(sort)?.key;
  const group = field("group");
  return { scope, sort, filter: field("filter").trim(), parent: field("parent"),
    groupBy: isKey(group) ? group : "", flat: field("flat") === "1",
    // Rows that are sorted by a hidden column would seem to be in no order.
    columns: isKey(sorted) && !columns.includes(sorted)
      ? [sorted, ...columns].slice(0, COLUMNS_MAX) : columns };
}

function Header({ ids, found }: { ids: string[]; found: Experiment[] }): JSX.Element {
  const [only] = ids.length === 1 ? found : [];
  const parent = field("parent");
  const runs = found.reduce((sum, experiment) => sum + experiment.runs, 0);
  return (
    <PageHeader title={found.length === 0 ? "Runs" : titleOf(found.map(({ name }) => name))}
      crumbs={[ALL_EXPERIMENTS]}
      badges={only?.lifecycle_stage === "deleted" ? <StateBadge state="deleted" />
        : found.length === 0 ? null : <span class="badge">{count(runs, "run")}</span>}
      actions={only === undefined || only.lifecycle_stage === "deleted" ? undefined : (
        <>
          <a class="button" href={linkTo(["experiments", only.id, "models"])}>Logged models</a>
          <a class="button" href={linkTo(["experiments", only.id, "charts"], Object.fromEntries(
            [...address.value.fields].filter(([name]) => ["filter", "parent"].includes(name))))}>
            Charts</a>
          {parent === ""
            ? <a class="button primary" href={analysisLink(only)}>Analyze experiment</a>
            : <a class="button primary" href={linkTo(["sweeps", parent])}>Analyze these runs</a>}
        </>
      )} />
  );
}

/** `path` has the experiments' ids, separated by commas. */
export function RunsView({ path }: { path: string[] }): JSX.Element {
  const ids = itemsOf(path[0] ?? "");
  const { data: all } = useAnswer<Experiment[]>("experiments", { view: "all" });
  const found = all?.filter(({ id }) => ids.includes(id)) ?? [];
  const deleted = field("view") === "" ? found.length > 0 &&
    found.every(({ lifecycle_stage: stage }) => stage === "deleted") : field("view") === "deleted";
  const scope = { experiments: ids.join(","), view: deleted ? "deleted" : "active",
    ...(field("internal") === "1" ? { internal: "1" } : {}) };
  const keyScope = { ...scope, ...(field("parent") === "" ? {} : { parent: field("parent") }) };
  const { data: keys, error } = useAnswer<Keys>("keys", { ...keyScope, limit: 50 },
    { pause: SLOW_MS });
  useMemory(`experiment:${scope.experiments}`);
  const columns = chosenColumns(keys && defaultsOf(keys));
  const unknown = all === undefined ? [] : ids.filter((id) => !found.some((one) => one.id === id));
  if (unknown.length > 0 || ids.length === 0) {
    return (
      <NotFound title="Experiment not found">
        This server has no experiment with the id {unknown.join(", ")}.
      </NotFound>
    );
  }
  return (
    <div class="runs-view">
      <Header ids={ids} found={found} />
      {columns.keys === undefined ? (error === undefined ? <Loading /> : <Failure error={error} />)
        : <RunTable key={scope.view} query={queryOf(scope, columns.keys)} keyScope={keyScope}
            columns={columns} experiments={new Map(found.map(({ id, name }) => [id, name]))} />}
    </div>
  );
}
