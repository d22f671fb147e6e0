// SPDX-License-Identifier: Apache-2.0
// Notes on the best trial (gain over the guess, noise, bounds), and the forecast.
import type { JSX } from "preact";
import { digits, shortened } from "../format";
import type { Sweep } from "../types";
import { useQuery } from "./subject";
import type { Subject } from "./subject";

interface Response {
  notes: { kind: string; text: string }[];
  forecast?: NonNullable<Sweep["forecast"]> & { noise?: number };
}

export function Findings({ subject, step }: { subject: Subject; step: number }):
JSX.Element | null {
  const { data } = useQuery<Response>(subject, "findings", {}, `${step} ${subject.state}`);
  if (data === undefined || (data.notes.length === 0 && data.forecast === undefined)) {
    return null;
  }
  const { notes, forecast } = data;
  return (
    <ul class="findings" aria-label="findings">
      {notes.map(({ text }) => <li key={text}>{shortened(text)}</li>)}
      {forecast === undefined ? null : <li>
        {forecast.trials} more {subject.noun}s: {Math.round(100 * forecast.chance)} % chance of a
        better result{forecast.noise === undefined ? "" : ", by more than the noise"};{" "}
        {forecast.percent} % chance that the best stays
        between {digits(subject.best)} and {digits(forecast.reach)}</li>}
    </ul>
  );
}
