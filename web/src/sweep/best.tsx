// SPDX-License-Identifier: Apache-2.0
// The headline of the sweep page: the best trial with its parameters, or the Pareto front.
import type { ComponentChildren, JSX } from "preact";
import { useAct } from "../act";
import { linkWith } from "../address";
import { count } from "../format";
import type { Trial } from "../types";
import { Card, Empty, Loading, Prose, Value } from "../ui";
import { fetchBest } from "./best_trials";
import type { Selection } from "./best_trials";
import type { Column, Columns } from "./columns";
import { GoalButtons } from "./objective";
import { compareLink, numberInStudy, paramsOf, trialLink, trialName } from "./subject";
import type { Subject } from "./subject";

const COMPARED = 3;
const FRONT_LISTED = 5;
const PARAMS_LISTED = 12;

async function compareBest(subject: Subject, selection: Selection = { filter: "", list: "" }):
Promise<undefined> {
  const best = await fetchBest(subject, selection, COMPARED);
  location.hash = compareLink(best.map((trial) => trial.run_id));
}

function FrontList({ subject, trials }: { subject: Subject; trials: Trial[] }): JSX.Element {
  const metrics = (subject.objectives ?? []).map(({ metric }) => metric);
  return (
    <>
      <div class="headline"><strong>{trials.length}</strong> on the Pareto front</div>
      {trials.slice(0, FRONT_LISTED).map((trial) => (
        <div key={trial.number} class="front-trial">
          <a href={trialLink(subject, trial)}>trial {trial.number}</a>
          <dl>{metrics.map((metric, i) => (
            <div key={i}><dt>{metric}</dt>
              <dd><Value value={i === 0 ? trial.value : trial.values?.[metric]} /></dd></div>
          ))}</dl>
        </div>
      ))}
    </>
  );
}

function Ties({ subject, trial, columns }: { subject: Subject; trial: Trial; columns: Columns }):
JSX.Element | null {
  const tied = columns.value.filter((value, row) =>
    value === trial.value && columns.ranked(row) && columns.state[row] === trial.state).length;
  return tied < 2 ? null : <p class="footnote">
    {columns.rows < columns.trials ? "At least " : ""}{count(tied, subject.noun)} share this value.
  </p>;
}

/** Of logged parameters, and of many, those that vary are listed. */
function BestTrial({ subject, trial, varying, columns }:
Pick<Props, "subject" | "varying" | "columns"> & { trial: Trial }): JSX.Element {
  const params = paramsOf(trial);
  const all = Object.keys(params);
  const names = (!subject.logged && all.length <= PARAMS_LISTED) || varying.length === 0 ? all
    : varying.map(({ name }) => name).filter((name) => all.includes(name));
  const listed = names.slice(0, PARAMS_LISTED);
  return (
    <>
      <div class="headline">
        <strong><Value value={trial.value} /></strong> <span class="quiet">{subject.metric}</span>
        <a href={trialLink(subject, trial)}>
          {trialName(subject, trial.number, trial.name) + numberInStudy(trial)}</a>
        {subject.logged ? null : <a href={trialLink(subject, trial, { at: "output" })}>output</a>}
      </div>
      {trial.state !== "pruned" ? null : <p class="footnote">It was pruned
        {subject.trials.finished === 0 ? ", and no trial has finished" : ""}.</p>}
      {columns === undefined ? null : <Ties {...{ subject, trial, columns }} />}
      <dl class="best-params">{listed.map((name) => (
        <div key={name}><dt>{name}</dt><dd><Value value={params[name]} /></dd></div>
      ))}</dl>
      {listed.length === all.length ? null : <a class="footnote" href={trialLink(subject, trial)}>
        {count(all.length - listed.length, "more parameter")}</a>}
    </>
  );
}

function NoBest({ subject, selection }: Pick<Props, "subject" | "selection">): JSX.Element {
  const { metric, noun, live, constraints, fidelity, trials } = subject;
  if (selection !== undefined && subject.best !== undefined) {
    return <Empty title={subject.objectives === undefined ? `No selected ${noun} has a result`
      : `No selected ${noun} is on the Pareto front`} />;
  }
  if (metric === "") {
    return <Empty title="No metrics" command={'mlflow.log_metric("accuracy", value)'}>
      Log a metric in each run to rank them.</Empty>;
  }
  if (!subject.ranked) {
    return (
      <div class="empty">
        <strong>Is a lower or a higher {metric} better?</strong>
        {window.winnowReport === undefined ? <GoalButtons subject={subject} />
          : "Create the report with --goal min or --goal max."}
      </div>
    );
  }
  return (
    <Empty title={`No result${live ? " yet" : ""}`}>
      {constraints !== undefined && trials.finished > 0 ? "No finished trial meets the constraints."
        : fidelity !== undefined && trials.finished > 0
          ? `No trial has finished with ${fidelity.parameter} = ${fidelity.full}.`
          : live ? `The best ${noun} appears when one finishes with a value of ${metric}.`
            : `No ${noun} finished with a value of ${metric}. Choose another metric, or open a ` +
              `${noun} in the table to see why.`}
    </Empty>
  );
}

interface Props {
  subject: Subject;
  /** The best trial or the Pareto front; undefined until it has arrived. */
  best: Trial[] | undefined;
  /** What `best` is limited to. */
  selection: Selection | undefined;
  /** The parameters that vary, the most important first. */
  varying: Column[];
  columns: Columns | undefined;
  children: ComponentChildren;
}

export function Best({ subject, best, selection, varying, columns, children }: Props):
JSX.Element {
  const { act, said } = useAct();
  const several = subject.objectives !== undefined;
  const title = several ? "Pareto front" : `Best ${subject.noun}`;
  const [first] = best ?? [];
  const compare = first === undefined || subject.trials.finished < COMPARED ? null
    : <button onClick={() => void act("", () => compareBest(subject, selection))}>
        Compare the best {COMPARED}</button>;
  return (
    <Card title={title} label={several ? title : title.toLowerCase()} actions={compare}
      note={selection === undefined ? undefined : "of the selection"}
      class={first === undefined ? "best-card" : "best-card found"}>
      {subject.best_mean === undefined || selection !== undefined ? null
        : <p><strong><Prose text={subject.best_mean} /></strong>{" "}
            <a href={linkWith({ plot: "table" })}>Table of means</a></p>}
      {best === undefined ? <Loading /> : first === undefined
        ? <NoBest {...{ subject, selection }} />
        : several ? <FrontList subject={subject} trials={best} />
          : <BestTrial {...{ subject, varying, columns }} trial={first} />}
      {said}
      {children}
    </Card>
  );
}
