// SPDX-License-Identifier: Apache-2.0
// The thinned curves that the server sends, and their smoothing.

/** A long curve comes as means of adjacent points, with their extremes. null: not finite. */
export interface RunCurve {
  run_id: string;
  /** Before thinning. */
  points: number;
  step: number[];
  /** Milliseconds since the first point. */
  time: number[];
  value: (number | null)[];
  min?: (number | null)[];
  max?: (number | null)[];
  not_finite?: number;
}

/** As in store/query/curve_buckets.c, a weight applies to a thousandth of a longer curve. */
const SMOOTHED_POINTS = 1000;

/** An exponential moving average without a bias towards the start. */
export function smoothed({ value, points }: RunCurve, weight: number): (number | null)[] {
  const decay = weight ** (Math.min(points, SMOOTHED_POINTS) / value.length);
  // The first and the last point stand alone, and the others for many.
  const size = (i: number): number =>
    (i === 0 || i === value.length - 1 ? 1 : (points - 2) / (value.length - 2));
  let sum = 0;
  let total = 0;
  return value.map((one, i) => {
    if (one !== null) {
      sum = decay * sum + size(i) * one;
      total = decay * total + size(i);
    }
    return one === null ? null : sum / total;
  });
}
