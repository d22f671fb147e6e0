// SPDX-License-Identifier: Apache-2.0
// The top of the sweep page: the subject's name, progress, objective and actions.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { commandFor, offer, useAct } from "../act";
import { linkTo } from "../address";
import { useAnswer } from "../answer";
import { post } from "../api";
import { now } from "../connection";
import { count, span } from "../format";
import { SLOW_MS } from "../live";
import { useLoad } from "../load";
import { DeletedNotice } from "../run/deleted";
import { Notes } from "../run/notes";
import { Star, STAR } from "../run/star";
import { crumbsOf, getRun } from "../run/tracked";
import { availability, useExperimentRights, useSweepRights } from "../session";
import type { Sweep, TrialState } from "../types";
import { PageHeader, StateBadge, stateOf, Swatch } from "../ui";
import type { Crumb } from "../ui";
import { Edit } from "./edit";
import { Objective } from "./objective";
import { Size, useSizes } from "./sizes";
import { trialCount } from "./subject";
import type { Subject } from "./subject";

interface Action {
  verb: string;
  label: string;
  question: string;
  /** The command line that replaces it while nothing would run the trials. */
  command?: string | undefined;
}

function actionsOf(sweep: Sweep, mayRun: boolean): Action[] {
  const { name, trials, state } = sweep;
  const actions: Action[] = [];
  const id = sweep.id.slice(0, 8);
  if (state === "running" && sweep.interrupted !== true) {
    actions.push({ verb: "pause", label: "Pause",
      question: `Pause ${name}? Running trials continue.` });
  }
  const command = commandFor(`resume ${id}`);
  const isIdle = sweep.interrupted === true && command !== undefined;
  if ((state === "paused" || state === "stopped" || isIdle) && mayRun) {
    actions.push({ verb: "resume", label: "Resume", question: `Resume ${name}?`, command });
  }
  if (state === "running" || state === "paused") {
    actions.push({ verb: "stop", label: "Stop", question: `Stop ${name} and its trials?` });
  }
  if (trials.failed > 0 && mayRun) {
    actions.push({ verb: "retry", label: `Retry ${trials.failed} failed`,
      question: `Retry ${trials.failed} failed trials of ${name}?`,
      command: commandFor(`retry ${id}`, `resume ${id}`) });
  }
  return actions;
}

const STATE_COLORS: [TrialState, string][] = [["finished", "var(--finished)"],
  ["pruned", "var(--pruned)"], ["failed", "var(--failed)"], ["cancelled", "var(--quiet)"],
  ["running", "var(--running)"], ["queued", "var(--line-strong)"]];

function Progress({ subject }: { subject: Subject }): JSX.Element {
  const { trials, noun, start_time: start, end_time: end, interrupted, waiting } = subject;
  const states = STATE_COLORS.filter(([state]) => trials[state] > 0);
  const { total = 0, left_ms: left } = subject;
  const done = trials.finished + trials.pruned;
  const isOver = subject.state === "finished";
  const rest = isOver ? 0 : total - done - trials.running;
  const sizes = useSizes(subject.kind === "experiment" ? [] : [subject]);
  return (
    <div class="progress">
      <strong>{done >= total || isOver ? count(trialCount(subject), noun)
        : `${done.toLocaleString("en-US")} of ${count(total, noun)}`}</strong>
      {states.length === 0 ? null : <span class="shares">{states.map(([state, background]) =>
        <span key={state} style={{ background, flexGrow: trials[state] }} />)}
        {rest <= 0 ? null : <span style={{ background: "var(--line)", flexGrow: rest }} />}</span>}
      {states.map(([state, color]) => (
        <span key={state}><Swatch color={color} />{trials[state].toLocaleString("en-US")}{" "}
          {stateOf({ state, interrupted, waiting })}</span>
      ))}
      {subject.excluded === undefined ? null
        : <span>of which {subject.excluded.toLocaleString("en-US")} excluded or deleted</span>}
      {start === undefined || (end === undefined && !subject.live) ? null
        : <span class="quiet">{span((end ?? now()) - start)}</span>}
      {left === undefined || waiting !== undefined ? null
        : <span>about {span(Math.max(1000, left))} left</span>}
      <span class="quiet"><Size of={sizes[subject.id]} after=" on disk" /></span>
    </div>
  );
}

const ALLOCATION_POLL_MS = 30_000;

