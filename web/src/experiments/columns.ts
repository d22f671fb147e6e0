// SPDX-License-Identifier: Apache-2.0
// The columns of the run table: what each shows of a run or a group, and how wide it is.
import { useRef } from "preact/hooks";
import { linkTo, linkWith } from "../address";
import { changeOf, goalOf, sameLevel } from "../compare/baseline";
import type { Change, Objectives } from "../compare/baseline";
import { now } from "../connection";
import { cell, count, digits, exact, meanText, span, spread, time } from "../format";
import { stateOf } from "../ui";
import { NOUNS, own, splitKey } from "./keys";
import { sortsGroups } from "./source";
import type { Query, Row } from "./source";
import type { Slot } from "./layout";
import type { BestChild, Run, Statistics } from "./types";

export interface Content {
  text: string;
  /** The tooltip, where it has more than the text. */
  detail?: string;
  href?: string;
  /** The difference to the baseline. */
  change?: Change | undefined;
}

export interface Baseline {
  run: Run;
  parent: Objectives | undefined;
}

export interface Column {
  id: string;
  label: string;
  /** "metric", "parameter" or "tag". */
  noun?: string;
  /** The key or attribute that it sorts by. */
  sort?: string | undefined;
  numeric?: boolean;
  /** Left out until a row has something in it. */
  optional?: boolean;
  content: (row: Row) => Content | undefined;
}

export interface SizedColumn extends Column {
  width: number;
}

export function nameOf(run: { run_id: string; name?: string | undefined }): string {
  return run.name === undefined || run.name === "" ? run.run_id.slice(0, 8) : run.name;
}

const METRIC_NAME_MAX = 32;

/** The best value among a run's children, or the mean of its folds; a guessed objective gets an
 * asterisk. A long name is shortened so that the value stays in sight. */
export function bestContent(best: BestChild): Content {
  const { metric, goal, value, guessed, mean } = best;
  const name = metric.length > METRIC_NAME_MAX ? metric.slice(0, METRIC_NAME_MAX) + "…" : metric;
  if (mean !== undefined) {
    return { text: `${name} ${meanText(best)}`,
      detail: `The children repeat one configuration. Their mean ${metric} is ${exact(mean)}` };
  }
  return { text: `${name} ${digits(value)}${guessed ? "*" : ""}`,
    href: linkTo(["runs", best.run_id]),
    detail: `${nameOf(best)} has the ${goal === "min" ? "lowest" : "highest"} ${metric}: ` +
      exact(value) + (guessed ? ". The objective is a guess; choose it in the analysis." : "") };
}

function ofRun(content: (run: Run) => Content | undefined): Column["content"] {
  return ({ run }) => (run === undefined ? undefined : content(run));
}

function statisticsContent(statistics: Statistics | undefined): Content | undefined {
  const { mean = null, deviation, min, max } = statistics ?? {};
  if (statistics === undefined || mean === null) {
    return undefined;
  }
  const text = spread(mean, statistics.count < 2 ? undefined : deviation ?? undefined);
  return { text, detail: `${text} (mean and standard deviation of ` +
    `${count(statistics.count, "run")}), from ${digits(min)} to ${digits(max)}` };
}

function keyColumn(key: string, baseline: Baseline | undefined): Column {
  const [kind, name] = splitKey(key);
  const changeTo = (value: unknown, params?: Run["params"]): Change | undefined =>
    changeOf(value, own(baseline?.run.metrics, name),
      sameLevel(baseline?.parent, params, baseline?.run.params)
        ? goalOf(baseline?.parent, name) : undefined);
  const content = ({ run, group }: Row): Content | undefined => {
    if (run === undefined) {
      const statistics = kind === "metrics" ? own(group?.metrics, name) : undefined;
      const summary = statisticsContent(statistics);
      return summary && { ...summary, change: changeTo(statistics?.mean) };
    }
    const value = own(run[kind], name);
    const compared = kind === "metrics" &&
      (run.run_id !== baseline?.run.run_id || run.repeat === 1);
    return value === undefined ? undefined : { text: kind === "tags" ? exact(value) : cell(value),
      detail: exact(value), change: compared ? changeTo(value, run.params) : undefined };
  };
  return { id: key, label: name, noun: NOUNS[kind], sort: key, numeric: kind !== "tags", content };
}

function nameColumn(groupBy: string): Column {
  const [, key] = splitKey(groupBy);
  return { id: "name", label: groupBy === "" ? "Run" : "Group",
    sort: groupBy === "" ? "run_name" : groupBy,
    content: ({ run, group }) => (run !== undefined
      ? { text: (run.starred === true ? "★ " : "") + nameOf(run),
        href: linkTo(["runs", run.run_id]) }
      : { text: group?.value === null ? `without ${key}` : `${key} = ${group?.value ?? ""}` }) };
}

const STATE: Column = { id: "state", label: "State", sort: "status", content: ofRun((run) => ({
  text: run.lifecycle_stage === "deleted" ? "deleted" : stateOf(run) })) };

