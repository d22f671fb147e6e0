// SPDX-License-Identifier: Apache-2.0
// The metrics of a logged model or a model version, for a cell of a table.
import type { JSX } from "preact";
import { get, getTracking } from "../api";
import { byName } from "../format";
import { useLoad } from "../load";
import { unlessMissing } from "../run/tracked";
import type { RunDetails } from "../types";
import { Value } from "../ui";

const SHOWN = 3;

export interface ModelMetric {
  key: string;
  value: number | string;
  step?: number;
  timestamp?: number;
  dataset_name?: string;
}

type Named = [string, unknown];

/** A logged model has every point that was logged for it; this keeps the last on each dataset. */
function lastValues(metrics: ModelMetric[] = []): Named[] {
  const points = metrics.toSorted((a, b) =>
    (a.step ?? 0) - (b.step ?? 0) || (a.timestamp ?? 0) - (b.timestamp ?? 0));
  return [...new Map(points.map(({ key, value, dataset_name: on }) =>
    [key + (on === undefined ? "" : ` on ${on}`), value]))];
}

function MetricList({ values }: { values: Named[] }): JSX.Element {
  const lines = values.filter(([name]) => !name.startsWith("system/"))
    .toSorted(([a], [b]) => Number(a.includes("/")) - Number(b.includes("/")) ||
      byName(a, b))
    .map(([name, value]) => (
      <div key={name}><span class="quiet">{name}</span> <Value value={value} /></div>));
  return (
    <>
      {lines.slice(0, SHOWN)}
      {lines.length <= SHOWN ? null
        : <details><summary>{lines.length - SHOWN} more</summary>{lines.slice(SHOWN)}</details>}
    </>
  );
}

export interface MeasuredModel {
  info: { creation_timestamp_ms?: number; source_run_id?: string };
  data?: { metrics?: ModelMetric[]; params?: { key: string; value: string }[] };
}

/** The metrics that were logged for the model on purpose, or else the results of the run. Unless
 * `log_model` gets a step, it attaches the run's earlier points of step 0. */
async function resultsOf(model: MeasuredModel | undefined, run: string, signal: AbortSignal):
Promise<Named[]> {
  const all = model?.data?.metrics ?? [];
  const own = lastValues(all.filter(({ step = 0, timestamp = 0 }) =>
    step !== 0 || timestamp >= (model?.info.creation_timestamp_ms ?? 0)));
  const details = own.length > 0 || run === "" ? undefined
    : await get<RunDetails>(`runs/${run}`, {}, signal).catch(unlessMissing);
  const results = own.length > 0 ? own : Object.entries(details?.metrics ?? {});
  return results.length > 0 ? results : lastValues(all);
}

export function ModelMetrics({ model }: { model: MeasuredModel }): JSX.Element {
  const { data = [] } = useLoad((signal) =>
    resultsOf(model, model.info.source_run_id ?? "", signal), [JSON.stringify(model)]);
  return <MetricList values={data} />;
}

/** `source` may name a logged model, which can have parameters of its own. */
export async function loadVersionValues(source: string, run: string, signal: AbortSignal):
Promise<{ metrics: Named[]; params: Named[] }> {
  const id = /\bm-[0-9a-f]{32}\b/.exec(source)?.[0];
  const logged = id === undefined ? undefined
    : await getTracking<{ model: MeasuredModel }>(`logged-models/${id}`, [], signal)
      .catch(unlessMissing);
  return { metrics: await resultsOf(logged?.model, run, signal),
    params: (logged?.model.data?.params ?? []).map(({ key, value }) => [key, value]) };
}

export function VersionMetrics({ source = "", run = "" }:
{ source: string | undefined; run: string | undefined }): JSX.Element {
  const { data } = useLoad((signal) => loadVersionValues(source, run, signal), [source, run]);
  return <MetricList values={data?.metrics ?? []} />;
}
