// SPDX-License-Identifier: Apache-2.0
// One run, whether winnow ran it or a client logged it. Parts without content are left out.
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { address, field, linkTo } from "../address";
import { useAnswer } from "../answer";
import { ApiError } from "../api";
import { RunCharts } from "../charts/sources";
import { Failure } from "../failure";
import { Images, listArtifacts } from "../files/images";
import { Files, ModelFiles, NoFiles } from "../files/list";
import { Lineage } from "../lineage/trees";
import { WorkflowGraph } from "../lineage/workflow";
import { useLoad } from "../load";
import { useMemory } from "../memory";
import { Attempts } from "../run/attempts";
import { Children, useChildren } from "../run/children";
import type { Child } from "../run/children";
import { Header } from "../run/header";
import type { Position } from "../run/header";
import { Datasets, RunModels } from "../run/lineage";
import { Metrics, useMetrics } from "../run/metrics";
import { Notes, Tags } from "../run/notes";
import { Origin } from "../run/origin";
import { Output, RepeatedOutput } from "../run/output";
import { Params } from "../run/params";
import { Schedule } from "../run/schedule";
import { getRun } from "../run/tracked";
import type { TrackedRun } from "../run/tracked";
import { useExperimentRights } from "../session";
import { Events, Why } from "../run/why";
import type { Explanation, History } from "../run/why";
import type { RunDetails, Sweep } from "../types";
import { Card, Empty, Loading, PageHeader, stateOf, TabPanel, Tabs } from "../ui";
import type { Tab } from "../ui";

/** The log and the reasons for waiting are not in the store. */
const LIVE_MS = 2000;

/** The latest whose files are listed, because each takes a request. */
const MODELS_MAX = 10;

const TABS: Tab[] = [["overview", "Overview"], ["output", "Output"], ["files", "Files"],
  ["details", "Details"]];

/** Links of older versions name the step of an image, but no tab. */
function defaultTab(): string {
  return [...address.value.fields.keys()].some((name) => name.startsWith("step.")) ? "files"
    : "overview";
}

const isLive = (run: RunDetails): boolean =>
  ["running", "waiting", "interrupted", "queued"].includes(stateOf(run));

function NothingLogged({ live }: { live: boolean }): JSX.Element {
  return (
    <Card><Empty title={live ? "Nothing logged yet" : "This run logged no parameters or metrics"}>
      Values from <code>mlflow.log_param()</code> and <code>mlflow.log_metric()</code> appear here.
    </Empty></Card>
  );
}

/** The parameters of a fold's configuration, and its siblings. */
function Configuration({ parent }: { parent: RunDetails }): JSX.Element {
  const family = useChildren(parent.run_id);
  const name = parent.name ?? parent.run_id.slice(0, 8);
  return (
    <div class="grid">
      <Params run={parent} sweep={undefined} title={`Parameters of ${name}`} />
      {family === undefined ? null : <Children {...family} title={`Child runs of ${name}`} />}
    </div>
  );
}

function OutputTab({ run, nested }: { run: RunDetails; nested: Child[] }): JSX.Element {
  const log = { run: run.run_id, attempts: run.attempts_list?.length ?? 0 };
  const runs = nested.filter(({ kind }) => kind === "trial" || kind === "repeat");
  return runs.length > 1 && window.winnowReport === undefined
    ? <RepeatedOutput {...log} runs={runs} /> : <Output {...log} />;
}

function FilesTab({ run, tracked }: { run: RunDetails; tracked: TrackedRun | undefined }):
JSX.Element {
  const models = tracked?.outputs?.model_outputs?.slice(-MODELS_MAX) ?? [];
  const { run_id: id } = run;
  const state = stateOf(run);
  const { data: files, error } = useLoad((signal) => listArtifacts(id, "", signal), [id, state]);
  if (files === undefined) {
    return error === undefined ? <Loading /> : <Failure error={error} />;
  }
  return (
    <>
      {run.attempts_list === undefined || state !== "running" ? null : <p class="notice">
        Files that the program writes are stored when it ends. Those from{" "}
        <code>mlflow.log_image()</code> or <code>log_artifact()</code> appear at once.</p>}
      <div class="grid"><Images run={id} files={files} />
        {files.length > 0 ? <Files run={id} files={files} />
          : models.length > 0 ? null : <NoFiles run={run} uri={tracked?.info.artifact_uri} />}
        {models.map(({ model_id: model }) => <ModelFiles key={model} id={model} />)}</div>
    </>
  );
}

interface Props {
  run: RunDetails;
  position: Position | undefined;
  /** Grows with each change that this view makes. */
  version: number;
  onChange: () => void;
}

