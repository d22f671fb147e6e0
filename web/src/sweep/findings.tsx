// SPDX-License-Identifier: Apache-2.0
// The runner-up, notes on the best trial (gain over the guess, noise, bounds), and the forecast.
import type { JSX } from "preact";
import { digits, shortened } from "../format";
import type { Sweep, Trial } from "../types";
import { Value } from "../ui";
import { trialLink, trialName, useQuery } from "./subject";
import type { Subject } from "./subject";

interface Lead {
  over: number;
  /** Absent in the response of an older coordinator. */
  text?: string;
}

interface Response {
  lead?: Lead;
  notes: { kind: string; text: string }[];
  forecast?: NonNullable<Sweep["forecast"]> & { noise?: number };
}

function RunnerUp({ subject, lead: { over, text = "" } }: { subject: Subject; lead: Lead }):
JSX.Element | null {
  const { data } = useQuery<Trial[]>(subject, "rows", { numbers: over }, text);
  const trial = data?.find(({ number }) => number === over);
  return trial === undefined ? null : (
    <p class="footnote runner-up">
      Runner-up: <a href={trialLink(subject, trial)}>{trialName(subject, over, trial.name)}</a>
      {subject.logged ? ` (trial ${over})` : ""} with <strong><Value value={trial.value} /></strong>
      {text === "" ? "." : `; ${shortened(text)}.`}
    </p>
  );
}

export function Findings({ subject, step }: { subject: Subject; step: number }):
JSX.Element {
  const { data } = useQuery<Response>(subject, "findings", {}, `${step} ${subject.state}`);
  const { lead, forecast } = data ?? {};
  const notes = data?.notes.filter(({ text }) => text !== lead?.text) ?? [];
  return (
    <>
      {lead === undefined ? null : <RunnerUp subject={subject} lead={lead} />}
      {notes.length === 0 && forecast === undefined ? null : (
        <ul class="findings" aria-label="findings">
          {notes.map(({ text }) => <li key={text}>{shortened(text)}</li>)}
          {forecast === undefined ? null : <li>
            {forecast.trials} more {subject.noun}s: {Math.round(100 * forecast.chance)} % chance of
            a better result{forecast.noise === undefined ? "" : ", by more than the noise"}
            {digits(subject.best) === digits(forecast.reach) ? null : <>; {forecast.percent} %
              chance that the best stays
              between {digits(subject.best)} and {digits(forecast.reach)}</>}</li>}
        </ul>
      )}
    </>
  );
}
