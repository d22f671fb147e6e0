// SPDX-License-Identifier: Apache-2.0
// Explains a trial's state and lists its events.
import type { JSX } from "preact";
import { useAnswer } from "../answer";
import { cell, time } from "../format";
import { Scroll } from "../scroll";
import type { Attempt } from "../types";

/** There is room beside the parameters. */
const BESIDE = matchMedia("(min-width: 900px)");
const EVENTS_SHOWN = 12;

interface Reason {
  text: string;
  change?: string;
}

export interface Explanation {
  reasons: Reason[];
  trial?: { argv?: string[]; suggested?: string; attempt?: { number: number } };
}

interface Happened {
  time: number;
  kind: string;
  [more: string]: unknown;
}

interface History {
  events: Happened[];
  attempts_list?: Attempt[];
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
  place: string;
  live: boolean;
  explanation: Explanation | undefined;
}

export function Why({ place, live, explanation }: Props): JSX.Element | null {
  const { data } = useAnswer<History>(`${place}/history`, {}, live ? 2000 : 0);
  const reasons = explanation?.reasons ?? [];
  const suggested = explanation?.trial?.suggested;
  if (data === undefined) {
    return null;
  }
  return (
    <section>
      {reasons.map((reason) => (
        <p key={reason.text}>{reason.text}{reason.change === undefined ? null
          : <>: <code>{reason.change}</code></>}</p>
      ))}
      {suggested === undefined ? null : <p class="quiet">Sampler: {suggested}</p>}
      {data.log_tail === undefined ? null : <>
        <h2>Last lines of attempt {data.log_tail.attempt}</h2>
        <pre class="output" tabIndex={0}>{data.log_tail.text}</pre></>}
      <details open={BESIDE.matches && data.events.length <= EVENTS_SHOWN}>
        <summary>History ({data.events.length})</summary>
        <Scroll low label="history"><table class="rows">
          <thead><tr><th>time</th><th>event</th><th>details</th></tr></thead>
          <tbody>{data.events.map((event, i) => (
            <tr key={i}><td>{time(event.time)}</td>
              <td>{event.kind.toLowerCase().replaceAll("_", " ")}</td>
              <td class="words">{detailsOf(event)}</td></tr>
          ))}</tbody>
        </table></Scroll>
      </details>
    </section>
  );
}