function Run({ run, position, version, onChange }: Props): JSX.Element {
  const { run_id: id, attempts_list: attempts, tags = {}, steps } = run;
  const state = stateOf(run);
  const live = isLive(run);
  const sweep = attempts === undefined ? undefined : run.sweep_id;
  const trial = sweep === undefined ? undefined : `sweeps/${sweep}/trials/${run.number ?? 0}`;
  const { data: explanation } = useAnswer<Explanation>(
    trial === undefined ? undefined : `${trial}/explain`, {}, {}, state);
  const { data: history } = useAnswer<History>(
    trial === undefined ? undefined : `${trial}/history`, {}, { every: live ? LIVE_MS : 0 }, state);
  const { data: tracked } = useLoad((signal) => getRun(id, signal), [id, state, version]);
  const metrics = useMetrics(run);
  const family = useChildren(id);
  const { data: parent } = useAnswer<RunDetails>(
    run.parent_id === undefined ? undefined : `runs/${run.parent_id}`, {}, {}, state);
  const isFold = parent !== undefined && parent.run_id === run.parent_id &&
    (parent.folds !== undefined || parent.attempts_list !== undefined);
  const hasChildren = family !== undefined && family.runs.length > 0 && steps === undefined;
  const bare = metrics?.length === 0 && family?.runs.length === 0 && trial === undefined &&
    Object.keys(run.params).length === 0;
  const allowed = useExperimentRights(tracked === undefined ? [] : [tracked.info.experiment_id]);
  const fixed = !allowed("edit") || tracked?.info.lifecycle_stage === "deleted";
  const tabs = TABS.filter(([name]) => name !== "output" || attempts !== undefined);
  const tab = tabs.find(([name]) => name === field("at"))?.[0] ?? defaultTab();
  const overview = (
    <>
      <Why {...{ run, explanation, history }} />
      {steps !== undefined ? <WorkflowGraph steps={steps} />
        : bare ? <NothingLogged live={live} /> : null}
      <div class="run-overview">
        <div class="grid"><Params run={run} sweep={sweep} />
          <Metrics run={run} metrics={metrics ?? []} /></div>
        <div class="run-charts">
          {run.schedule === undefined ? <RunCharts runs={[run]} />
            : <Schedule run={run} members={run.schedule} live={live} />}
        </div>
        <div>
          {isFold ? <Configuration parent={parent} /> : null}
          {!hasChildren ? null
            : <Children {...family} title={run.repeated === true ? "Runs" : "Child runs"} />}
          {tracked === undefined ? null
            : <div class="grid"><Datasets run={tracked} /><RunModels run={tracked} /></div>}
          <div class="grid"><Notes run={id} {...{ tags, fixed, onChange }} />
            <Tags run={id} {...{ tags, fixed, onChange }} /></div>
        </div>
      </div>
      <Lineage of={{ run: id }} version={JSON.stringify([state, steps])} />
    </>
  );
  const details = (
    <div class="grid">
      {trial === undefined ? null : <Events {...{ explanation, history }} />}
      <Attempts attempts={attempts ?? []} interrupted={state === "interrupted"} />
      <Origin {...{ run, sweep }} />
    </div>
  );
  return (
    <>
      <Header {...{ run, tracked, state, position, trial, allowed, onChange }}
        hasChildren={hasChildren && family.runs.some(({ kind }) => kind !== "repeat" &&
          kind !== "trial")} />
      <Tabs field="at" label="parts of the run" tabs={tabs} open={tab} />
      <TabPanel class="run-panel" field="at" open={tab}>
        {tab === "output" ? <OutputTab key={id} run={run} nested={family?.runs ?? []} />
          : tab === "files" ? <FilesTab {...{ run, tracked }} />
          : tab === "details" ? details : overview}
      </TabPanel>
    </>
  );
}

const isMissing = (error?: Error): boolean => error instanceof ApiError && error.status === 404;

function Missing({ error, sweep }: { error: Error; sweep: string | undefined }): JSX.Element {
  return !isMissing(error) ? <Failure error={error} /> : (
    <>
      <PageHeader title="Run not found" />
      <Card><Empty title={error.message}>{sweep === undefined
        ? <a class="button" href={linkTo(["experiments"])}>Browse experiments</a>
        : <a class="button" href={linkTo(["sweeps", sweep])}>Show all trials</a>}</Empty></Card>
    </>
  );
}

/** `path` is a run's id, or a sweep and the number of a trial. */
export function RunView({ path }: { path: string[] }): JSX.Element {
  const [first = "", number] = path;
  const place = number === undefined ? `runs/${encodeURIComponent(first)}`
    : `sweeps/${encodeURIComponent(first)}/trials/${encodeURIComponent(number)}`;
  const [version, setVersion] = useState(0);
  const { data, error } = useAnswer<RunDetails | Sweep>(place, {}, {}, version);
  useMemory(data !== undefined && "run_id" in data ? data.run_id : undefined);
  useEffect(() => {
    if (data !== undefined && !("run_id" in data)) { // to MLflow, a sweep is a run too
      location.replace(linkTo(["sweeps", data.id]));
    }
  }, [data]);
  if (data === undefined || !("run_id" in data) || isMissing(error)) {
    return error === undefined ? <Loading />
      : <Missing error={error} sweep={number === undefined ? undefined : first} />;
  }
  const sweep = data.sweep_id ?? (number === undefined ? undefined : first);
  const position = sweep === undefined ? undefined
    : { sweep, number: data.number ?? Number(number) };
  return <Run run={data} position={position} version={version} onChange={() => {
    setVersion(version + 1);
  }} />;
}
