// SPDX-License-Identifier: Apache-2.0
// Hooks for the response to one request.
import { useRef } from "preact/hooks";
import { get, getTracking } from "./api";
import { useLoad } from "./load";
import type { Pacing } from "./load";

export interface Answer<T> {
  data?: T;
  error?: Error;
}

/** Follows the store; another `version` reloads immediately. Requests nothing without a path.
 * An error keeps the previous data, even that of other fields. */
export function useAnswer<T>(path: string | undefined, fields: Record<string, string | number> = {},
                             pace: Pacing<T> = {}, version?: string | number): Answer<T> {
  const answer = useLoad(path === undefined ? undefined : (signal) => get<T>(path, fields, signal),
    [JSON.stringify([path, fields]), version], pace);
  const kept = useRef<Answer<T>>({});
  kept.current = answer.error === undefined ? answer : { ...kept.current, ...answer };
  return kept.current;
}

const PAUSE_MS = 3000;

/** Changes when a count has grown by this share, not more often than every few seconds, and
 * whenever it falls, or changes once `done`. What depends on all trials is requested again then. */
export function useSteps(count: number | undefined, share: number, done: boolean): number {
  const seen = useRef({ count: NaN, at: 0, step: 0 });
  const { current } = seen;
  const now = Date.now();
  if (count !== undefined && Number.isNaN(current.count)) {
    seen.current = { count, at: now, step: 0 };
  } else if (count !== undefined && count !== current.count &&
      (done || count < current.count ||
        (now - current.at >= PAUSE_MS && count - current.count >= share * current.count))) {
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
  return useLoad((signal) => getTracking<T>(path, Object.entries(fields), signal),
    [JSON.stringify([path, fields]), version]).data;
}
