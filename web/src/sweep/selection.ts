// SPDX-License-Identifier: Apache-2.0
// The selection shared by the plots, the table and the URL. It has three parts, which must all
// hold: a filter, a range per axis (`range.lr=0.001..0.01`, `range.opt=["sgd"]`), and a list of
// trials (`trials=3,7-9`). The server evaluates the filter and the ranges together.
import { cell, digits, exact, time } from "../format";
import type { Point } from "../plots/figure";
import { rounded } from "../plots/scale";
import type { Axis, Column } from "./columns";

export type Range = { low: number; high: number } | { choices: unknown[] };
/** By the key of the axis. */
export type Ranges = Map<string, Range>;

export const RANGE_PREFIX = "range.";
export const VALUE = "value";
export const NUMBER = "number";
export const START = "start_time";
const ATTRIBUTES = [VALUE, NUMBER, START];
const PARAM_PREFIX = "params.";

/** A parameter's key is its name, unless that could be mistaken for another key. */
export function keyOf({ name }: Column): string {
  return ATTRIBUTES.includes(name) || name.startsWith(PARAM_PREFIX) ? PARAM_PREFIX + name : name;
}

function nameOf(key: string): string {
  return key.startsWith(PARAM_PREFIX) ? key.slice(PARAM_PREFIX.length) : key;
}

/** Choices are a JSON array, or indices into `items`. */
function parseRange(text: string, items: unknown[]): Range | undefined {
  const [low = NaN, high = NaN] = text.split("..").map(Number);
  if (Number.isFinite(low) && Number.isFinite(high)) {
    return { low, high };
  }
  try {
    const choices = text.startsWith("[") ? JSON.parse(text) as unknown[]
      : text.split(",").map((i) => items[Number(i)]).filter((item) => item !== undefined);
    return choices.length === 0 ? undefined : { choices };
  } catch {
    return undefined;
  }
}

export function rangesOf(fields: URLSearchParams, params: Column[]): Ranges {
  const ranges: Ranges = new Map();
  for (const [field, text] of fields) {
    const key = field.slice(RANGE_PREFIX.length);
    const range = !field.startsWith(RANGE_PREFIX) ? undefined
      : parseRange(text, params.find((param) => keyOf(param) === key)?.axis.items ?? []);
    if (range !== undefined) {
      ranges.set(key, range);
    }
  }
  return ranges;
}

/** The URL field for a drag along an axis. It is empty if the drag covers no possible value. */
export function rangeField(key: string, axis: Axis, ends: Point | undefined):
Record<string, string> {
  if (ends === undefined) {
    return {};
  }
  const [low, high] = axis.kind === "float" ? rounded(ends)
    : [Math.ceil(ends[0]), Math.floor(ends[1])];
  const choices = axis.items?.slice(Math.max(0, low), Math.max(0, high + 1));
  return { [RANGE_PREFIX + key]: low > high || choices?.length === 0 ? ""
    : choices === undefined ? `${low}..${high}` : JSON.stringify(choices) };
}

/** Where a range lies on its axis. Integers and choices get some width around them. */
export function endsOf(range: Range | undefined, axis: Axis): Point | undefined {
  if (range === undefined) {
    return undefined;
  }
  const margin = axis.kind === "float" ? 0 : 0.4;
  if (!("choices" in range)) {
    return [range.low - margin, range.high + margin];
  }
  const chosen = new Set(range.choices.map((choice) => JSON.stringify(choice)));
  const inRange = (axis.items ?? []).map((item) => chosen.has(JSON.stringify(item)));
  return inRange.includes(true)
    ? [inRange.indexOf(true) - margin, inRange.lastIndexOf(true) + margin] : undefined;
}

export function describeRange(key: string, range: Range, metric: string): string {
  const name = key === VALUE ? metric : key === START ? "started" : nameOf(key);
  const format = key === START ? time : digits;
  return `${name} ` + ("choices" in range ? range.choices.map(cell).join(", ")
    : `${format(range.low)} to ${format(range.high)}`);
}

/** A key of the search language, such as params.`batch size`. */
export function searchKey(entity: string, name: string): string {
  const quote = name.includes("`") ? '"' : "`";
  return `${entity}.${quote}${name}${quote}`;
}

function condition(key: string, range: Range): string {
  const name = ATTRIBUTES.includes(key) ? key : searchKey("params", nameOf(key));
  if (!("choices" in range)) {
    return `${name} >= ${range.low} AND ${name} <= ${range.high}`;
  }
  const choices = range.choices.map((choice) => "'" + exact(choice).replaceAll("'", "''") + "'");
  return `${name} IN (${choices.join(", ")})`;
}

/** The filter and the ranges in the search language. */
export function filterOf(text: string, ranges: Ranges): string {
  return [text.trim(), ...[...ranges].map(([key, range]) => condition(key, range))]
    .filter((part) => part !== "").join(" AND ");
}

/** The URL field for a list of trials. An empty list removes it. */
export function trialsField(numbers: number[]): Record<string, string> {
  const spans: Point[] = [];
  for (const number of numbers.toSorted((a, b) => a - b)) {
    const last = spans.at(-1);
    if (last?.[1] === number - 1) {
      last[1] = number;
    } else {
      spans.push([number, number]);
    }
  }
  return { trials: spans.map(([from, to]) => (from === to ? from : `${from}-${to}`)).join(",") };
}

/** Those of `numbers` that the field `trials` lists; all of them if it is empty. */
export function listedTrials(numbers: number[], list: string): number[] {
  if (list === "") {
    return numbers;
  }
  const listed = new Uint8Array(numbers.reduce((most, number) => Math.max(most, number), 0) + 1);
  for (const span of list.split(",")) {
    const [from = NaN, to = from] = span.split("-").map(Number);
    listed.fill(1, from, to + 1);
  }
  return numbers.filter((number) => listed[number] === 1);
}
