// SPDX-License-Identifier: Apache-2.0
// Hooks that fetch an API response and poll for updates while the view is visible.
import { useEffect, useRef, useState } from "preact/hooks";
import { get, getTracking, token } from "./api";

export interface Answer<T> {
  data?: T;
  error?: Error;
}

/** `every`: milliseconds between two looks; 0: one is enough. Another `version` looks at once;
 * without a path nothing is asked. */
export function useAnswer<T>(path: string | undefined, fields: Record<string, string | number> = {},
                             every = 0, version?: string | number): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T>>({});
  const key = JSON.stringify([path, fields, token.value]);
  useEffect(() => {
    const end = new AbortController();
    let timer = 0;
    const look = async (): Promise<void> => {
      if (path === undefined) {
        return;
      }
      try {
        const data = await get<T>(path, fields, end.signal);
        setAnswer({ data });
      } catch (error) {
        if (!end.signal.aborted) {
          setAnswer((before) => ({ ...before, error: error as Error }));
        }
      }
      if (every > 0 && !end.signal.aborted && window.winnowReport === undefined) {
        timer = window.setTimeout(() => void look(), document.hidden ? 10 * every : every);
      }
    };
    void look();
    return () => {
      end.abort();
      clearTimeout(timer);
    };
  }, [key, every, version]);
  return answer;
}

const PAUSE_MS = 3000;

/** Changes when a count has grown by this share, not more often than every few seconds, and
 * whenever it changes once `done`. What depends on all trials is asked for again then. */
export function useSteps(count: number | undefined, share: number, done: boolean): number {
  const seen = useRef({ count: NaN, at: 0, step: 0 });
  const { current } = seen;
  const now = Date.now();
  if (count !== undefined && Number.isNaN(current.count)) {
    seen.current = { count, at: now, step: 0 };
  } else if (count !== undefined && count !== current.count &&
      (done || (now - current.at >= PAUSE_MS && count - current.count >= share * current.count))) {
    seen.current = { count, at: now, step: current.step + 1 };
  }
  return seen.current.step;
}

/** Counts the changes of `version`, at most one in `pauseMs`. A change that comes earlier is
 * counted in a later render. */
export function useChanges(version: string | undefined, pauseMs: number): number {
  const seen = useRef({ version, at: 0, changes: 0 });
  const now = Date.now();
  if (version !== seen.current.version && now - seen.current.at >= pauseMs) {
    seen.current = { version, at: now, changes: seen.current.changes + 1 };
  }
  return seen.current.changes;
}

/** The same of MLflow's part of the interface; undefined until it is there. Another `version`
 * asks again. */
export function useTracking<T>(path: string, fields: Record<string, string>,
                               version = 0): T | undefined {
  const [data, setData] = useState<T>();
  const key = JSON.stringify([path, fields, token.value, version]);
  useEffect(() => {
    const end = new AbortController();
    getTracking<T>(path, Object.entries(fields), end.signal).then(setData, () => undefined);
    return () => {
      end.abort();
    };
  }, [key]);
  return data;
}
