// SPDX-License-Identifier: Apache-2.0
// Chooses the trials whose learning curves are drawn, and fetches those that are new or growing.
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { TrialState } from "../../types";
import { query } from "../subject";
import { isSelected, scatterOf } from "./trials";
import type { PlotData } from "./trials";

export interface Curve {
  number: number;
  state: TrialState;
  step: number[];
  /** NaN where the value is not finite. */
  value: number[];
}

const CURVES_MAX = 1000;
/** The server's limit. */
const CURVES_PER_REQUEST = 500;
/** Many curves get fewer points each, which keeps their extremes. */
const POINTS_PER_REQUEST = 25_000;
const POINTS_MAX = 200;
const REFRESH_MS = 3000;

/** The best trials come first, then the selected ones. A trial's place among the others is fixed,
 * so new trials replace few of those that are drawn. */
function sampleOf(data: PlotData): number[] {
  const { columns, selected, best } = data;
  const started = columns.number.filter((_, row) => columns.state[row] !== "queued");
  const priority = (trial: number): number =>
    (best.has(trial) ? 0 : isSelected(data, trial) ? 1 : 2) + scatterOf(trial);
  return [...new Set([...started, ...selected ?? [], ...best])]
    .map((trial) => ({ trial, at: priority(trial) })).sort((a, b) => a.at - b.at)
    .slice(0, CURVES_MAX).map(({ trial }) => trial).sort((a, b) => a - b);
}

async function fetchCurves(data: PlotData, key: string, numbers: number[], points: number,
                           signal: AbortSignal): Promise<Curve[]> {
  const requests = [];
  for (let i = 0; i < numbers.length; i += CURVES_PER_REQUEST) {
    requests.push(query<{ curves: (Omit<Curve, "value"> & { value: (number | null)[] })[] }>(
      data.subject, "curves",
      { key, points, numbers: numbers.slice(i, i + CURVES_PER_REQUEST).join(",") }, signal));
  }
  return (await Promise.all(requests)).flatMap(({ curves }) => curves)
    .map((curve) => ({ ...curve, value: curve.value.map((value) => value ?? NaN) }));
}

/** A new value shows that a run has logged more after it ended. */
function valueOf(columns: PlotData["columns"], trial: number): number | undefined {
  return columns.value[columns.rowOf.get(trial) ?? -1];
}

interface Histories {
  /** Absent until the first response. */
  curves: Curve[] | undefined;
  /** How many trials were requested, including those without the metric. */
  requested: number;
  error: Error | undefined;
}

/** The component must be created again for another `metric`. */
export function useHistories(data: PlotData, metric: string): Histories {
  const { columns } = data;
  const sample = useMemo(() => sampleOf(data), [data]);
  // A trial without the metric has an entry without points.
  const [cache, setCache] = useState<Map<number, Curve>>();
  const [error, setError] = useState<Error>();
  const fetchedFor = useRef(columns);
  useEffect(() => {
    const end = new AbortController();
    let timer = 0;
    const stateOf = (trial: number): TrialState | undefined =>
      columns.state[columns.rowOf.get(trial) ?? -1];
    const refresh = async (known = new Map<number, Curve>()): Promise<void> => {
      const stale = sample.filter((trial) => {
        const state = known.get(trial)?.state;
        return state === undefined || state === "running" || state !== (stateOf(trial) ?? state) ||
          !Object.is(valueOf(columns, trial), valueOf(fetchedFor.current, trial));
      });
      const points = Math.min(POINTS_MAX, Math.floor(
        POINTS_PER_REQUEST / Math.min(CURVES_PER_REQUEST, Math.ceil(sample.length / 2) + 1)));
      const fresh = await fetchCurves(data, metric, stale, points, end.signal);
      const all = new Map([...known, ...fresh.map((curve) => [curve.number, curve] as const)]);
      const next = new Map(sample.map((number) => [number, all.get(number) ??
        { number, state: stateOf(number) ?? "finished", step: [], value: [] }]));
      if (end.signal.aborted) {
        return;
      }
      fetchedFor.current = columns;
      setCache((before) => (stale.length === 0 && before?.size === next.size ? before : next));
      setError(undefined);
      if (window.winnowReport === undefined &&
          [...next.values()].some(({ state }) => state === "running")) {
        timer = window.setTimeout(() => {
          start(next);
        }, document.hidden ? 10 * REFRESH_MS : REFRESH_MS);
      }
    };
    const start = (known: Map<number, Curve> | undefined): void => {
      refresh(known).catch((failure: unknown) => {
        if (!end.signal.aborted) {
          setError(failure as Error);
        }
      });
    };
    start(cache);
    return () => {
      end.abort();
      clearTimeout(timer);
    };
  }, [sample.join(), columns]);
  const curves = useMemo(() => cache && [...cache.values()].filter(({ step }) => step.length > 0),
    [cache]);
  return { curves, requested: sample.length, error };
}
