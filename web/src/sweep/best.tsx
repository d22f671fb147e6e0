// SPDX-License-Identifier: Apache-2.0
// The best trial with its parameters, or the Pareto front.
import type { JSX } from "preact";
import { linkTo } from "../address";
import { useAnswer } from "../answer";
import { get } from "../api";
import { cell, digits } from "../format";
import type { Sweep, Trial } from "../types";

const BESIDE = 3;
const LISTED = 6;

async function compareBest(sweep: Sweep): Promise<void> {
  const { number } = await get<{ number: number[] }>(`sweeps/${sweep.id}/order`, {
    filter: "state = 'finished'", best: 1, max_results: BESIDE });
  location.hash = linkTo(["compare", sweep.id, number.join(",")]);
}

/** The first trials of the Pareto front. */
function FrontList({ sweep, trials }: { sweep: Sweep; trials: Trial[] }): JSX.Element {
  return (
    <section class="best" aria-label="Pareto front">
      <strong>{trials.length} on the Pareto front</strong>
      {trials.slice(0, LISTED).map((trial) => (
        <a key={trial.number} href={linkTo(["sweeps", sweep.id, trial.number])}>
          trial {trial.number}: {[trial.value, ...Object.values(trial.values ?? {})]
            .map((value) => digits(value)).join(", ")}</a>
      ))}
    </section>
  );
}

export function Best({ sweep }: { sweep: Sweep }): JSX.Element | null {
  const { data } = useAnswer<Trial | Trial[]>(`sweeps/${sweep.id}/best`, {}, 0,
    sweep.front === undefined ? sweep.best : sweep.trials.finished);
  if (data === undefined || sweep.best === undefined) {
    return null;
  }
  if (Array.isArray(data)) {
    return <FrontList sweep={sweep} trials={data} />;
  }
  return (
    <section class="best" aria-label="best trial">
      <strong>{sweep.metric} {digits(data.value)}</strong>
      <a href={linkTo(["sweeps", sweep.id, data.number])}>trial {data.number}</a>
      <a href={linkTo(["sweeps", sweep.id, data.number], { at: "output" })}>output</a>
      <dl>{Object.entries(data.params).map(([name, value]) => (
        <div key={name}><dt>{name}</dt><dd>{cell(value)}</dd></div>
      ))}</dl>
      {sweep.trials.finished < BESIDE ? null
        : <button onClick={() => void compareBest(sweep)}>Compare the best {BESIDE}</button>}
    </section>
  );
}
