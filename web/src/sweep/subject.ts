// SPDX-License-Identifier: Apache-2.0
// The subject of the sweep page: a sweep, a logged run with children, or an experiment. The members
// of all three are called trials in the code, and logged ones are called runs on the page.
import { address, field, linkTo } from "../address";
import { useAnswer, useChanges, useSteps } from "../answer";
import type { Answer } from "../answer";
import { get } from "../api";
import { SLOW_MS } from "../live";
import type { Summary, Sweep, Trial } from "../types";

export interface Subject extends Sweep, Omit<Summary, keyof Sweep> {
  /** It is not one of winnow's sweeps. */
  logged: boolean;
  noun: "trial" | "run";
  /** The metric and the goal are known, so there can be a best trial. */
  ranked: boolean;
  live: boolean;
  /** `metric` and `goal` for all requests about it. */
  objective: Record<string, string>;
}

/** The metric and the goal that the URL specifies. */
export function requestedObjective(): Record<string, string> {
  return Object.fromEntries([...address.value.fields]
    .filter(([name]) => name === "metric" || name === "goal"));
}

/** `metric` is "" if no run has one. */
export function subjectOf(summary: Summary): Subject {
  const { kind = "sweep", metric = "", goal = "min", state, trials } = summary;
  const logged = kind !== "sweep" && kind !== "matrix";
  const ranked = metric !== "" && summary.goal_source !== "unknown";
  // Guesses are repeated in each request, or new runs could change them between two requests.
  const specified = (source: Summary["goal_source"]): boolean => (source ?? "file") !== "file";
  return {
    ...summary, metric, goal, logged, ranked,
    noun: logged ? "run" : "trial",
    live: summary.interrupted !== true && (state === "running" || trials.running > 0),
    objective: {
      ...(metric !== "" && specified(summary.metric_source) ? { metric } : {}),
      ...(ranked && specified(summary.goal_source) ? { goal } : {}),
    },
  };
}

export function trialCount({ trials }: Subject): number {
  return Object.values(trials).reduce((sum, number) => sum + number, 0);
}

/** Grows whenever a trial starts or ends, and falls with a retry. */
function activity(subject: Subject): number {
  const { queued, running } = subject.trials;
  return 2 * (trialCount(subject) - queued) - running;
}

/** While runs change, the pause between two analyses of all of them grows with their number. */
const PAUSE_MS_PER_RUN = 0.5;

/** Each grows when something has to be requested again. */
interface Versions {
  /** The rows on the screen. */
  version: number;
  /** Plots, findings and the order of the whole table. */
  step: number;
  /** The importance of the parameters, which costs most. */
  modelStep: number;
}

/** A sweep's results change only with its counts, but logged runs can change at any time. */
export function useVersions(subject: Subject): Versions {
  const { live, trials } = subject;
  // An interruption changes the rows, but no count.
  const interruptions = useChanges(String(subject.interrupted), 0);
  // Nor does a retry that is over before the next summary.
  const exclusions = useChanges(String([subject.excluded, subject.end_time]), 0);
  const starts = useChanges(String(activity(subject)), 0);
  const counted = { version: starts + interruptions + exclusions,
    step: useSteps(activity(subject), 0.02, !live) + exclusions,
    modelStep: useSteps(trials.finished + trials.pruned, 0.1, !live) + exclusions };
  const version = useChanges(subject.version, 0) + interruptions;
  const step = useChanges(subject.version, live ? PAUSE_MS_PER_RUN * trialCount(subject) : 0);
  return subject.version === undefined ? counted : { version, step, modelStep: step };
}

/** The parameters for display: `True` and `None` as they were logged. */
export function paramsOf(trial: Trial): Record<string, unknown> {
  return { ...trial.params, ...trial.param_texts };
}

type Fields = Record<string, string | number>;

export function query<T>(subject: Subject, route: string, fields: Fields = {},
                         signal?: AbortSignal): Promise<T> {
  return get<T>(`sweeps/${subject.id}/${route}`, { ...subject.objective, ...fields }, signal);
}

/** Requests nothing without a route. Each `version` reloads immediately, other changes later. */
export function useQuery<T>(subject: Subject, route: string | undefined, fields: Fields,
                            version: string | number | undefined, every = 0): Answer<T> {
  return useAnswer<T>(route === undefined ? undefined : `sweeps/${subject.id}/${route}`,
    { ...subject.objective, ...fields }, { pause: SLOW_MS, every }, version);
}

export function trialName(subject: Subject, number: number, name?: string | null): string {
  return subject.logged && name !== undefined && name !== null && name !== "" ? name
    : `${subject.noun} ${number}`;
}

/** Optuna scripts print this number, and name their files after it. */
export function numberInStudy({ study_number: number }: Trial): string {
  return number === undefined ? "" : ` (${number} in the study)`;
}

export function trialLink(subject: Subject, trial: Trial, fields: Record<string, string> = {}):
string {
  return linkTo(subject.logged ? ["runs", trial.run_id] : ["sweeps", subject.id, trial.number],
    fields);
}

export async function openTrial(subject: Subject, number: number): Promise<void> {
  const [trial] = subject.logged
    ? await query<Trial[]>(subject, "rows", { numbers: number }).catch(() => []) : [];
  location.hash = trial === undefined ? linkTo(["sweeps", subject.id, number])
    : trialLink(subject, trial);
}

/** It takes the baseline along. */
export function compareLink(runs: string[], fields: Record<string, string> = {}): string {
  const baseline = field("baseline");
  return linkTo(["compare"],
    { runs: runs.join(","), ...fields, ...baseline === "" ? {} : { baseline } });
}
