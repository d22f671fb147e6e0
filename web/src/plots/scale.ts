// SPDX-License-Identifier: Apache-2.0
// The axes of a plot: their ranges, the position of a value on them, and their ticks.
import { tick, time } from "../format";

export interface Tick {
  at: number;
  label: string;
}

export interface Scale {
  title: string;
  kind: "linear" | "integer" | "log" | "time";
  /** The values at the left or bottom, and at the right or top. */
  low: number;
  high: number;
  /** Replace the numeric ticks. */
  categories?: Tick[];
}

/** Keeps the outermost marks inside the frame. */
const PADDING = 0.03;

/** 0 at the low end of the axis and 1 at the high end. Not finite if the value has no position. */
export function fraction({ kind, low, high }: Scale, value: number): number {
  return kind === "log" ? Math.log(value / low) / Math.log(high / low)
    : (value - low) / (high - low);
}

export function valueAt({ kind, low, high }: Scale, position: number): number {
  return kind === "log" ? low * (high / low) ** position : low + (high - low) * position;
}

/** The least and the greatest finite value, or undefined if there is none. */
export function extent(series: Iterable<number>[], positive = false): [number, number] | undefined {
  let low = Infinity;
  let high = -Infinity;
  for (const values of series) {
    for (const value of values) {
      if (Number.isFinite(value) && (value > 0 || !positive)) {
        low = Math.min(low, value);
        high = Math.max(high, value);
      }
    }
  }
  return low <= high ? [low, high] : undefined;
}

/** A scale that shows all values of the series. */
export function scaleOver(title: string, kind: Scale["kind"], series: Iterable<number>[]): Scale {
  let [low, high] = extent(series, kind === "log") ?? [1, 1];
  if (low === high) {
    const margin = kind === "time" ? 1000 : kind === "integer" ? 1 : Math.abs(low) / 10 || 1;
    [low, high] = [low - margin, high + margin];
  }
  const tight = { title, kind, low, high };
  return { title, kind, low: valueAt(tight, -PADDING), high: valueAt(tight, 1 + PADDING) };
}

/** The categories are at 0, 1, 2, … */
export function categoryScale(title: string, labels: string[]): Scale {
  return { title, kind: "linear", low: -0.5, high: labels.length - 0.5,
    categories: labels.map((label, at) => ({ at, label })) };
}

/** The ends of a range with no more digits than a drag can mean. */
export function rounded([low, high]: [number, number]): [number, number] {
  const round = (end: number): number => {
    const shared = Math.max(0, Math.ceil(Math.log10(Math.abs(end) / (high - low))) || 0);
    return Number(end.toPrecision(Math.min(17, 3 + shared)));
  };
  return [round(low), round(high)];
}

/** The smallest of 1, 2 or 5 times a power of ten that is at least `least`. */
export function roundStep(least: number): number {
  const power = 10 ** Math.floor(Math.log10(least));
  return power * ([1, 2, 5].find((digit) => digit * power >= least) ?? 10);
}

const TICKS_MAX = 100;

function multiples(low: number, high: number, step: number): number[] {
  const first = Math.ceil(low / step);
  const length = Math.min(TICKS_MAX, Math.floor(high / step) - first + 1);
  return Array.from({ length }, (_, i) => Number(((first + i) * step).toPrecision(15)));
}

function logTicks(low: number, high: number, count: number): number[] {
  const decades = Math.log10(high / low);
  if (decades < 1) {
    return multiples(low, high, roundStep((high - low) / count));
  }
  const factors = 3 * decades <= count ? [1, 2, 5] : 2 * decades <= count ? [1, 3] : [1];
  return multiples(Math.log10(low) - 1, Math.log10(high), Math.ceil(decades / count))
    .flatMap((power) => factors.map((factor) => Number(`${factor}e${power}`)))
    .filter((value) => value >= low && value <= high);
}

const MINUTE = 60_000;
const DAY = 1440 * MINUTE;
const CLOCK_STEPS = [15_000, 30_000,
  ...[1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((minutes) => minutes * MINUTE)];

function timeTicks(low: number, high: number, count: number): Tick[] {
  const least = Math.max(1, (high - low) / count);
  const step = least <= 10_000 ? roundStep(least)
    : CLOCK_STEPS.find((ms) => ms >= least) ?? DAY * roundStep(Math.max(1, least / DAY));
  const zone = new Date(low).getTimezoneOffset() * MINUTE;
  const from = step >= DAY ? 0 : high - low > DAY ? "2000-".length : "2000-01-01 ".length;
  const to = step >= DAY ? "2000-01-01".length : step >= MINUTE ? -":00".length : undefined;
  return multiples(low - zone, high - zone, step).map((local) => ({ at: local + zone,
    label: time(local + zone).slice(from, to) +
      (step < 1000 ? "." + String(local % 1000).padStart(3, "0") : "") }));
}

/** At most about `count` ticks, or all categories. */
export function ticksOf(scale: Scale, count: number): Tick[] {
  const { kind, low, high, categories } = scale;
  if (categories !== undefined) {
    return categories;
  }
  if (kind === "time") {
    return timeTicks(low, high, count);
  }
  const step = roundStep(Math.max((high - low) / count, kind === "integer" ? 1 : 0));
  const values = kind === "log" ? logTicks(low, high, count) : multiples(low, high, step);
  const distinct = new Set(values.map(tick)).size === values.length;
  return values.map((at) => ({ at, label: distinct ? tick(at) : String(at) }));
}
