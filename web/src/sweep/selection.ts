// SPDX-License-Identifier: Apache-2.0
// The selection shared by the plots, the table and the URL: a range per axis and a filter. The URL
// has `range.lr=0.001..0.01` or `range.opt=0,2` (choices by index); the server gets one combined
// filter.
import type { Column, Columns } from "./columns";

export type Range = { low: number; high: number } | { choices: number[] };
export type Ranges = Map<string, Range>;

const PREFIX = "range.";
/** The objective and the number of the trial have axes, too. */
export const VALUE = "value";
export const NUMBER = "number";

export function rangesOf(fields: URLSearchParams): Ranges {
  const ranges: Ranges = new Map();
  for (const [name, text] of fields) {
    const ends = text.split("..").map(Number);
    if (!name.startsWith(PREFIX)) {
      continue;
    }
    if (ends.length === 2 && ends.every(Number.isFinite)) {
      ranges.set(name.slice(PREFIX.length), { low: ends[0] ?? 0, high: ends[1] ?? 0 });
    } else {
      const choices = text.split(",").map(Number).filter(Number.isInteger);
      ranges.set(name.slice(PREFIX.length), { choices });
    }
  }
  return ranges;
}

export function textOf(range: Range | undefined): string {
  return range === undefined ? ""
    : "choices" in range ? range.choices.join(",")
      : `${Number(range.low.toPrecision(6))}..${Number(range.high.toPrecision(6))}`;
}

/** Fields for the address; "" takes a range back. */
export function fieldOf(name: string, range: Range | undefined): Record<string, string> {
  return { [PREFIX + name]: textOf(range) };
}

export function fits(range: Range, value: number): boolean {
  return "choices" in range ? range.choices.includes(value)
    : value >= range.low && value <= range.high;
}

/** 1 for each row that lies in all ranges. */
export function lit(columns: Columns, ranges: Ranges): Uint8Array {
  const rows = new Uint8Array(columns.rows).fill(1);
  const arrays = new Map<string, ArrayLike<number>>(
    [[VALUE, columns.value], [NUMBER, columns.number],
      ...columns.params.map((param): [string, Float64Array] => [param.name, param.values])]);
  for (const [name, range] of ranges) {
    const values = arrays.get(name);
    for (let row = 0; values !== undefined && row < rows.length; row++) {
      if (!fits(range, values[row] ?? NaN)) {
        rows[row] = 0;
      }
    }
  }
  return rows;
}

function quoted(name: string): string {
  return name === VALUE || name === NUMBER ? name : "params.`" + name.replaceAll("`", "") + "`";
}

function choiceText(choice: unknown): string {
  const text = typeof choice === "string" ? choice : JSON.stringify(choice);
  return "'" + text.replaceAll("'", "''") + "'";
}

function condition(name: string, range: Range, param: Column | undefined): string {
  if (!("choices" in range)) {
    return `${quoted(name)} >= ${range.low} AND ${quoted(name)} <= ${range.high}`;
  }
  const choices = range.choices.map((i) => choiceText(param?.axis.items?.[i] ?? null));
  return `${quoted(name)} IN (${choices.join(", ")})`;
}

/** The selection in the search language. */
export function filterOf(text: string, ranges: Ranges, columns: Columns | undefined): string {
  const parts = [...ranges].map(([name, range]) =>
    condition(name, range, columns?.params.find((param) => param.name === name)));
  return [text.trim(), ...parts].filter((part) => part !== "").join(" AND ");
}
