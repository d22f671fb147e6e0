// SPDX-License-Identifier: Apache-2.0
// Serves requests from the data that `winnow report` embeds in the page. It also sorts and filters
// trials, which the server does otherwise.
import { cell } from "./format";
import type { Summary, Trial } from "./types";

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

function keyOf(name: string, objective: unknown): Key {
  const param = /^params\.`?(.+?)`?$/.exec(name)?.[1];
  if (param !== undefined) {
    return (trial) => trial.params[param];
  }
  if (name === "state") {
    return (trial) => (trial.excluded === true ? "excluded" : trial.state);
  }
  const [, prefix, key = ""] = /^(metrics\.)?`?(.+?)`?$/.exec(name) ?? [];
  const metric: Key = (trial) => (key === objective ? trial.value : trial.values?.[key]);
  return prefix !== undefined ? metric
    : (trial) => trial[key as keyof Trial] ?? trial.params[key] ?? metric(trial);
}

/** What the page itself asks for: conditions with AND between. */
function conditionOf(text: string, objective: unknown): (trial: Trial) => boolean {
  const found = /^((?:\w+\.)?`[^`]+`|[^\s<>=!]+)\s*(<=|>=|!=|=|<|>|\bIN)\s*(.+)$/is
    .exec(text.trim());
  const [, name = "", sign = "", given = ""] = found ?? [];
  if (found === null) {
    throw new Error(`unsupported filter '${text}': use a comparison such as value < 0.1`);
  }
  const key = keyOf(name, objective);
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

function order({ sweep, answers, trials }: Report, filter: string, by: string | undefined):
number[] {
  const { metric: objective } = answers[`sweeps/${sweep}/summary`] as Summary;
  // An AND within quotes separates nothing.
  const conditions = [...filter.matchAll(/((?:'[^']*'|`[^`]*`|.)+?)(?:\s+AND\s+|$)/gis)]
    .map(([, text = ""]) => conditionOf(text, objective));
  const found = trials.filter((trial) => conditions.every((fits) => fits(trial)));
  if (by === undefined) {
    return found.map((trial) => trial.number);
  }
  const [name = "number", down] = by.split(/ (?=desc$)/);
  const key = keyOf(name === "" ? "number" : name, objective);
  const sign = down === undefined ? 1 : -1;
  return found
    .sort((a, b) => (key(a) === undefined || key(b) === undefined ? compare(key(a), key(b))
      : sign * compare(key(a), key(b)))).map((trial) => trial.number);
}

function hasResult({ value, excluded, missed }: Trial): boolean {
  return value !== undefined && excluded !== true && missed === undefined;
}

function numbersOf(fields: URLSearchParams): Set<number> {
  return new Set((fields.get("numbers") ?? "").split(",").map(Number));
}

/** A route below `sweeps/ID/`. The report has one metric and goal, so these fields are ignored. */
function aboutSubject(report: Report, route: string, fields: URLSearchParams): unknown {
  const { sweep, answers, trials } = report;
  const embedded = answers[`sweeps/${sweep}/${route}`];
  const wanted = numbersOf(fields);
  switch (route) {
    case "order": {
      const number = order(report, fields.get("filter") ?? "",
        fields.has("best") ? undefined : fields.get("order_by") ?? "")
        .slice(0, Number(fields.get("max_results") ?? trials.length));
      const ranked = new Set(trials.filter(hasResult).map((trial) => trial.number));
      return { number, ranked: number.filter((one) => ranked.has(one)).length };
    }
    case "rows":
      return trials.filter(({ number }) => wanted.has(number));
    case "trials":
      return trials;
    case "plot":
      return answers[["plot", ...["kind", "parameter", "with"].flatMap((name) =>
        fields.getAll(name))].join("\n")];
    default:
      return embedded;
  }
}

/** The details of a trial are embedded under its number. */
function aboutRun({ sweep, answers, trials }: Report, run: string, rest: string): unknown {
  const trial = trials.find(({ run_id }) => run_id === run);
  return answers[trial === undefined ? `sweeps/${run}${rest}`
    : `sweeps/${sweep}/trials/${trial.number}${rest}`];
}

/** The children of a trial, as far as the table needs them. */
function below({ answers }: Report, route: string, parent: string): unknown {
  const key = Object.keys(answers).find((path) => path.startsWith(`runs?parent=${parent}&`));
  const runs = answers[key ?? ""] as object[] | undefined;
  return runs && (route === "keys" ? { metrics: [] }
    : { total: runs.length, rows: runs.map((run) => ({ ...run, children: 0 })) });
}

interface EmbeddedFile {
  path: string;
  size: number;
  base64?: string;
}

const filesOf = ({ answers }: Report, run: string): EmbeddedFile[] =>
  (answers[`files ${run}`] ?? []) as EmbeddedFile[];

/** As MLflow's API lists a directory. */
function listing(report: Report, run: string, directory: string): unknown {
  const prefix = directory === "" ? "" : directory + "/";
  const entries = filesOf(report, run).filter(({ path }) => path.startsWith(prefix))
    .map(({ path, size, base64 }) => {
      const own = prefix + (path.slice(prefix.length).split("/")[0] ?? "");
      return [own, { path: own, is_dir: own !== path, file_size: size,
        is_omitted: base64 === undefined }] as const;
    });
  return { files: [...new Map(entries).values()] };
}

export function reportedFile(report: Report, run: string, path: string): Blob {
  const content = filesOf(report, run).find((file) => file.path === path)?.base64;
  if (content === undefined) {
    throw new Error("A report includes only the best trials' images and small tables.");
  }
  return new Blob([Uint8Array.from(atob(content), (byte) => byte.charCodeAt(0))]);
}

/** undefined: the report does not hold it. */
export function reported(report: Report, encoded: string, fields: URLSearchParams): unknown {
  const path = decodeURIComponent(encoded);
  const prefix = `sweeps/${report.sweep}/`;
  const [, run, rest = ""] = /^runs\/(\w{32})(.*)$/.exec(path) ?? [];
  if (path.startsWith(prefix)) {
    return aboutSubject(report, path.slice(prefix.length), fields);
  }
  if (path === "tree" || path === "keys") {
    return below(report, path, fields.get("parent") ?? "");
  }
  if (path === "artifacts/list") {
    return listing(report, fields.get("run_id") ?? "", fields.get("path") ?? "");
  }
  if (path === "curves") {
    return { curves: (fields.get("runs") ?? "").split(",").map((run_id) =>
      (report.answers[`curve ${run_id} ${fields.get("key") ?? ""}`] as
        { curves: unknown[] } | undefined)?.curves[0] ??
        { run_id, points: 0, step: [], time: [], value: [] }) };
  }
  const whole = path + (fields.size > 0 ? "?" + fields.toString() : "");
  return report.answers[whole] ?? report.answers[path] ??
    (run === undefined ? undefined : aboutRun(report, run, rest));
}
