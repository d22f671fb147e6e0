// SPDX-License-Identifier: Apache-2.0
// The model registry: models, versions and the audit log.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useTracking } from "../answer";
import { cell, time } from "../format";
import { Heading } from "../heading";
import { Served } from "../models/served";
import { VersionRow } from "../models/version";
import type { Version } from "../models/version";
import { Scroll } from "../scroll";

interface Model {
  name: string;
  description?: string;
}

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

function Versions({ name, state, onChange }: Part & { onChange: () => void }): JSX.Element {
  const filter = `name='${name.replaceAll("'", "''")}'`;
  const found = useTracking<{ model_versions?: Version[] }>("model-versions/search",
    { filter, order_by: "version_number DESC" }, state);
  return (
    <Scroll label={`versions of ${name}`}><table class="rows">
      <thead><tr><th class="number">version</th><th>stage</th><th>aliases</th>
        <th>check</th><th>requests</th><th>run</th><th>created</th><th>description</th></tr></thead>
      <tbody>{(found?.model_versions ?? []).map((version) => (
        <VersionRow key={version.version} {...{ version, state, onChange }} />
      ))}</tbody>
    </table></Scroll>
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
      <thead><tr><th>time</th><th>user</th><th class="number">version</th><th>action</th>
        <th>details</th></tr></thead>
      <tbody>{(found?.events ?? []).map((event) => (
        <tr key={event.id}><td>{time(event.timestamp)}</td><td>{event.user_id}</td>
          <td class="number">{event.version}</td>
          <td>{event.action.replace("/", ": ").replaceAll("-", " ")}</td>
          <td class="words">{detailsOf(event)}</td></tr>
      ))}</tbody>
    </table></Scroll>
  );
}

function ModelPart({ model }: { model: Model }): JSX.Element {
  const [state, setState] = useState(0);
  const [open, setOpen] = useState(false);
  const { name, description } = model;
  return (
    <section>
      <h2>{name}</h2>
      {description === undefined || description === "" ? null : <p>{description}</p>}
      <Versions name={name} state={state} onChange={() => {
        setState(state + 1);
      }} />
      <details onToggle={(event) => {
        setOpen(event.currentTarget.open);
      }}>
        <summary>Audit log</summary>
        {open ? <Log name={name} state={state} /> : null}
      </details>
    </section>
  );
}

export function Models(): JSX.Element {
  const found = useTracking<{ registered_models?: Model[] }>("registered-models/search", {});
  const models = found?.registered_models ?? [];
  return (
    <>
      <Heading text="Models" />
      <Served />
      {found === undefined || models.length > 0 ? null
        : <p class="quiet">No model yet. Register one with
            <code> winnow models add NAME RUN</code>.</p>}
      {models.map((model) => <ModelPart key={model.name} model={model} />)}
    </>
  );
}
