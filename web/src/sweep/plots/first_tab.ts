// SPDX-License-Identifier: Apache-2.0
// Chooses the tab that a sweep opens on if its link names none.
import { useRef } from "preact/hooks";
import { useAnswer } from "../../answer";
import { SYSTEM } from "../../run/metrics";
import type { Metric } from "../../run/metrics";
import type { Trial } from "../../types";

/** The charts if `sample` has a curve, or if only they can show the running trials yet. `sample`
 * is null if there is no trial to check. The choice is final, so that new results change no tab. */
export function useFirstTab(sample: Trial | null | undefined, live: boolean): string | undefined {
  const chosen = useRef<string>(undefined);
  const { data, error } = useAnswer<Metric[]>(
    chosen.current === undefined && sample ? `runs/${sample.run_id}/metrics` : undefined);
  if (sample === null || (data ?? error) !== undefined) {
    const hasCurve = data?.some(({ key, count = 1 }) => count > 1 && !SYSTEM.test(key)) === true;
    chosen.current ??= hasCurve || (live && sample?.end_time === undefined) ? "charts" : "overview";
  }
  return chosen.current;
}
