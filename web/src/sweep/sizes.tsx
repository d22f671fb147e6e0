// SPDX-License-Identifier: Apache-2.0
// The disk use of sweeps. The server visits every trial for it, so it is asked for seldom.
import type { JSX } from "preact";
import { choose, field } from "../address";
import { useAnswer } from "../answer";
import { bytes } from "../format";

export const SIZES_PACE = { pause: 60_000 };

export interface Sizes {
  size: number;
  artifacts: number;
  logs: number;
}

/** By id. Asks again when a state changes, and from time to time while one is running. */
export function useSizes(sweeps: { id: string; state: string }[]): Record<string, Sizes> {
  const states = sweeps.map(({ state }) => state);
  const asks = sweeps.length > 0 && window.winnowReport === undefined;
  return useAnswer<Record<string, Sizes>>(asks ? "sizes" : undefined,
    { runs: sweeps.map(({ id }) => id).join() }, SIZES_PACE, states.join()).data ?? {};
}

/** The head of a column of sizes, with their sum. A click puts the largest first. */
export function SizeHead({ sizes }: { sizes: (Sizes | undefined)[] }): JSX.Element {
  const sorted = field("sort") === "size";
  const known = sizes.filter((one) => one !== undefined);
  return (
    <th class="number" aria-sort={sorted ? "descending" : "none"}><button onClick={() => {
      choose({ sort: sorted ? "" : "size" });
    }}>Size{known.length === 0 ? ""
        : ` (${bytes(known.reduce((sum, { size }) => sum + size, 0))} in all)`}{sorted ? " ↓" : ""}
    </button></th>
  );
}

export function inChosenOrder<T extends { id: string }>(rows: T[],
                                                        sizes: Record<string, Sizes>): T[] {
  return field("sort") !== "size" ? rows
    : rows.toSorted((a, b) => (sizes[b.id]?.size ?? 0) - (sizes[a.id]?.size ?? 0));
}

export function Size({ of, after = "" }: { of: Sizes | undefined; after?: string }):
JSX.Element | null {
  return of === undefined ? null : (
    <span title={`${bytes(of.artifacts)} of artifacts, with identical files counted once, and ` +
      `${bytes(of.logs)} of logs`}>{bytes(of.size)}{after}</span>
  );
}
