// SPDX-License-Identifier: Apache-2.0
// Explains a trial's state and lists its events.
import type { JSX } from "preact";
import { cell, shortened, time } from "../format";
import { Scroll } from "../scroll";
import type { RunDetails } from "../types";
import { Card, Prose } from "../ui";

interface Reason {
  text: string;
  change?: string;
}

export interface Explanation {
  reasons: Reason[];
  trial?: { suggested?: string; attempt?: { number: number } };
}

interface Happened {
  time: number;
  kind: string;
  [more: string]: unknown;
}

export interface History {
  events: Happened[];
  log_tail?: { attempt: number; text: string };
}

/** What an event has beside its time and kind, in words. */
function detailsOf(event: Happened): string {
  return Object.entries(event)
    .filter(([name, value]) => name !== "time" && name !== "kind" && value !== false)
    .map(([name, value]) => (value === true ? name.replaceAll("_", " ")
      : `${name.replaceAll("_", " ")} ${cell(value)}`)).join(", ");
}

interface Props {
  run: RunDetails;
  explanation: Explanation | undefined;
  history: History | undefined;
}

/** Why a trial waits, failed or was stopped. A finished one needs no explanation. */
export function Why({ run, explanation, history }: Props): JSX.Element | null {
  const explained = run.state === "finished" ? [] : explanation?.reasons ?? [];
  const { cause } = run;
  const leads = cause !== undefined && (explained.length === 0 ||
    (run.state === "failed" && !explained.some(({ text }) => text.includes(cause))));
  const reasons: Reason[] = leads ? [{ text: cause }, ...explained] : explained;
  // While a later seed runs, the lines are those of the first.
  const tail = run.repeated === true && run.state === "running" ? undefined : history?.log_tail;
  return reasons.length === 0 && tail === undefined ? null : (
    <div class={run.state === "failed" ? "notice bad" : "notice"}>
      {reasons.map(({ text, change }) => (
        <div key={text}><Prose text={shortened(text)} />{change === undefined ? null
          : <>: <code>{change}</code></>}</div>
      ))}
      {tail === undefined ? null : <>
        <h2>Last lines of attempt {tail.attempt}</h2>
        <pre class="output" tabIndex={0}>{tail.text}</pre></>}
    </div>
  );
}

export function Events({ explanation, history }: Omit<Props, "run">): JSX.Element | null {
  const suggested = explanation?.trial?.suggested;
  return history === undefined ? null : (
    <Card flush title="History" note={suggested && `Sampler: ${suggested}`}>
      <Scroll low label="history"><table class="rows">
        <thead><tr><th>Time</th><th>Event</th><th>Details</th></tr></thead>
        <tbody>{history.events.map((event, i) => (
          <tr key={i}><td class="quiet">{time(event.time)}</td>
            <td>{event.kind.toLowerCase().replaceAll("_", " ")}</td>
            <td class="words"><Prose text={detailsOf(event)} /></td></tr>
        ))}</tbody>
      </table></Scroll>
    </Card>
  );
}
