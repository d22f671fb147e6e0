// SPDX-License-Identifier: Apache-2.0
// A hook for data that takes several requests, or whose errors must be shown.
import { useEffect, useState } from "preact/hooks";
import type { Answer } from "./answer";
import { token } from "./api";

/** Calls `load` whenever one of `inputs` changes. The previous data stays while it loads. */
export function useLoad<T>(load: (signal: AbortSignal) => Promise<T>,
                           inputs: unknown[]): Answer<T> {
  const [result, setResult] = useState<Answer<T>>({});
  useEffect(() => {
    const controller = new AbortController();
    const finish = (next: Answer<T>): void => {
      if (!controller.signal.aborted) {
        setResult(next);
      }
    };
    load(controller.signal).then((data) => {
      finish({ data });
    }, (error: unknown) => {
      finish({ error: error as Error });
    });
    return () => {
      controller.abort();
    };
  }, [...inputs, token.value]);
  return result;
}
