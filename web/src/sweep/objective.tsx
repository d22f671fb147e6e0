// SPDX-License-Identifier: Apache-2.0
// The choice of the metric and the goal by which trials are ranked. It is in the URL, and for
// logged runs also in tags, so that the command line and other users get the same result.
import type { JSX } from "preact";
import { address, choose } from "../address";
import { change } from "../api";
import { ZOOM_PREFIX } from "../plots/plot";
import { whyUnavailable } from "../session";
import { MetricPicker } from "./metric_picker";
import { RANGE_PREFIX, VALUE } from "./selection";
import type { Subject } from "./subject";

const METRIC_TAG = "winnow.objective.metric";
const GOAL_TAG = "winnow.objective.goal";

/** Tags are written in the order of the choices. */
let writing: Promise<unknown> = Promise.resolve();

function writeTag({ kind, id, experiment_id = "" }: Subject, key: string, value: string):
Promise<unknown> {
  return kind === "run" ? change("runs/set-tag", { run_id: id, key, value })
    : change("experiments/set-experiment-tag", { experiment_id, key, value });
}

/** The old goal is cleared first, so that it is never applied to the new metric. */
async function remember(subject: Subject, metric: string, goal: string): Promise<void> {
  await writeTag(subject, GOAL_TAG, "");
  await writeTag(subject, METRIC_TAG, metric);
  if (goal !== "") {
    await writeTag(subject, GOAL_TAG, goal);
  }
}

/** Without a goal the server guesses one. Ranges and zooms of the old metric are dropped. */
export function chooseObjective(subject: Subject, metric: string, goal: string): void {
  const outdated = [...address.value.fields.keys()].filter((field) => metric !== subject.metric &&
    (field === RANGE_PREFIX + VALUE || field.startsWith(ZOOM_PREFIX)));
  choose({ ...Object.fromEntries(outdated.map((field) => [field, ""])), metric, goal });
  // Without permission to write, the choice is only in the URL.
  if (subject.logged && whyUnavailable("track") === undefined) {
    writing = writing.then(() => remember(subject, metric, goal)).catch(() => undefined);
  }
}

export function GoalButtons({ subject }: { subject: Subject }): JSX.Element {
  const button = (goal: string, label: string): JSX.Element => (
    <button aria-pressed={subject.ranked && subject.goal === goal} onClick={() => {
      chooseObjective(subject, subject.metric, goal);
    }}>{label}</button>
  );
  return (
    <span class="segments" role="group" aria-label="goal">
      {button("min", "Minimize")}{button("max", "Maximize")}
    </span>
  );
}

function guessNote({ metric_source: metric, goal_source: goal }: Subject): string | undefined {
  return metric === "guessed" ? (goal === "guessed" ? "metric and goal guessed" : "metric guessed")
    : goal === "guessed" ? "goal guessed" : undefined;
}

export function Objective({ subject }: { subject: Subject }): JSX.Element | null {
  const { metric, goal, logged, ranked, metric_source: source } = subject;
  const guess = guessNote(subject);
  const remembers = logged && whyUnavailable("track") === undefined;
  const fromFile = subject.goal_source === "file";
  const direction = goal === "min" ? "Minimize" : "Maximize";
  if (metric === "") {
    return null;
  }
  return (
    <div class="objective" role="group" aria-label="objective">
      {guess === undefined ? null : <span class="badge warn">{guess}</span>}
      {window.winnowReport !== undefined ? <span>{ranked ? direction : ""} {metric}</span> : (
        <>
          {guess === undefined || !remembers || !ranked ? null
            : <button class="plain" title="Remember this metric and goal" onClick={() => {
                chooseObjective(subject, metric, goal);
              }}>Confirm</button>}
          {logged || (source ?? "file") === "file" ? null : <button class="plain" onClick={() => {
            chooseObjective(subject, "", "");
          }}>Back to the sweep's objective</button>}
          {fromFile ? <span class="quiet">{direction}</span>
            : ranked ? <GoalButtons subject={subject} /> : null}
          <MetricPicker subject={subject} label="objective metric" value={metric}
            onChoose={(chosen) => {
              chooseObjective(subject, chosen, "");
            }} />
        </>
      )}
    </div>
  );
}
