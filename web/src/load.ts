// SPDX-License-Identifier: Apache-2.0
// Hooks that keep data current.
import { useEffect, useRef, useState } from "preact/hooks";
import type { Answer } from "./answer";
import { ApiError, token } from "./api";
import { follow, SLOW_MS } from "./live";
import type { Pace } from "./live";

type Load<T> = (signal: AbortSignal) => Promise<T>;

export type Pacing<T> = Pace | ((data: T) => Pace);

export const ONCE: Pace = { pause: Infinity };

const textOf = (data: unknown): string => JSON.stringify([data], (_, value: unknown) =>
  (value instanceof Map || value instanceof Set ? [...value] : value));

/** Calls `load` whenever one of `inputs` or the store changes. The previous data stays while it
 * loads, and without `load`. A failed reload keeps the data beside its error. */
export function useLoad<T>(load: Load<T> | undefined, inputs: unknown[],
                           pace: Pacing<T> = {}): Answer<T> {
  const [result, setResult] = useState<Answer<T>>({});
  useEffect(() => {
    const end = new AbortController();
    let last: Answer<T> | undefined;
    const task = async (): Promise<void> => {
      const next = await load?.(end.signal).then((data): Answer<T> => ({ data }),
        (error: unknown) => ({ ...last, error: error as Error }));
      // Most changes of the store concern other data, and must not redraw this.
      const same = last !== undefined && (last.error ?? next?.error) === undefined &&
        textOf(last.data) === textOf(next?.data);
      if (next !== undefined && !same && !end.signal.aborted) {
        setResult(last = next);
      }
    };
    void follow(task, end.signal, () => (last?.error instanceof ApiError && last.error.status >= 500
      ? { every: SLOW_MS } : typeof pace !== "function" ? pace
      : last?.data === undefined ? {} : pace(last.data)));
    return () => {
      end.abort();
    };
  }, [...inputs, token.value, typeof pace !== "function" && pace.every]);
  return result;
}

/** A number that grows when the store has changed, for those who cache its data. */
export function useReloads(pause: number): number {
  const count = useRef(-1);
  const { data = 0 } = useLoad(() => Promise.resolve(++count.current), [], { pause });
  return data;
}
