// SPDX-License-Identifier: Apache-2.0
// Serves requests from the data that `winnow report` embeds in the page. It also sorts and filters
// trials, which the server does otherwise.
import { cell } from "./format";
import type { Trial } from "./types";

export interface Report {
  sweep: string;
  /** By path, without the prefix of the interface. */
  answers: Record<string, unknown>;
  /** The best first. */
  trials: Trial[];
}

declare global {
  interface Window {
    winnowReport?: Report;
  }
}

type Key = (trial: Trial) => unknown;

function keyOf(name: string): Key {
  const param = /^params\.`?(.+?)`?$/.exec(name)?.[1];
  if (param !== undefined) {
    return (trial) => trial.params[param];
  }
  return (trial) => trial[name as keyof Trial];
}

/** What the page itself asks for: conditions with AND between. */
function conditionOf(text: string): (trial: Trial) => boolean {
  const found = /^(params\.`[^`]+`|params\.\S+|\w+)\s*(<=|>=|!=|=|<|>|IN)\s*(.+)$/is
    .exec(text.trim());
  const [, name = "", sign = "", given = ""] = found ?? [];
  if (found === null) {
    throw new Error(`unsupported filter '${text}': use a comparison such as value < 0.1`);
  }
  const key = keyOf(name);
  const texts = [...given.matchAll(/'((?:[^']|'')*)'/g)]
    .map((match) => (match[1] ?? "").replaceAll("''", "'"));
  const number = Number(given);
  return (trial) => {
    const value = key(trial);
    const same = texts.includes(typeof value === "string" ? value : JSON.stringify(value)) ||
      value === number;
    switch (sign.toUpperCase()) {
      case "=": case "IN": return same;
      case "!=": return !same;
      case "<": return typeof value === "number" && value < number;
      case "<=": return typeof value === "number" && value <= number;
      case ">": return typeof value === "number" && value > number;
      default: return typeof value === "number" && value >= number;
    }
  };
}

function compare(a: unknown, b: unknown): number {
  if (a === undefined || b === undefined) {
    return (a === undefined ? 1 : 0) - (b === undefined ? 1 : 0);
  }
  return typeof a === "number" && typeof b === "number" ? a - b
    : cell(a).localeCompare(cell(b));
}

function order(trials: Trial[], filter: string, by: string | undefined): number[] {
  const conditions = filter === "" ? [] : filter.split(/\s+AND\s+/i).map(conditionOf);
  const found = trials.filter((trial) => conditions.every((fits) => fits(trial)));
  if (by === undefined) {
    return found.map((trial) => trial.number);
  }
  const [name = "number", down] = by.split(/ (?=desc$)/);
  const key = keyOf(name === "" ? "number" : name);
  const sign = down === undefined ? 1 : -1;
  return found
    .sort((a, b) => (key(a) === undefined || key(b) === undefined ? compare(key(a), key(b))
      : sign * compare(key(a), key(b)))).map((trial) => trial.number);
}

/** undefined: the report does not hold it. */
export function reported(report: Report, path: string, fields: URLSearchParams): unknown {
  if (path === `sweeps/${report.sweep}/order`) {
    const numbers = order(report.trials, fields.get("filter") ?? "",
      fields.has("best") ? undefined : fields.get("order_by") ?? "");
    return { number: numbers.slice(0, Number(fields.get("max_results") ?? numbers.length)) };
  }
  if (path === `sweeps/${report.sweep}/rows`) {
    const wanted = new Set((fields.get("numbers") ?? "").split(",").map(Number));
    return report.trials.filter((trial) => wanted.has(trial.number));
  }
  if (path === `sweeps/${report.sweep}/trials`) {
    return report.trials;
  }
  if (path === `sweeps/${report.sweep}/summary`) {
    return report.answers[`sweeps/${report.sweep}`];
  }
  if (path === "metrics/get-history-bulk-interval") {
    const metric = fields.get("metric_key") ?? "";
    const curves = fields.getAll("run_ids").map((run) => report.answers[`curve ${run} ${metric}`]);
    return { metrics: curves.flatMap((curve) =>
      (curve as { metrics?: unknown[] } | undefined)?.metrics ?? []) };
  }
  const whole = path + (fields.size > 0 ? "?" + fields.toString() : "");
  return report.answers[whole] ?? report.answers[path];
}