/** Only a sweep that ran in a pool has one. */
function Allocation({ subject: { id, live } }: { subject: Subject }): JSX.Element | null {
  const { data } = useAnswer<{ text?: string; advice?: string }>(`sweeps/${id}/allocation`, {},
    { pause: ALLOCATION_POLL_MS, every: live ? ALLOCATION_POLL_MS : 0 }, String(live));
  return data?.text === undefined ? null : <>
    <p class="quiet">Allocation: {data.text}</p>
    {data.advice === undefined ? null : <p class="notice">{data.advice}</p>}
  </>;
}

/** The experiment and the ancestors. A report has none of them. */
function useCrumbs({ kind, id }: Subject): Crumb[] {
  const top = window.winnowReport === undefined
    ? [{ label: "Experiments", href: linkTo(["experiments"]) }] : [];
  const { data } = useLoad(async (signal) => (kind === "experiment" || top.length === 0 ? top
    : crumbsOf(await getRun(id, signal), signal)), [id], { pause: SLOW_MS });
  return data ?? top;
}

/** What its star and note need; undefined for an experiment and in a report. */
function useTags({ kind, id }: Subject):
Parameters<typeof Notes>[0] & { deleted: boolean; mayRestore: boolean } | undefined {
  const [version, setVersion] = useState(0);
  const isRun = kind !== "experiment" && window.winnowReport === undefined;
  const { data } = useLoad(async (signal) => (isRun ? await getRun(id, signal) : undefined),
    [id, version]);
  const allowed = useExperimentRights(data === undefined ? [] : [data.info.experiment_id]);
  return data && { run: data.info.run_id,
    tags: Object.fromEntries((data.data.tags ?? []).map(({ key, value }) => [key, value])),
    deleted: data.info.lifecycle_stage === "deleted", mayRestore: allowed("delete"),
    fixed: !allowed("edit") || data.info.lifecycle_stage === "deleted",
    onChange: () => {
      setVersion((before) => before + 1);
    } };
}

function LoggedLinks({ subject: { kind, id, experiment_id = "" } }: { subject: Subject }):
JSX.Element {
  return kind === "run" ? <a class="button" href={linkTo(["runs", id])}>Parent run</a>
    : <a class="button" href={linkTo(["experiments", experiment_id])}>All runs</a>;
}

export function Header({ subject }: { subject: Subject }): JSX.Element {
  const { act, said } = useAct();
  const [edits, setEdits] = useState(false);
  const crumbs = useCrumbs(subject);
  const tagged = useTags(subject);
  const state = stateOf(subject);
  const isMatrix = subject.kind === "matrix";
  const rights = useSweepRights(subject.logged ? undefined : subject.first_cell ?? subject.id);
  const perform = ({ verb, question, command }: Action): Promise<void> =>
    (command !== undefined ? act("", () => offer(command)) : act(question, async () => {
      await post(`sweeps/${subject.id}/${verb}`);
      return undefined;
    }));
  const controls = !rights.control || tagged?.deleted === true ? null : (
    <>
      {actionsOf(subject, rights.run).map((action) => (
        <button key={action.verb} {...availability(action.verb)}
          onClick={() => void perform(action)}>{action.label}</button>
      ))}
      {rights.run && !isMatrix && <button aria-expanded={edits} {...availability("edit")}
        onClick={() => {
          setEdits(!edits);
        }}>Edit</button>}
    </>
  );
  return (
    <PageHeader title={subject.name} crumbs={crumbs}
      badges={subject.kind === "experiment" ? <span class="badge">experiment</span> : <>
        {tagged && <Star {...tagged} starred={tagged.tags[STAR] === "true"} act={act} />}
        <StateBadge state={tagged?.deleted === true ? "deleted" : state} />
        {state === "running" ? null : <span class="quiet">{subject.waiting ?? subject.cause}</span>}
        {subject.next === undefined ? null
          : <span class="quiet">Continue with {subject.next}</span>}
      </>}
      actions={window.winnowReport !== undefined ? null
        : subject.logged ? <LoggedLinks subject={subject} /> : controls}>
      <div class="sweep-facts"><Progress subject={subject} />
        {tagged && <Notes {...tagged} bare />}
        {isMatrix ? null : <Objective subject={subject} />}</div>
      {subject.gpu_sharing === undefined ? null : <p class="quiet">{subject.gpu_sharing}</p>}
      {subject.logged || isMatrix ? null : <Allocation subject={subject} />}
      {tagged?.deleted === true ? <DeletedNotice {...tagged} act={act} /> : null}
      {said}
      {edits ? <Edit sweep={subject} onClose={() => {
        setEdits(false);
      }} /> : null}
    </PageHeader>
  );
}
