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
export function lastValues(metrics: ModelMetric[] = []): Named[] {
  const points = metrics.toSorted((a, b) =>
    (a.step ?? 0) - (b.step ?? 0) || (a.timestamp ?? 0) - (b.timestamp ?? 0));
  return [...new Map(points.map(({ key, value, dataset_name: on }) =>
    [key + (on === undefined ? "" : ` on ${on}`), value]))];
}

export function MetricList({ values }: { values: Named[] }): JSX.Element {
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

/** Those of the logged model that `source` names, or else those of the run. */
export function VersionMetrics({ source = "", run = "" }:
{ source: string | undefined; run: string | undefined }): JSX.Element {
  const { data = [] } = useLoad(async (signal): Promise<Named[]> => {
    const id = /\bm-[0-9a-f]{32}\b/.exec(source)?.[0];
    const logged = id === undefined ? undefined
      : await getTracking<{ model: { data?: { metrics?: ModelMetric[] } } }>(
        `logged-models/${id}`, [], signal).catch(unlessMissing);
    const own = lastValues(logged?.model.data?.metrics);
    return own.length > 0 || run === "" ? own
      : Object.entries((await get<RunDetails>(`runs/${run}`, {}, signal)).metrics ?? {});
  }, [source, run]);
  return <MetricList values={data} />;
}
