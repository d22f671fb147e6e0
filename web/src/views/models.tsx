// SPDX-License-Identifier: Apache-2.0
// The model registry: models, versions and the audit log.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { linkTo } from "../address";
import { useTracking } from "../answer";
import { getTracking } from "../api";
import { CompareButton } from "../compare/ticks";
import { Failure } from "../failure";
import { cell, time } from "../format";
import { Lineage } from "../lineage/trees";
import { useLoad } from "../load";
import { Monitoring } from "../models/monitoring";
import { Protections } from "../models/protection";
import type { Model } from "../models/protection";
import { Requests } from "../models/requests";
import { Served } from "../models/served";
import { VersionRow } from "../models/version";
import type { Version } from "../models/version";
import { Scroll } from "../scroll";
import { may } from "../session";
import { Card, Empty, Loading, PageHeader, useListing } from "../ui";

/** Shown at first, because each model and each version takes a request. */
const MODELS = 10;
const VERSIONS = 5;

interface Change {
  id: number;
  timestamp: number;
  version?: string;
  user_id?: string;
  action: string;
  request?: Record<string, unknown>;
}

interface Part {
  name: string;
  /** Grows with each change. */
  state: number;
}

interface ModelProps {
  model: Model;
  /** The number of the one version to list. */
  only: string | undefined;
  state: number;
  onChange: () => void;
}

function Versions({ model, state, only, onChange }: ModelProps): JSX.Element {
  const { name } = model;
  const filter = `name='${name.replaceAll("'", "''")}'` +
    (only === undefined ? "" : ` AND version_number = ${only}`);
  const [limit, setLimit] = useState(VERSIONS);
  const { data, error } = useLoad((signal) => getTracking<{ model_versions?: Version[] }>(
    "model-versions/search", [["filter", filter],
      ["order_by", "version_number DESC"], ["max_results", String(limit + 1)]], signal),
  [filter, state, limit]);
  if (data === undefined) {
    return error === undefined ? <Loading /> : <Failure error={error} />;
  }
  const versions = data.model_versions ?? [];
  if (versions.length === 0 && only !== undefined) {
    return <p class="quiet">This model has no version {only}.</p>;
  }
  return versions.length === 0
    ? <p class="quiet">No versions yet. Add one with <code>winnow models add NAME RUN</code>.</p>
    : (
      <>
        <Scroll label={`versions of ${name}`}><table class="rows versions">
          <thead><tr><th>Version</th><th>Stage</th><th>Aliases</th><th>Metrics</th><th>Check</th>
            {may("edit", "model", name) ? <th>Request</th> : null}
            <th>Run</th><th>Created</th><th>Description</th></tr></thead>
          <tbody>{versions.slice(0, limit).map((version) => (
            <VersionRow key={version.version} {...{ model, version, onChange }} />
          ))}</tbody>
        </table></Scroll>
        {versions.length < 2 ? null : <p class="more"><CompareButton noun="version" /></p>}
        {versions.length <= limit ? null : <p class="more"><button onClick={() => {
          setLimit(limit + 4 * VERSIONS);
        }}>Show older versions</button></p>}
      </>
    );
}

/** What was asked for, without what stands beside it. */
function detailsOf({ request = {} }: Change): string {
  return Object.entries(request).filter(([key]) => key !== "name" && key !== "version")
    .map(([key, value]) => `${key.replaceAll("_", " ")} ${cell(value)}`).join(", ");
}

function Log({ name, state }: Part): JSX.Element {
  const found = useTracking<{ events?: Change[] }>("registry-events/list",
    { name, max_results: "100" }, state);
  return (
    <Scroll low label={`changes of ${name}`}><table class="rows">
      <thead><tr><th>Time</th><th>User</th><th class="number">Version</th><th>Action</th>
        <th>Details</th></tr></thead>
      <tbody>{(found?.events ?? []).map((event) => (
        <tr key={event.id}><td class="quiet">{time(event.timestamp)}</td><td>{event.user_id}</td>
          <td class="number">{event.version}</td>
          <td>{event.action.replace("/", ": ").replaceAll("-", " ")}</td>
          <td class="words">{detailsOf(event)}</td></tr>
      ))}</tbody>
    </table></Scroll>
  );
}

function ModelPart(props: ModelProps): JSX.Element {
  const { model, state } = props;
  const [open, setOpen] = useState(false);
  const { name, description } = model;
  return (
    <Card flush title={<a href={linkTo(["models", name])}>{name}</a>} note={description}>
      <Protections model={model} />
      <Versions {...props} />
      <details class="audit" onToggle={(event) => {
        setOpen(event.currentTarget.open);
      }}>
        <summary>Audit log</summary>
        {open ? <Log name={name} state={state} /> : null}
      </details>
    </Card>
  );
}

async function allModels(signal: AbortSignal): Promise<Model[]> {
  const models: Model[] = [];
  let page: [string, string][] = [];
  do {
    const found = await getTracking<{ registered_models?: Model[]; next_page_token?: string }>(
      "registered-models/search", [["max_results", "1000"], ...page], signal);
    models.push(...found.registered_models ?? []);
    const { next_page_token: next = "" } = found;
    page = next === "" ? [] : [["page_token", next]];
  } while (page.length > 0);
  return models;
}

/** `path` is empty, the name of the only model to show, or NAME/versions/NUMBER. */
export function Models({ path: [only, part, number = ""] }: { path: string[] }): JSX.Element {
  const version = part === "versions" && /^\d+$/.test(number) ? number : undefined;
  const { data, error } = useLoad(allModels, []);
  const [state, setState] = useState(0);
  const onChange = (): void => {
    setState((before) => before + 1);
  };
  const models = (data ?? []).filter(({ name }) => only === undefined || name === only);
  const { shown, search, footer } = useListing(models, ({ name }) => name, "models", MODELS);
  return (
    <>
      <PageHeader title={only ?? "Models"} actions={version === undefined ? search
        : <a class="button" href={linkTo(["models", only ?? ""])}>All versions</a>}
        crumbs={only === undefined ? [] : [{ label: "Models", href: linkTo(["models"]) }]} />
      {models.length === 0 ? null : <Requests {...{ only, state, onChange }} />}
      {only === undefined ? <Served /> : null}
      {data !== undefined ? null : error === undefined ? <Loading /> : <Failure error={error} />}
      {data === undefined || models.length > 0 ? null : (
        <Card><Empty command="winnow models add NAME RUN"
          title={only === undefined ? "No registered models yet" : "No model has this name"}>
          Register the model of a run with this command, or with{" "}
          <code>mlflow.register_model()</code>.</Empty></Card>
      )}
      {shown.map((model) =>
        <ModelPart key={model.name} only={version} {...{ model, state, onChange }} />)}
      {only === undefined ? null : <Monitoring model={only} number={version} />}
      {only === undefined || version === undefined ? null
        : <Lineage of={{ model: only, version }} />}
      {footer}
    </>
  );
}