function childrenColumn(grouped: boolean): Column {
  return { id: "children", label: grouped ? "Runs" : "Children", numeric: true, optional: true,
    sort: grouped ? "runs" : undefined,
    content: ({ id, children, run, group }) => {
      const text = (group?.runs ?? children).toLocaleString("en-US");
      return children === 0 ? undefined : run === undefined ? { text }
        : { text, detail: `Show only the ${count(children, "child", "children")} of ${nameOf(run)}`,
          href: linkWith({ parent: id, open: "", group: "", flat: "", filter: "" }) };
    } };
}

const PARENT_COLUMNS: Column[] = [
  { id: "best", label: "Best child", optional: true,
    content: ofRun(({ best }) => (best === undefined ? undefined : bestContent(best))) },
  { id: "analysis", label: "Analysis", optional: true,
    content: ofRun((run) => (run.children === 0 || run.repeated === true ||
      run.lifecycle_stage === "deleted" ? undefined
      : { text: "Analyze", detail: `Analyze the children of ${nameOf(run)}`,
        href: linkTo(["sweeps", run.run_id]) })) },
];

const PARENT: Column = { id: "parent", label: "Parent", optional: true,
  content: ofRun(({ parent_id: id, parent_name: name }) => (id === undefined ? undefined
    : { text: nameOf({ run_id: id, name }), href: linkTo(["runs", id]) })) };

const TIMES: Column[] = [
  { id: "started", label: "Started", sort: "start_time",
    content: ofRun((run) => ({ text: time(run.start_time) })) },
  { id: "duration", label: "Duration", numeric: true,
    content: ofRun(({ start_time: start, end_time: end, status, interrupted }) => {
      const until = stateOf({ status, interrupted }) === "running" ? now() : end;
      return start === undefined || until === undefined ? undefined : { text: span(until - start) };
    }) },
];

/** `experiments`: their names by id. */
export function columnsOf(query: Query, experiments: Map<string, string>,
                          baseline: Baseline | undefined): Column[] {
  const grouped = query.groupBy !== "";
  const listed = (grouped || query.flat) && query.parent === "";
  const experiment: Column = { id: "experiment", label: "Experiment",
    content: ofRun(({ experiment_id: id }) =>
      ({ text: experiments.get(id) ?? id, href: linkTo(["experiments", id]) })) };
  const columns = [nameColumn(query.groupBy), { ...STATE, optional: grouped },
    childrenColumn(grouped), ...PARENT_COLUMNS, ...(listed ? [PARENT] : []),
    ...(experiments.size > 1 ? [experiment] : []),
    ...query.columns.map((key) => keyColumn(key, baseline)), ...TIMES];
  return !grouped ? columns : columns.map((column) =>
    (sortsGroups(column.sort ?? "", query.groupBy) ? column
      : { ...column, sort: undefined, optional: true }));
}

/** Deeper levels are not indented further, so that their names stay in sight. */
const INDENT_LEVELS = 8;
const INDENT = 18;
const PADDING = 22;
/** Pixels beside the text: the checkbox, the arrow and the pin, or a badge. */
const ORNAMENTS: Record<string, number> = { name: 82, state: 30 };
const WIDTH_MAX = 240;
const NAME_WIDTH_MAX = 400;

export function indentOf(slot: Slot): number {
  return Math.min(slot.branch.path.length, INDENT_LEVELS) * INDENT;
}

let ruler: CanvasRenderingContext2D | null | undefined;

function textWidth(text: string): number {
  if (ruler === undefined) {
    ruler = document.createElement("canvas").getContext("2d");
    const { fontSize, fontFamily } = getComputedStyle(document.body);
    Object.assign(ruler ?? {}, { font: `500 ${fontSize} ${fontFamily}` });
  }
  // The table's digits all have the width of a zero.
  return ruler?.measureText(text.slice(0, 80).replace(/\d/g, "0")).width ?? 0;
}

/** Columns only ever grow, because they would otherwise twitch while the table scrolls. */
export function useWidths(columns: Column[], slots: Slot[], layout: string): SizedColumn[] {
  const memory = useRef({ layout, widths: new Map<string, number>() });
  if (memory.current.layout !== layout) {
    memory.current = { layout, widths: new Map() };
  }
  const { widths } = memory.current;
  return columns.flatMap((column) => {
    const { id } = column;
    const needed = slots.map((slot) => {
      const { text = "", change } = (slot.row && column.content(slot.row)) ?? {};
      return text === "" ? 0 : textWidth(change === undefined ? text : `${text} ${change.text}`) +
        (ORNAMENTS[id] ?? 0) + (id === "name" ? indentOf(slot) : 0);
    });
    const content = Math.max(widths.get(id) ?? 0, ...needed);
    widths.set(id, content);
    const header = Math.max(textWidth(column.label + " ▲"), textWidth(column.noun ?? ""));
    const width = id === "name" ? Math.min(NAME_WIDTH_MAX, Math.max(190, content + PADDING))
      : Math.min(id === "best" ? NAME_WIDTH_MAX : WIDTH_MAX, Math.max(header, content) + PADDING);
    return column.optional === true && content === 0 ? []
      : [{ ...column, width: Math.ceil(width) }];
  });
}
