// SPDX-License-Identifier: Apache-2.0
// The datasets that a run used, and the models that it used, logged and registered.
import type { JSX } from "preact";
import { linkTo } from "../address";
import { getTracking } from "../api";
import { Failure } from "../failure";
import { cell } from "../format";
import { useLoad } from "../load";
import type { Version } from "../models/version";
import { Scroll } from "../scroll";
import { Card } from "../ui";
import { tagOf, unlessMissing } from "./tracked";
import type { TrackedRun } from "./tracked";

/** Each takes a request, and a run can log a model in every epoch. */
const MODELS_MAX = 20;

/** Clients put JSON into strings, but nothing makes them. */
function parsed(text: string | undefined): unknown {
  try {
    return JSON.parse(text ?? "");
  } catch {
    return text;
  }
}

/** `{"num_rows": 150}` as "num rows 150". */
function described(text: string | undefined): string {
  const value = parsed(text);
  return typeof value !== "object" || value === null ? cell(value) : Object.entries(value)
    .map(([name, part]) => `${name.replaceAll("_", " ")} ${cell(part)}`).join(", ");
}

export function Datasets({ run }: { run: TrackedRun }): JSX.Element | null {
  const inputs = run.inputs?.dataset_inputs ?? [];
  return inputs.length === 0 ? null : (
    <Card flush title="Datasets" note={inputs.length}>
      <Scroll low label="datasets"><table class="rows">
        <thead><tr><th>Dataset</th><th>Used for</th><th>Profile</th><th>Source</th></tr></thead>
        <tbody>{inputs.map(({ dataset, tags }, i) => (
          <tr key={i}>
            <th scope="row">{window.winnowReport !== undefined ? dataset.name
              : <a href={linkTo(["data", dataset.digest])}>{dataset.name}</a>}{" "}
              <span class="id quiet">{dataset.digest}</span></th>
            <td>{tagOf(tags, "mlflow.data.context")}</td>
            <td class="words">{described(dataset.profile)}</td>
            <td class="words" title={dataset.source}>{dataset.source_type === "code" ? "code"
              : described(dataset.source)}</td>
          </tr>
        ))}</tbody>
      </table></Scroll>
    </Card>
  );
}

interface Model {
  name: string;
  role: string;
  /** What MLflow's `load_model` takes. */
  uri: string;
  href?: string;
}

async function loggedModel(id: string, role: string, signal: AbortSignal): Promise<Model> {
  const found = await getTracking<{ model: { info: { name: string } } }>(
    `logged-models/${encodeURIComponent(id)}`, [], signal).catch(unlessMissing);
  return { name: found?.model.info.name ?? "(deleted)", role, uri: `models:/${id}` };
}

/** MLflow 2 lists a run's models in a tag. */
function modelsInTag({ info, data }: TrackedRun): Model[] {
  const history = parsed(tagOf(data.tags, "mlflow.log-model.history"));
  const entries = Array.isArray(history) ? history as ({ artifact_path?: unknown } | null)[] : [];
  return entries.map((entry) => entry?.artifact_path).filter((path) => typeof path === "string")
    .map((path) => ({ name: path, role: "logged", uri: `runs:/${info.run_id}/${path}` }));
}

async function modelsOf(run: TrackedRun, signal: AbortSignal):
Promise<{ models: Model[]; total: number }> {
  const roles = new Map([
    ...(run.inputs?.model_inputs ?? []).map(({ model_id: id }) => [id, "input"] as const),
    ...(run.outputs?.model_outputs ?? []).map(({ model_id: id }) => [id, "logged"] as const)]);
  const [{ model_versions: versions = [] }, ...logged] = await Promise.all([
    getTracking<{ model_versions?: Version[] }>("model-versions/search",
      [["filter", `run_id='${run.info.run_id}'`]], signal),
    ...[...roles].slice(-MODELS_MAX).map(([id, role]) => loggedModel(id, role, signal))]);
  const registered = versions.map(({ name, version }) => ({ name: `${name}, version ${version}`,
    role: "registered", uri: `models:/${name}/${version}`, href: linkTo(["models", name]) }));
  const models = [...registered, ...logged, ...modelsInTag(run)];
  return { models, total: models.length + roles.size - logged.length };
}

export function RunModels({ run }: { run: TrackedRun }): JSX.Element | null {
  const { data, error } = useLoad((signal) => modelsOf(run, signal), [run]);
  if (error !== undefined) {
    return <Card title="Models"><Failure error={error} /></Card>;
  }
  const { models = [], total = 0 } = data ?? {};
  return total === 0 ? null : (
    <Card flush title="Models"
      note={total > models.length ? `${models.length} of ${total}` : total}>
      <Scroll low label="models"><table class="rows">
        <thead><tr><th>Model</th><th>Role</th><th>URI</th></tr></thead>
        <tbody>{models.map(({ name, role, uri, href }, i) => (
          <tr key={i}>
            <th scope="row" class="words">{href === undefined ? name : <a href={href}>{name}</a>}
            </th>
            <td>{role}</td><td class="words id">{uri}</td>
          </tr>
        ))}</tbody>
      </table></Scroll>
    </Card>
  );
}
