// SPDX-License-Identifier: Apache-2.0
// A run's parameters, next to the range of the best 10 % of its sweep.
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { get } from "../api";
import { apart, cell } from "../format";
import { Scroll } from "../scroll";
import type { RunDetails, Sweep, Trial } from "../types";
import { Card, Legend, Prose, useListing, Value } from "../ui";

/** Enough to see a range, and few enough to ask for at once. */
const BEST_MAX = 100;
const ROWS = 50;

/** The best tenth of the sweep, at most BEST_MAX trials; none while there are few. */
function useBest(sweep: string | undefined): Trial[] {
  const [best, setBest] = useState<Trial[]>([]);
  useEffect(() => {
    const end = new AbortController();
    const look = async (id: string): Promise<void> => {
      const { trials } = await get<Sweep>(`sweeps/${id}`, {}, end.signal);
      const count = Math.min(BEST_MAX, Math.floor((trials.finished + trials.pruned) / 10));
      if (count < 2) {
        return;
      }
      const { number } = await get<{ number: number[] }>(`sweeps/${id}/order`,
        { filter: "state = 'finished'", best: 1, max_results: count }, end.signal);
      setBest(await get<Trial[]>(`sweeps/${id}/rows`, { numbers: number.join(",") }, end.signal));
    };
    if (sweep !== undefined) {
      look(sweep).catch(() => undefined); // it is only beside the parameters
    }
    return () => {
      end.abort();
    };
  }, [sweep]);
  return best;
}

interface Range {
  text: string;
  /** Where the range and the value lie, 0 to 1; of numbers only. */
  places?: { low: number; high: number; at: number };
}

function rangeOf(values: unknown[], own: unknown): Range {
  const numbers = values.filter((value) => typeof value === "number");
  if (numbers.length === values.length && typeof own === "number") {
    const low = Math.min(...numbers);
    const high = Math.max(...numbers);
    const text = low === high ? cell(low) : apart([low, high]).join(" to ");
    const least = Math.min(low, own);
    const most = Math.max(high, own);
    const log = least > 0 && most / least > 50;
    const scale = (x: number): number => (log ? Math.log(x / least) / Math.log(most / least)
      : (x - least) / (most - least));
    return least === most ? { text }
      : { text, places: { low: scale(low), high: scale(high), at: scale(own) } };
  }
  const counts = new Map<string, number>();
  for (const value of values) {
    counts.set(cell(value), (counts.get(cell(value)) ?? 0) + 1);
  }
  const most = [...counts].sort((a, b) => b[1] - a[1]).slice(0, 3);
  return { text: most.map(([name, count]) => `${name} (${count})`).join(", ") };
}

const percent = (share: number): string => `${(100 * share).toFixed(1)}%`;

function Band({ places }: { places: NonNullable<Range["places"]> }): JSX.Element {
  const { low, high, at } = places;
  return (
    <span class="band" aria-hidden="true">
      <span class="within" style={{ left: percent(low), width: percent(high - low) }} />
      <span class="own" style={{ left: percent(at) }} />
    </span>
  );
}

function Row({ name, value, best }: { name: string; value: unknown; best: Trial[] }): JSX.Element {
  const values = best.map((trial) => trial.params[name]).filter((other) => other !== undefined);
  const range = values.length === 0 ? undefined : rangeOf(values, value);
  return (
    <tr><th scope="row" class="words">{name}</th>
      <td class={best.length === 0 ? "words" : "number words"}><Value value={value} /></td>
      {best.length === 0 ? null : <>
        <td class="quiet words"><Prose text={range?.text} /></td>
        <td>{range?.places === undefined ? null : <Band places={range.places} />}</td></>}
    </tr>
  );
}

interface Props {
  run: RunDetails;
  /** The sweep, if winnow ran the trial. */
  sweep: string | undefined;
  title?: string;
}

export function Params({ run, sweep, title = "Parameters" }: Props): JSX.Element | null {
  const best = useBest(sweep);
  const names = Object.keys(run.params);
  const { shown, search, footer } = useListing(names, (name) => name, "parameters", ROWS);
  const legend = best.length === 0 ? null : <Legend items={[
    { label: "this trial", color: "var(--best)" },
    { label: "best trials", color: "var(--finished)", shape: "square" }]} />;
  return names.length === 0 ? null : (
    <Card flush title={title} note={names.length} actions={<>{legend}{search}</>}>
      <Scroll low label="parameters"><table class="rows">
        <thead><tr><th>Parameter</th><th class={best.length === 0 ? "half" : "number"}>Value</th>
          {best.length === 0 ? null : <th colSpan={2}>In the best {best.length} trials</th>}
        </tr></thead>
        <tbody>{shown.map((name) => (
          <Row key={name} name={name} value={run.params[name]} best={best} />
        ))}</tbody>
      </table></Scroll>
      {footer}
    </Card>
  );
}
