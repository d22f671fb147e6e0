// SPDX-License-Identifier: Apache-2.0
// Notes on the best trial (gain over the guess, noise, bounds), and the forecast.
import type { JSX } from "preact";
import { useAnswer, useSteps } from "../answer";
import { digits } from "../format";
import type { Sweep } from "../types";

interface Response {
  notes: { kind: string; text: string }[];
  forecast?: NonNullable<Sweep["forecast"]> & { noise?: number };
}

export function Findings({ sweep }: { sweep: Sweep }): JSX.Element | null {
  const { finished, pruned } = sweep.trials;
  const step = useSteps(finished + pruned, 0.02, sweep.state !== "running");
  const { data } = useAnswer<Response>(`sweeps/${sweep.id}/findings`, {}, 0,
    `${step} ${sweep.state}`);
  if (data === undefined || (data.notes.length === 0 && data.forecast === undefined)) {
    return null;
  }
  const { notes, forecast } = data;
  return (
    <section class="findings" aria-label="findings">
      {notes.map(({ text }) => <div key={text}>{text}</div>)}
      {forecast === undefined ? null : <div class="quiet">
        {forecast.trials} more trials: {Math.round(100 * forecast.chance)} % chance of a better
        result{forecast.noise === undefined ? "" : ", by more than the noise"};{" "}
        {forecast.percent} % chance that the best stays
        between {digits(sweep.best)} and {digits(forecast.reach)}</div>}
    </section>
  );
}
