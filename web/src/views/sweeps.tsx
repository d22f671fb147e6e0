// SPDX-License-Identifier: Apache-2.0
// The start page: running and recent sweeps and parent runs, and the experiments.
import type { JSX } from "preact";
import { field, linkTo } from "../address";
import { useAnswer } from "../answer";
import { CompareBox, CompareButton } from "../compare/ticks";
import { bestContent, nameOf } from "../experiments/columns";
import type { Content } from "../experiments/columns";
import { Toggle } from "../experiments/controls";
import { byLastUse } from "../experiments/experiment";
import { HowToLog } from "../experiments/getting_started";
import type { Experiment, Run, RunPage } from "../experiments/types";
import { Failure } from "../failure";
import { count, digits, exact, time } from "../format";
import { StarMark } from "../run/star";
import { Scroll } from "../scroll";
import { inChosenOrder, Size, SizeHead, useSizes } from "../sweep/sizes";
import type { Sizes } from "../sweep/sizes";
import { useWaiting } from "../sweep/waiting";
import type { Sweep } from "../types";
import { Card, Empty, Loading, PageHeader, Prose, StateBadge, stateOf, useListing } from "../ui";

const ROWS = 25;
/** The server looks for the best child of each. */
const PARENTS_MAX = 50;
const EXPERIMENTS_LISTED = 12;

interface ListedSweep extends Sweep {
  internal?: boolean;
  starred?: boolean;
  experiment_id?: string;
}

/** A sweep or a logged parent. */
interface Entry {
  id: string;
  name: string;
  origin: "" | "logged" | "internal" | "matrix";
  state: string;
  starred: boolean;
  experiment: string;
  children: number;
  failed: number;
  best: Content | undefined;
  start: number | undefined;
  cause: string | undefined;
}

function sweepEntry(sweep: ListedSweep): Entry {
  const { id, name, trials, best } = sweep;
  return { id, name, starred: sweep.starred === true,
    origin: sweep.internal === true ? "internal" : sweep.cells === undefined ? "" : "matrix",
    state: sweep.deleted === true ? "deleted" : stateOf(sweep),
    experiment: sweep.experiment_id ?? "0", start: sweep.start_time, failed: trials.failed,
    children: Object.values(trials).reduce((sum, number) => sum + number, 0),
    best: best === undefined ? undefined
      : { text: `${sweep.metric} ${digits(best)}`, detail: exact(best) },
    cause: sweep.waiting ?? sweep.failure?.reason ??
      (sweep.state === "finished" ? undefined : sweep.cause) };
}

function parentEntry(run: Run): Entry {
  return { id: run.run_id, name: nameOf(run), origin: "logged", state: stateOf(run),
    experiment: run.experiment_id, start: run.start_time, children: run.children, failed: 0,
    best: run.best === undefined ? undefined : bestContent(run.best), cause: undefined,
    starred: run.starred === true };
}

/** A logged run whose process was killed stays RUNNING, so only sweeps are moved to the top. */
function byRelevance(entries: Entry[]): Entry[] {
  const live = ({ state, origin }: Entry): number =>
    Number((state === "running" || state === "waiting") && origin !== "logged");
  return entries.toSorted((a, b) => live(b) - live(a) || Number(b.starred) - Number(a.starred) ||
    (b.start ?? 0) - (a.start ?? 0));
}

function Line({ entry, experiment, sizes }:
{ entry: Entry; experiment: string; sizes: Sizes | undefined }): JSX.Element {
  const { best, origin } = entry;
  return (
    <tr>
      <td class="tick"><CompareBox id={entry.id} name={entry.name} /></td>
      <th scope="row" class="words">
        <a href={linkTo(["sweeps", entry.id])}>{entry.name}</a>
        {entry.starred ? <> <StarMark /></> : null}
        {origin === "" ? null : <> <span class="badge">{origin}</span></>}
        {entry.cause === undefined ? null : <div class="cause quiet">{entry.cause}</div>}
      </th>
      <td><StateBadge state={entry.state} /></td>
      <td class="number">
        {entry.failed === 0 ? null : <span class="failed-count">{entry.failed} failed of </span>}
        {entry.children.toLocaleString("en-US")}</td>
      <td class="words" title={best?.detail}>
        {best?.href === undefined ? <Prose text={best?.text} />
          : <a href={best.href}><Prose text={best.text} /></a>}</td>
      <td class="words"><a href={linkTo(["experiments", entry.experiment])}>{experiment}</a></td>
      <td class="number"><Size of={sizes} /></td>
      <td class="quiet">{time(entry.start)}</td>
    </tr>
  );
}

