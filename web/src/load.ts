// SPDX-License-Identifier: Apache-2.0
// A hook for data that takes several requests, or whose errors must be shown.
import { useEffect, useState } from "preact/hooks";
import type { Answer } from "./answer";
import { token } from "./api";

type Load<T> = (signal: AbortSignal) => Promise<T>;

/** Calls `load` whenever one of `inputs` changes. The previous data stays while it loads. */
export function useLoad<T>(load: Load<T>, inputs: unknown[]): Answer<T> {
  return usePolled(load, inputs, 0);
}

/** A slow response makes the pause this many times as long as it took, to spare the server. */
const PAUSE_FACTOR = 4;

/** Also calls it again after `every` milliseconds, unless that is 0. Without `load`, the data
 * stays as it is. A failed repetition keeps the data beside its error. */
export function usePolled<T>(load: Load<T> | undefined, inputs: unknown[],
                             every: number | ((last: T) => number)): Answer<T> {
  const [result, setResult] = useState<Answer<T>>({});
  useEffect(() => {
    const controller = new AbortController();
    let timer = 0;
    const call = async (last: Answer<T>): Promise<void> => {
      const start = Date.now();
      const next = await load?.(controller.signal).then((data): Answer<T> => ({ data }),
        (error: unknown) => ({ ...last, error: error as Error }));
      if (next === undefined || controller.signal.aborted) {
        return;
      }
      setResult(next);
      const pause = typeof every === "number" ? every : next.data === undefined ? 0
        : every(next.data);
      if (pause > 0 && window.winnowReport === undefined) {
        timer = window.setTimeout(() => void call(next),
          Math.max(pause, PAUSE_FACTOR * (Date.now() - start)) * (document.hidden ? 10 : 1));
      }
    };
    void call({});
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [...inputs, token.value, typeof every === "number" && every]);
  return result;
}
