// SPDX-License-Identifier: Apache-2.0
// The top of the run view: where the run belongs, its state, and what can be done with it.
import type { JSX } from "preact";
import { commandFor, copy, offer, useAct } from "../act";
import { field, linkTo } from "../address";
import { change, get, post } from "../api";
import { now } from "../connection";
import { meanText, span, time } from "../format";
import { useLoad } from "../load";
import { availability } from "../session";
import type { Action } from "../session";
import type { RunDetails } from "../types";
import { Facts, PageHeader, Prose, StateBadge, Value } from "../ui";
import type { Crumb } from "../ui";
import { DeletedNotice } from "./deleted";
import { ExclusionButton, ExclusionNotice, StopButton } from "./exclusion";
import { Model } from "./trial_model";
import { Star, STAR } from "./star";
import { crumbsOf } from "./tracked";
import type { TrackedRun } from "./tracked";

const NAME = "mlflow.runName";

/** A run's position among the trials of a sweep or the children of a logged run. */
export interface Position {
  sweep: string;
  number: number;
}

interface Props {
  run: RunDetails;
  tracked: TrackedRun | undefined;
  state: string;
  position: Position | undefined;
  /** The API path of the trial, if winnow ran it. */
  trial: string | undefined;
  hasChildren: boolean;
  allowed: (action: Action) => boolean;
  onChange: () => void;
}

const shellLine = (run: RunDetails): string =>
  [run.fetch_config, run.command].filter(Boolean).join(" && ");

function Neighbours({ position: { sweep, number } }: { position: Position }): JSX.Element {
  const { data: following } = useLoad((signal) =>
    get<unknown[]>(`sweeps/${sweep}/rows`, { numbers: number + 1 }, signal), [sweep, number]);
  const tab = field("at") === "" ? {} : { at: field("at") };
  return (
    <span class="segments">
      {number === 0 ? null : <a class="button" rel="prev"
        href={linkTo(["sweeps", sweep, number - 1], tab)}>‹ {number - 1}</a>}
      {following?.length === 0 ? null : <a class="button" rel="next"
        href={linkTo(["sweeps", sweep, number + 1], tab)}>{number + 1} ›</a>}
    </span>
  );
}

function Actions({ run, trial, hasChildren, allowed, act, onChange }:
  Props & Pick<ReturnType<typeof useAct>, "act">): JSX.Element {
  const reproduce = (place: string): Promise<void> => act(
    `Rerun ${run.name ?? "this trial"} with its original files and parameters?`, async () => {
      const made = await post<{ id: string }>(`${place}/reproduce`);
      location.hash = linkTo(["sweeps", made.id]);
      return undefined;
    });
  const command = commandFor(`reproduce ${run.run_id}`);
  return (
    <>
      {run.command === undefined ? null : <button onClick={() => {
        void act("", () => copy(shellLine(run)));
      }}>Copy command</button>}
      {trial === undefined || !allowed("run") ? null
        : command !== undefined
          ? <button onClick={() => void act("", () => offer(command))}>Reproduce</button>
        : <button {...availability("reproduce")}
          onClick={() => void reproduce(trial)}>Reproduce</button>}
      {trial === undefined ? null : <StopButton {...{ run, act, onChange }} />}
      {trial === undefined ? null : <ExclusionButton {...{ run, act, onChange }} />}
      <a class="button" href={linkTo(["compare"], { runs: run.run_id })}>Compare</a>
      {hasChildren ? <a class="button primary" href={linkTo(["sweeps", run.run_id])}>
        Analyze child runs</a> : null}
    </>
  );
}

function useCrumbs({ tracked, position }: Props): Crumb[] {
  const { data } = useLoad(async (signal) =>
    (tracked === undefined ? undefined : await crumbsOf(tracked, signal)), [tracked]);
  // A report has only its sweep. Otherwise the first level holds the line until all are known.
  return data ?? [window.winnowReport !== undefined && position !== undefined
    ? { label: "All trials", href: linkTo(["sweeps", position.sweep]) }
    : { label: "Experiments", href: linkTo(["experiments"]) }];
}

export function Header(props: Props): JSX.Element {
  const { run, tracked, state, position, onChange } = props;
  const { act, said } = useAct();
  const deleted = tracked?.info.lifecycle_stage === "deleted";
  const end = run.end_time ?? (state === "running" ? now() : undefined);
  const source = run.tags?.["winnow.continues.run"];
  const fixed = deleted || !props.allowed("edit");
  // A trial's `name` stays the reference that commands take.
  const name = [run.tags?.[NAME], run.name].find(Boolean) ?? run.run_id.slice(0, 8);
  const rename = (): Promise<void> => act("", async () => {
    const value = prompt("New name of this run:", name)?.trim() ?? "";
    if (value !== "" && value !== name) {
      await change("runs/set-tag", { run_id: run.run_id, key: NAME, value });
      onChange();
    }
    return undefined;
  });
  return (
    <>
      <PageHeader title={name} crumbs={useCrumbs(props)}
        badges={<>
          <Star run={run.run_id} starred={run.tags?.[STAR] === "true"}
            {...{ fixed, act, onChange }} />
          <StateBadge state={state} />{deleted ? <StateBadge state="deleted" /> : null}
          {name === run.name ? null : <span class="quiet">{run.name}</span>}
          {fixed ? null : <button class="plain" {...availability("track")}
            onClick={() => void rename()}>Rename</button>}</>}
        actions={<>
          {position === undefined ? null : <Neighbours position={position} />}
          {window.winnowReport === undefined ? <Actions {...props} act={act} /> : null}</>}>
        <Facts items={[
          ["Objective", run.value === undefined ? undefined
            : <strong><Value value={run.value} /></strong>],
          [run.mean_of ?? "Mean", run.mean === undefined ? undefined
            : <strong><Prose text={meanText(run)} /></strong>],
          ["Continues", source === undefined ? undefined
            : <a href={linkTo(["runs", source])}>{run.tags?.["winnow.continues"]}</a>],
          ["Model", run.model === undefined ? undefined
            : <Model run={run.run_id} model={run.model} />],
          ["Started", time(run.start_time)],
          ["Duration", end === undefined || run.start_time === undefined ? undefined
            : span(run.duration_ms ?? end - run.start_time)],
          ["Agent", run.attempts_list?.at(-1)?.agent],
          ["User", tracked?.info.user_id],
          ["Run ID", <span class="id">{run.run_id}</span>],
        ]} />
        {shellLine(run) === "" ? null : <pre class="command"><Prose text={shellLine(run)} /></pre>}
        {run.no_command === undefined ? null : <p>No command: {run.no_command}</p>}
        {said}
      </PageHeader>
      <ExclusionNotice run={run} />
      {deleted ? <DeletedNotice run={run.run_id} mayRestore={props.allowed("delete")}
        {...{ act, onChange }} /> : null}
    </>
  );
}
