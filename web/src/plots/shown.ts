// SPDX-License-Identifier: Apache-2.0
// Tracks the selection that each plot shows, to avoid redrawing the plot in which it was made.
import type { EChartsType } from "echarts/core";

const shown = new WeakMap<EChartsType, Map<string, string>>();

/** Notes it; false: it was shown before. */
export function noteShown(chart: EChartsType, axis: string, selection: string): boolean {
  const axes = shown.get(chart) ?? new Map<string, string>();
  shown.set(chart, axes);
  const before = axes.get(axis) ?? "";
  axes.set(axis, selection);
  return before !== selection;
}
