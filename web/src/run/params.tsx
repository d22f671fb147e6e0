// SPDX-License-Identifier: Apache-2.0
// A run's parameters, next to the range of the best 10 % of its sweep.
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { get } from "../api";
import { cell, digits } from "../format";
import { Scroll } from "../scroll";
import type { RunDetails, Sweep, Trial } from "../types";

/** Enough to see a range, and few enough to ask for at once. */
const BEST_MAX = 100;

/** The best tenth of the sweep, at most BEST_MAX trials; none while there are few. */
function useBest(sweep: string | undefined): Trial[] {
  const [best, setBest] = useState<Trial[]>([]);
  useEffect(() => {
    const end = new AbortController();
    const look = async (id: string): Promise<void> => {
      const { goal, trials } = await get<Sweep>(`sweeps/${id}`, {}, end.signal);
      const count = Math.min(BEST_MAX, Math.floor((trials.finished + trials.pruned) / 10));
      if (count < 2) {
        return;
      }
      const { number } = await get<{ number: number[] }>(`sweeps/${id}/order`, {
        filter: "state = 'finished'", order_by: goal === "min" ? "value" : "value desc",
        max_results: count }, end.signal);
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
    const text = low === high ? digits(low) : `${digits(low)} to ${digits(high)}`;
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
  return { text: most.map(([name, count]) => `${name} ${count}×`).join(", ") };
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

export function Params({ run }: { run: RunDetails }): JSX.Element | null {
  const best = useBest(run.sweep_id);
  const names = Object.keys(run.params);
  if (names.length === 0) {
    return null;
  }
  return (
    <Scroll label="parameters">
      <table class="rows narrow">
        <thead><tr><th>parameter</th><th class="number">value</th>
          {best.length === 0 ? null : <th colSpan={2}>best {best.length} trials</th>}</tr></thead>
        <tbody>{names.map((name) => {
          const values = best.map((trial) => trial.params[name])
            .filter((value) => value !== undefined);
          const range = values.length === 0 ? undefined : rangeOf(values, run.params[name]);
          return (
            <tr key={name}><th scope="row">{name}</th>
              <td class="number">{cell(run.params[name])}</td>
              {best.length === 0 ? null : <>
                <td>{range?.text}</td>
                <td>{range?.places === undefined ? null : <Band places={range.places} />}</td></>}
            </tr>
          );
        })}</tbody>
      </table>
    </Scroll>
  );
}
