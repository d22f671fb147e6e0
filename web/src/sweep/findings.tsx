// SPDX-License-Identifier: Apache-2.0
// The runner-up, notes on the best trial (gain over the guess, noise, bounds), and the forecast.
import type { JSX } from "preact";
import { digits, shortened } from "../format";
import type { Sweep, Trial } from "../types";
import { Prose, Value } from "../ui";
import { trialLink, trialName, useQuery } from "./subject";
import type { Subject } from "./subject";

interface Lead {
  over: number;
  /** Absent in the response of an older coordinator. */
  text?: string;
}

type Forecast = NonNullable<Sweep["forecast"]>;

interface Response {
  lead?: Lead;
  notes: { kind: string; text: string }[];
  forecast?: Forecast;
}

function RunnerUp({ subject, lead: { over, text = "" } }: { subject: Subject; lead: Lead }):
JSX.Element | null {
  const { data } = useQuery<Trial[]>(subject, "rows", { numbers: over }, text);
  const trial = data?.find(({ number }) => number === over);
  return trial === undefined ? null : (
    <p class="footnote runner-up">
      Runner-up: <a href={trialLink(subject, trial)}>{trialName(subject, over, trial.name)}</a>
      {subject.logged ? ` (trial ${over})` : ""} with <strong><Value value={trial.value} /></strong>
      <Prose text={text === "" ? "." : `; ${shortened(text)}.`} />
    </p>
  );
}

function outlook({ best, noun }: Subject, { trials, reach }: Forecast): string {
  const gain = Number(Math.abs(reach - Number(best)).toPrecision(2));
  return `${trials} more ${noun}s: a gain ${
    gain > 0 ? `of at most ${digits(gain)} is likely` : "is unlikely"}`;
}

export function Findings({ subject, step, selected }:
{ subject: Subject; step: number; selected: Set<number> | undefined }): JSX.Element {
  const { data } = useQuery<Response>(subject, "findings", {}, `${step} ${subject.state}`);
  const { lead, forecast } = data ?? {};
  const notes = data?.notes.filter(({ text }) => text !== lead?.text) ?? [];
  return (
    <>
      {lead === undefined || selected?.has(lead.over) === false ? null
        : <RunnerUp subject={subject} lead={lead} />}
      {notes.length === 0 && forecast === undefined ? null : (
        <ul class="findings" aria-label="findings">
          {notes.map(({ text }) => <li key={text}><Prose text={shortened(text)} /></li>)}
          {forecast === undefined ? null : <li><Prose text={outlook(subject, forecast)} /></li>}
        </ul>
      )}
    </>
  );
}
