// SPDX-License-Identifier: Apache-2.0
// Requests the names of metrics and the curves of visible charts, and follows running runs.
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Answer } from "../answer";
import { get } from "../api";
import { connection } from "../connection";
import { SLOW_MS } from "../live";
import { useLoad, useReloads } from "../load";
import type { Metric } from "../run/metrics";
import type { RunCurve } from "./points";
import { isRunning } from "./runs";
import type { ChartRun } from "./runs";

const RUNS_PER_REQUEST = 100;
/** Of each run; about as many as a large chart has pixels. */
const POINTS_MAX = 1000;
const POINTS_MIN = 100;
/** Of all runs in a chart. */
const CHART_POINTS = 50_000;
const CURVES_PAUSE_MS = 1500;

/** Changes when a run ends, which may have reported more since the last request. */
const versionOf = ({ run_id, outcome }: ChartRun): string => `${run_id} ${outcome}`;

/** Whether the element is on the screen or near it. */
export function useVisible(place: { current: HTMLElement | null }): boolean {
  const [visible, setVisible] = useState(false);
  useEffect(() => {
    const watch = new IntersectionObserver((entries) => {
      setVisible(entries.at(-1)?.isIntersecting ?? false);
    }, { rootMargin: "50px" });
    if (place.current !== null) {
      // The observer first reports after a frame.
      const { top, bottom } = place.current.getBoundingClientRect();
      setVisible(top < innerHeight && bottom > 0);
      watch.observe(place.current);
    }
    return () => {
      watch.disconnect();
    };
  }, []);
  return visible;
}

/** The metrics of these runs, each with the most points that one of them has. */
export function useMetricNames(runs: ChartRun[]): Answer<Map<string, number>> {
  const age = useReloads(SLOW_MS); // clients can log to a run that has ended
  const cache = useMemo(() => new Map<string, Metric[]>(), [age]);
  return useLoad(async (signal) => {
    const lists = await Promise.all(runs.map(async (run) => {
      const known = isRunning(run) ? undefined : cache.get(versionOf(run));
      const metrics = known ?? await get<Metric[]>(`runs/${run.run_id}/metrics`, {}, signal)
        .catch((error: unknown) => { // a report has only some runs
          if (window.winnowReport === undefined) {
            throw error;
          }
          return [];
        });
      cache.set(versionOf(run), metrics);
      return metrics;
    }));
    const points = new Map<string, number>();
    for (const { key, count = 1 } of lists.flat()) {
      points.set(key, Math.max(count, points.get(key) ?? 0));
    }
    return points;
  }, [runs.map(versionOf).join(), age]);
}

/** By metric, then by the id of the run. */
export type Curves = Map<string, Map<string, RunCurve>>;

export async function fetchCurves(runs: ChartRun[], fields: Record<string, string | number>,
                                  signal?: AbortSignal): Promise<RunCurve[]> {
  const curves: RunCurve[] = [];
  for (let at = 0; at < runs.length; at += RUNS_PER_REQUEST) {
    const ids = runs.slice(at, at + RUNS_PER_REQUEST).map((run) => run.run_id).join();
    curves.push(...(await get<{ curves: RunCurve[] }>("curves", { runs: ids, ...fields }, signal))
      .curves);
  }
  return curves;
}

/** Showing another run requests only that one. `steps` gets the detail of a zoomed range. */
export function useCurves(runs: ChartRun[], metrics: string[], steps: [number, number] | undefined,
                          visible: boolean): Answer<Curves> {
  const cache = useRef(new Map<string, RunCurve>());
  const age = useReloads(SLOW_MS);
  const points = Math.max(POINTS_MIN,
    POINTS_MAX / Math.ceil(runs.length * POINTS_MAX / CHART_POINTS) | 0);
  const range = steps && { from_step: Math.floor(steps[0]), to_step: Math.ceil(steps[1]) };
  const keyOf = (run: ChartRun, metric: string): string =>
    JSON.stringify([versionOf(run), metric, points, range, age]);
  const load = async (signal: AbortSignal): Promise<Curves> => {
    const kept = new Map<string, RunCurve>();
    const entries = await Promise.all(metrics.map(async (key) => {
      const known = runs.filter((run) => !isRunning(run))
        .flatMap((run) => cache.current.get(keyOf(run, key)) ?? []);
      const byRun = new Map(known.map((curve) => [curve.run_id, curve]));
      const missing = runs.filter((run) => !byRun.has(run.run_id));
      for (const curve of await fetchCurves(missing, { key, points, ...range }, signal)) {
        byRun.set(curve.run_id, curve);
      }
      for (const run of runs) {
        const curve = byRun.get(run.run_id);
        if (curve !== undefined) {
          kept.set(keyOf(run, key), curve);
        }
      }
      return [key, byRun] as const;
    }));
    cache.current = kept;
    return new Map(entries);
  };
  // A chart that was scrolled away has no later chance to get its final curves.
  const wanted = visible || (connection.value === "closing" && cache.current.size > 0);
  return useLoad(wanted ? load : undefined,
    [wanted, JSON.stringify([runs.map(versionOf), metrics, range]), age],
    { pause: CURVES_PAUSE_MS });
}
