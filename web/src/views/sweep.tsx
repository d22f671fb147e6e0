// SPDX-License-Identifier: Apache-2.0
// The analysis of a sweep or matrix, of a run with children or of an experiment.
import type { JSX } from "preact";
import { linkTo } from "../address";
import { useAnswer } from "../answer";
import { Failure } from "../failure";
import { shortened } from "../format";
import { Lineage } from "../lineage/trees";
import { FAST_MS, NORMAL_MS } from "../live";
import type { Pace } from "../live";
import { useMemory } from "../memory";
import { Analysis } from "../sweep/analysis";
import { Header } from "../sweep/header";
import { Matrix } from "../sweep/matrix";
import { requestedObjective, subjectOf, trialCount } from "../sweep/subject";
import type { Subject } from "../sweep/subject";
import { useWaiting } from "../sweep/waiting";
import type { Summary } from "../types";
import { Card, Empty, Loading, Prose, stateOf } from "../ui";

/** The estimate of the remaining time changes without the store. */
const ESTIMATE_MS = 5000;

/** The summary of logged runs costs the server more. */
function paceOf({ kind, state, interrupted }: Summary): Pace {
  return kind !== undefined && kind !== "sweep" ? { pause: NORMAL_MS }
    : { pause: FAST_MS, every: state === "running" && interrupted !== true ? ESTIMATE_MS : 0 };
}

function NoTrials({ subject: { logged, live, name } }: { subject: Subject }): JSX.Element {
  return (
    <Card>
      {logged ? <Empty title="No runs to analyze" command="with mlflow.start_run(nested=True): …">
        Log one run for each set of parameters.</Empty>
        : <Empty title="No trials yet" command={`winnow explain ${name}`}>
            {live ? "Trials start when an agent has a free slot. " : ""}
            This command prints what the sweep is waiting for:</Empty>}
    </Card>
  );
}

export function SweepView({ path: [id = "last"] }: { path: string[] }): JSX.Element {
  const requested = requestedObjective();
  const { data, error } = useAnswer<Summary>(`sweeps/${encodeURIComponent(id)}/summary`,
    { ...requested, plotted: 1 }, paceOf);
  useMemory(data?.id);
  const plain = data && subjectOf(data);
  const withReason = useWaiting(plain?.logged === false ? [plain] : []);
  const subject = plain && withReason(plain);
  const failure = error && (
    <>
      <Failure error={error} />
      {Object.keys(requested).length === 0 ? null
        : <p><a href={linkTo(["sweeps", id])}>Use the default metric and goal</a></p>}
    </>
  );
  if (subject === undefined) {
    return failure ?? <Loading />;
  }
  if (subject.kind === "matrix") {
    return <><Header subject={subject} />{failure}<Matrix subject={subject} /></>;
  }
  const { notes = [], metric, goal, ranked } = subject;
  return (
    <>
      <Header subject={subject} />
      {failure}
      {notes.length === 0 ? null : <ul class="notice subject-notes" aria-label="notes">
        {notes.map((note) => <li key={note}><Prose text={shortened(note)} /></li>)}</ul>}
      {trialCount(subject) === 0 ? <NoTrials subject={subject} />
        : <Analysis key={JSON.stringify([subject.id, metric, goal, ranked])} subject={subject} />}
      {subject.logged ? null : <Lineage of={{ run: subject.id }} version={stateOf(subject)} />}
    </>
  );
}
