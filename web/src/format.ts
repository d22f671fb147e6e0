// SPDX-License-Identifier: Apache-2.0
// Formats numbers and times. Tables, text, axes and tooltips all use the same number format.
import type { FoldMean } from "./types";

/** As in the terminal, so that a value can be recognised in both. */
const PRECISION = 6;
/** Enough to distinguish any two doubles. */
const PRECISION_MAX = 17;
/** Smaller magnitudes get an exponent, because leading zeros are hard to count. */
const PLAIN_MIN = 1e-3;

const NON_FINITE = new Set(["NaN", "Infinity", "-Infinity"]);
/** A fraction or an exponent as programs print them. Integers, `007` and hashes do not match. */
const DECIMAL = /^-?((0|[1-9]\d*)\.\d+|\d(\.\d+)?e[+-]?\d{1,3})$/i;
/** `3.10` is more often a version than the number 3.1. */
const VERSION = /^[1-9]\d*\.\d0$/;

function exponential(number: number): string {
  return number.toExponential().replace("e+", "e");
}

function format(number: number, precision: number): string {
  if (!Number.isFinite(number)) {
    return String(number).replace("Infinity", "∞");
  }
  if (Number.isSafeInteger(number)) {
    return String(number);
  }
  const size = Math.abs(number);
  if (size > Number.MAX_SAFE_INTEGER) {
    return exponential(Number(number.toPrecision(precision)));
  }
  const rounded = size >= 10 ** precision ? Math.round(number)
    : Number(number.toPrecision(precision));
  return Math.abs(rounded) < PLAIN_MIN ? exponential(rounded) : String(rounded);
}

/** The number that a value is or spells. JSON has NaN and the infinities as strings, and MLflow
 * has all parameters as strings. Strings of integers stay strings, which keeps all their digits. */
function numberOf(value: unknown): number | undefined {
  if (typeof value !== "string") {
    return typeof value === "number" ? value : undefined;
  }
  const number = Number(value);
  const inRange = Number.isFinite(number) && (number !== 0 || !/^[^e]*[1-9]/i.test(value));
  const decimal = DECIMAL.test(value) && !VERSION.test(value) && inRange;
  return decimal || NON_FINITE.has(value) ? number : undefined;
}

/** A parameter or metric with all its digits, for tooltips. */
export function exact(value: unknown): string {
  return value === undefined ? "" : typeof value === "string" ? value
    : typeof value === "number" ? String(value) : JSON.stringify(value);
}

function formatValue(value: unknown, precision: number): string {
  const number = numberOf(value);
  return number === undefined ? exact(value) : format(number, precision);
}

/** Six significant digits: `0.971235`, `6.59489e-6`, `NaN`, `∞`. Integers are never rounded, and
 * a missing value is "". */
export function digits(number: number | string | null | undefined): string {
  return formatValue(number ?? undefined, PRECISION);
}

/** For an axis, which has little room: as `digits`, but 2500000 is `2.5e6`. */
export function tick(number: number): string {
  const text = digits(number);
  const short = exponential(number);
  return Math.abs(number) >= 1e6 && short.length < text.length ? short : text;
}

/** A parameter's or a metric's value of any type. */
export function cell(value: unknown): string {
  return formatValue(value, PRECISION);
}

/** As `cell` for values that are compared, with as many digits as it takes to distinguish them. */
export function apart(values: readonly unknown[], least = PRECISION): string[] {
  const numbers = [...new Set(values.map(numberOf))].filter((number) => number !== undefined);
  const distinct = (precision: number): boolean =>
    new Set(numbers.map((number) => format(number, precision))).size === numbers.length;
  let precision = least;
  while (precision < PRECISION_MAX && !distinct(precision)) {
    precision++;
  }
  return values.map((value) => formatValue(value, precision));
}

/** Without the noise that the order of a sum leaves in the last digits of a result. */
export function rounded<T>(value: T): T | number {
  return typeof value === "number" && !Number.isInteger(value) ? Number(value.toPrecision(14))
    : value;
}

/** "0.943 ± 0.0051": two digits of a deviation are all that it is good for. */
export function spread(mean: number | string | null | undefined,
                       deviation?: number | string | null, precision = PRECISION): string {
  return [formatValue(mean ?? undefined, precision), formatValue(deviation ?? undefined, 2)]
    .filter((text) => text !== "").join(" ± ");
}

/** "+0.0123", "-4" or "±0". */
export function difference(number: number): string {
  return (number > 0 ? "+" : number < 0 ? "" : "±") + format(number, 3);
}

/** "0.71 ± 0.25 (mean of 3)", as in the terminal. */
export function meanText(parent: FoldMean): string {
  const failed = parent.failed_folds === undefined ? "" : `, ${parent.failed_folds} failed`;
  return `${spread(parent.mean, parent.spread)} (mean of ${parent.folds ?? 0}${failed})`;
}

/** "12.5 %", or "–" if unknown. Only exact shares are written as 0 % and 100 %. */
export function percent(share: number | null | undefined): string {
  return typeof share !== "number" || Number.isNaN(share) ? "–"
    : share > 0 && share < 0.001 ? "< 0.1 %" : share > 0.999 && share < 1 ? "> 99.9 %"
      : `${(100 * share).toFixed(share % 1 === 0 ? 0 : 1)} %`;
}

/** Formats the numbers in a sentence from the server, which has all their digits. */
export function shortened(text: string): string {
  // Whole words, so that versions and hashes are not taken apart.
  return text.replace(/\w+(\.\w+)*((?<=\de)[+-]\d+)?/g, (word) => cell(word));
}

/** "1 run", "12,000 runs". */
export function count(number: number, noun: string, plural = noun + "s"): string {
  return `${number.toLocaleString("en-US")} ${number === 1 ? noun : plural}`;
}

const SPANS: [number, string][] = [[86_400, "d"], [3600, "h"], [60, "min"], [1, "s"]];

/** Milliseconds as "40s", "3min 5s". */
export function span(ms: number | undefined): string {
  if (ms === undefined || ms < 0) {
    return "";
  }
  if (ms < 1000) {
    return `${Math.round(ms)}ms`;
  }
  let left = Math.round(ms / 1000);
  const parts: string[] = [];
  for (const [seconds, unit] of SPANS) {
    if (left >= seconds && parts.length < 2) {
      parts.push(`${Math.floor(left / seconds)}${unit}`);
      left %= seconds;
    }
  }
  return parts.join(" ");
}

/** Local time as "2025-03-09 14:05:00", which lines up in a column. */
export function time(ms: number | undefined): string {
  const date = new Date(ms ?? NaN);
  if (Number.isNaN(date.getTime())) {
    return "";
  }
  const two = (number: number): string => String(number).padStart(2, "0");
  return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ` +
    [date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(":");
}

const SIZES = ["bytes", "kB", "MB", "GB", "TB"];

/** "4.2 MB". */
export function bytes(size: number | undefined): string {
  let unit = 0;
  let number = size ?? 0;
  while (number >= 1000 && unit < SIZES.length - 1) {
    number /= 1000;
    unit++;
  }
  return size === undefined ? "" : `${Number(number.toPrecision(3))} ${SIZES[unit] ?? ""}`;
}

const NATURAL = new Intl.Collator("en", { numeric: true });

/** Orders names as people do: acc_2 comes before acc_10. */
export const byName = (a: string, b: string): number => NATURAL.compare(a, b);
