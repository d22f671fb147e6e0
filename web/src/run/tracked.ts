// SPDX-License-Identifier: Apache-2.0
// A run as MLflow's API has it, and the way from its experiment down to it.
import { linkTo } from "../address";
import { ApiError, getTracking } from "../api";
import type { Crumb } from "../ui";

/** Deeper trees are abbreviated, because each level takes a request. */
const ANCESTORS_MAX = 32;

export interface Pair {
  key: string;
  value: string;
}

export interface DatasetInput {
  dataset: { name: string; digest: string; source_type?: string; source?: string;
    profile?: string; };
  tags?: Pair[];
}

export interface TrackedRun {
  info: { run_id: string; run_name?: string; experiment_id: string; user_id?: string;
    lifecycle_stage: string; artifact_uri?: string; };
  data: { tags?: Pair[] };
  inputs?: { dataset_inputs?: DatasetInput[]; model_inputs?: { model_id: string }[] };
  outputs?: { model_outputs?: { model_id: string; step?: number }[] };
}

export function tagOf(tags: Pair[] | undefined, key: string): string | undefined {
  return tags?.find((tag) => tag.key === key)?.value;
}

export async function getRun(id: string, signal?: AbortSignal): Promise<TrackedRun> {
  return (await getTracking<{ run: TrackedRun }>("runs/get", [["run_id", id]], signal)).run;
}

/** Turns "there is no such object" into undefined. */
export function unlessMissing(error: unknown): undefined {
  if (error instanceof ApiError && (error.status === 404 || error.status === 400)) {
    return undefined;
  }
  throw error;
}

function crumbOf(name: string, stage: string, href: string): Crumb {
  return { label: stage === "deleted" ? `${name} (deleted)` : name, href };
}

/** Outermost first. Any client can set a parent tag, so it can be dangling or form a cycle. */
async function ancestorsOf(run: TrackedRun, signal: AbortSignal): Promise<Crumb[]> {
  const crumbs: Crumb[] = [];
  const seen = new Set([run.info.run_id]);
  let id = tagOf(run.data.tags, "mlflow.parentRunId");
  while (id !== undefined && id !== "" && !seen.has(id)) {
    if (crumbs.length === ANCESTORS_MAX) {
      return [{ label: "…", href: linkTo(["runs", id]) }, ...crumbs];
    }
    seen.add(id);
    const parent = await getRun(id, signal).catch(unlessMissing);
    if (parent === undefined) {
      return [{ label: `${id.slice(0, 8)} (missing)` }, ...crumbs];
    }
    crumbs.unshift(crumbOf(parent.info.run_name ?? id.slice(0, 8), parent.info.lifecycle_stage,
      linkTo(["runs", id])));
    id = tagOf(parent.data.tags, "mlflow.parentRunId");
  }
  return crumbs;
}

/** The breadcrumbs of a run: its experiment and all its ancestors. */
export async function crumbsOf(run: TrackedRun, signal: AbortSignal): Promise<Crumb[]> {
  const id = run.info.experiment_id;
  const [{ experiment }, ancestors] = await Promise.all([
    getTracking<{ experiment: { name: string; lifecycle_stage: string } }>("experiments/get",
      [["experiment_id", id]], signal),
    ancestorsOf(run, signal)]);
  return [{ label: "Experiments", href: linkTo(["experiments"]) },
    crumbOf(experiment.name, experiment.lifecycle_stage, linkTo(["experiments", id])),
    ...ancestors];
}
