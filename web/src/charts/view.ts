// SPDX-License-Identifier: Apache-2.0
// The settings of the charts. All are fields of the URL, so that a link holds the whole view.
import { choose, field, itemsOf, toggle } from "../address";

export const METRIC_PREFIX = "metrics.";

/** The visible part of a chart. An axis that is left out shows everything. */
export interface Zoom {
  x?: [number, number];
  y?: [number, number];
}

/** The names in a field. A name may contain the comma that separates them. */
export function namesIn(name: string): string[] {
  return itemsOf(field(name)).map((item) => item.replaceAll("%2C", ",").replaceAll("%25", "%"));
}

export function toggleName(name: string, item: string): void {
  toggle(name, item.replaceAll("%", "%25").replaceAll(",", "%2C"));
}

export function smoothingWeight(): number {
  const weight = Number(field("smooth"));
  return weight > 0 && weight < 1 ? weight : 0;
}

export const ignoresAllOutliers = (): boolean => field("outliers") === "ignore";

/** The charts in the field `trim` do the opposite of the others. */
export function ignoresOutliers(chart: string): boolean {
  return ignoresAllOutliers() !== namesIn("trim").includes(chart);
}

/** "step", "time", or a metric with its prefix. */
export function xAxis(): string {
  const axis = field("axis");
  return axis === "time" || axis.startsWith(METRIC_PREFIX) ? axis : "step";
}

export function xMetric(): string | undefined {
  return xAxis().startsWith(METRIC_PREFIX) ? xAxis().slice(METRIC_PREFIX.length) : undefined;
}

/** A range of steps means nothing on another axis. */
const zoomField = (chart: string): string => `zoom.${xAxis()}.${chart}`;

export function zoomOf(chart: string): Zoom {
  const [left, right, bottom, top] = field(zoomField(chart)).split(",").map(parseFloat);
  const range = (name: keyof Zoom, from = NaN, to = NaN): Zoom =>
    (from < to ? { [name]: [from, to] } : {});
  // A range from a linear axis may be impossible on a logarithmic one.
  const fits = !namesIn("log").includes(chart) || (bottom ?? 0) > 0;
  return { ...range("x", left, right), ...fits ? range("y", bottom, top) : {} };
}

export function setZoom(chart: string, { x, y }: Zoom): void {
  const texts = [x, y].map((range) =>
    range?.map((one) => Number(one.toPrecision(9))).join() ?? ",");
  choose({ [zoomField(chart)]: (x ?? y) === undefined ? "" : texts.join() });
}