function Entries({ entries, experiments }: { entries: Entry[]; experiments: Experiment[] }):
JSX.Element {
  const names = new Map(experiments.map(({ id, name }) => [id, name]));
  const sizes = useSizes(entries);
  return (
    <>
      <Scroll label="sweeps"><table class="rows">
        <thead><tr><td /><th>Name</th><th>State</th><th class="number">Runs</th><th>Best</th>
          <th>Experiment</th><SizeHead sizes={entries.map(({ id }) => sizes[id])} />
          <th>Started</th></tr></thead>
        <tbody>{inChosenOrder(entries, sizes).map((entry) => (
          <Line key={entry.id} entry={entry} experiment={names.get(entry.experiment) ?? "…"}
            sizes={sizes[entry.id]} />
        ))}</tbody>
      </table></Scroll>
      {entries.some(({ best }) => best?.text.endsWith("*") === true)
        ? <p class="quiet">* The objective is a guess. Open the analysis to choose another.</p>
        : null}
    </>
  );
}

function NoParents(): JSX.Element {
  return (
    <Empty title="No sweeps or parent runs yet" command="winnow run sweep.yaml">
      Start a sweep, or log runs with <code>nested=True</code>. Runs without children are in their
      experiments.
    </Empty>
  );
}

function RecentExperiments({ experiments }: { experiments: Experiment[] }): JSX.Element {
  return (
    <Card flush title="Experiments" label="recent experiments"
      actions={<a href={linkTo(["experiments"])}>All {experiments.length}</a>}>
      <ul class="recent">
        {byLastUse(experiments).slice(0, EXPERIMENTS_LISTED).map(({ id, name, runs }) => (
          <li key={id}><a href={linkTo(["experiments", id])}>{name}</a>
            <span class="quiet">{count(runs, "run")}</span></li>
        ))}
      </ul>
    </Card>
  );
}

function Welcome(): JSX.Element {
  return (
    <div class="grid">
      <Card>
        <Empty title="Run a sweep" command={"winnow init python train.py\nwinnow run sweep.yaml"}>
          Describe your program's parameters in a sweep file, and winnow searches for the best.
        </Empty>
      </Card>
      <Card><HowToLog title="Or log runs with MLflow" /></Card>
    </div>
  );
}

export function Sweeps(): JSX.Element {
  const sweeps = useAnswer<ListedSweep[]>("sweeps", { matrices: 1 });
  const withReason = useWaiting(sweeps.data ?? []);
  const parents = useAnswer<RunPage>("tree", { parents: 1, columns: "[]", limit: PARENTS_MAX });
  const { data: experiments } = useAnswer<Experiment[]>("experiments");
  const error = sweeps.error ?? parents.error;
  const internal = sweeps.data?.filter((sweep) => sweep.internal === true).length ?? 0;
  const deleted = sweeps.data?.filter((sweep) => sweep.deleted === true).length ?? 0;
  const { rows = [], total = 0 } = parents.data ?? {};
  const listed = new Set(sweeps.data?.map(({ id }) => id));
  const entries = byRelevance([...(sweeps.data ?? []).map(withReason).map(sweepEntry),
    ...rows.filter(({ kind, run_id }) => kind !== "sweep" && !listed.has(run_id)).map(parentEntry)])
    .filter(({ origin }) => origin !== "internal" || field("internal") === "1")
    .filter(({ state }) => state !== "deleted" || field("deleted") === "1");
  const loaded = sweeps.data !== undefined && (parents.data ?? parents.error) !== undefined;
  const empty = loaded && sweeps.data?.length === 0 && experiments?.every(({ runs }) => runs === 0);
  const { shown, search, footer } = useListing(entries, ({ name }) => name, "sweeps", ROWS);
  return (
    <>
      <PageHeader title="Sweeps" />
      {error === undefined ? null : <Failure error={error} />}
      {empty === true ? <Welcome /> : (
        <div class="start">
          <Card flush title="Running and recent" note="sweeps, and logged runs with children"
            actions={<>{entries.length < 2 ? null : <CompareButton noun="sweep" />}
              {deleted === 0 ? null : <Toggle name="deleted" label={`Deleted (${deleted})`} />}
              {internal === 0 ? null
                : <Toggle name="internal" label={`Internal sweeps (${internal})`} />}{search}</>}>
            {!loaded ? (error === undefined ? <Loading /> : null) : entries.length === 0
              ? <NoParents /> : <Entries entries={shown} experiments={experiments ?? []} />}
            {footer}
            {total <= rows.length ? null : <p class="quiet">Older logged runs are in
              their <a href={linkTo(["experiments"])}>experiments</a>.</p>}
          </Card>
          {experiments === undefined ? null : <RecentExperiments experiments={experiments} />}
        </div>
      )}
    </>
  );
}
