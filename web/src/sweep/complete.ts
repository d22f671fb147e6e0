// SPDX-License-Identifier: Apache-2.0
// Completions for a filter (docs/reference/search.md): a name, an operator, a value, or AND.
import { searchKey, searchString } from "../experiments/keys";

export interface Words {
  params: { name: string; axis: { items?: unknown[] } }[];
  metrics: string[];
  tags?: string[];
  /** The default is those of a trial. */
  attributes?: string[];
}

export interface Completion {
  /** Where the word begins that the items replace. */
  from: number;
  items: string[];
}

const SHOWN = 12;
const ATTRIBUTES = ["value", "state", "number", "start_time", "end_time", "attempts", "agent",
  "cause", "phase", "step"];
const TEXTS = new Set(["state", "agent", "cause", "phase", "status", "run_name", "run_id",
  "user_id"]);
const STATES = ["queued", "running", "finished", "pruned", "failed", "cancelled"];
const STATUSES = ["RUNNING", "FINISHED", "FAILED", "KILLED", "SCHEDULED"];

const keyOf = (entity: string, name: string): string => searchKey(`${entity}.${name}`);

/** Those that begin so, then those that contain it. */
function fitting(items: string[], typed: string): string[] {
  const part = typed.toLowerCase();
  const places = items.map((item): [number, string] => [item.toLowerCase().indexOf(part), item]);
  return places.filter(([at, item]) => at >= 0 && item !== typed)
    .sort(([a], [b]) => Math.sign(a) - Math.sign(b)).map(([, item]) => item).slice(0, SHOWN);
}

function choicesOf(key: string, words: Words): string[] | undefined {
  const column = words.params.find((param) =>
    [keyOf("params", param.name), param.name].includes(key));
  return key === "state" ? STATES : key === "status" ? STATUSES : column?.axis.items?.map((item) =>
    (typeof item === "string" ? item : JSON.stringify(item)));
}

/** Key, comparison and value, each with the blanks before it. */
const CLAUSE = new RegExp("^(\\s*)((?:[\\w.]|`[^`]*`?)+)?(\\s*)" +
  "(<=|>=|!=|[=<>]|(?:NOT\\s+)?IN\\b|I?LIKE\\b|IS\\b)?(\\s*)(.*)$", "is");

/** `text`: the filter up to the cursor. */
export function complete(text: string, words: Words): Completion {
  const last = [...text.matchAll(/'(?:[^']|'')*'|`[^`]*`|\s+AND\s+/gi)]
    .filter(([part]) => /^\s+AND\s+$/i.test(part)).at(-1);
  const begin = last === undefined ? 0 : last.index + last[0].length;
  const [, space = "", key = "", gap = "", sign = "", pause = "", value = ""] =
    CLAUSE.exec(text.slice(begin)) ?? [];
  const keyAt = begin + space.length;
  const signAt = keyAt + key.length + gap.length;
  const valueAt = signAt + sign.length + pause.length;
  if (gap === "" && sign === "") {
    const keys = [...words.params.map((param) => keyOf("params", param.name)),
      ...words.attributes ?? ATTRIBUTES, ...words.metrics.map((name) => keyOf("metrics", name)),
      ...(words.tags ?? []).map((name) => keyOf("tags", name))];
    return { from: keyAt, items: fitting(keys, key) };
  }
  const choices = choicesOf(key, words);
  if (sign === "") {
    const signs = choices !== undefined || TEXTS.has(key) ? ["=", "!=", "IN", "LIKE"]
      : ["<", ">", "=", "<=", ">=", "!="];
    return { from: signAt, items: value === "" ? signs : fitting(signs, value) };
  }
  if (/\s$/.test(value) && !/^'[^']*$/.test(value)) {
    return { from: text.length, items: ["AND"] };
  }
  const values = sign.length > 2 ? [] : (choices ?? []).map(searchString);
  return { from: valueAt, items: fitting(values, value) };
}
