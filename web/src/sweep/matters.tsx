// SPDX-License-Identifier: Apache-2.0
// The most important parameters for each objective. The server decides which are significant.
import type { JSX } from "preact";
import { useAnswer, useSteps } from "../answer";
import type { Sweep } from "../types";

interface Share {
  parameter: string;
  /** null: no effect seen. */
  importance: number | null;
  low?: number;
  high?: number;
  when?: string;
  /** Its place among those that matter most, from 1. */
  headline?: number;
}

interface Importance {
  metric: string;
  trials: number;
  counted: number;
  stopped: number;
  parameters: Share[];
  /** Only of several objectives: the result for each. */
  objectives?: Importance[];
}

function percent(share: number | null | undefined): number {
  return Math.round((share ?? 0) * 100);
}

function Headline({ result, named }: { result: Importance; named: boolean }): JSX.Element {
  const shares = result.parameters.filter((share) => share.headline !== undefined)
    .sort((a, b) => (a.headline ?? 0) - (b.headline ?? 0));
  const objective = named ? ` for ${result.metric}` : "";
  const stopped = result.stopped > 0 ? `, ${result.stopped} of them pruned` : "";
  return (
    <section class="matters" aria-label={`parameter importance${objective}`}>
      <span class="quiet" title={`from ${result.counted} of ${result.trials} trials${stopped}`}>
        importance{objective}</span>
      {shares.length === 0 ? <span class="quiet">no parameter stands out so far</span>
        : shares.map(({ parameter, importance, low, high, when }) => (
          <div key={parameter} title={`${percent(low)} to ${percent(high)} %`}>
            <span>{parameter}</span>
            <meter min={0} max={1} value={importance ?? 0} aria-label={parameter} />
            <span class="number">{percent(importance)} %</span>
            {when === undefined ? null : <span class="quiet">when {when}</span>}
          </div>
        ))}
    </section>
  );
}

export function Matters({ sweep }: { sweep: Sweep }): JSX.Element | null {
  const { finished, pruned } = sweep.trials;
  const step = useSteps(finished + pruned, 0.1, sweep.state !== "running");
  const { data } = useAnswer<Importance>(`sweeps/${sweep.id}/importance`, {}, 0, step);
  if (data === undefined) {
    return null;
  }
  return (
    <>
      {(data.objectives ?? [data]).map((result, i) => (
        <Headline key={i} result={result} named={data.objectives !== undefined} />
      ))}
    </>
  );
}
