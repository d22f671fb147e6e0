// SPDX-License-Identifier: Apache-2.0
// The table of trials, sorted and filtered by the server.
import type { ComponentChildren, JSX } from "preact";
import { useCallback, useState } from "preact/hooks";
import { choose, field, itemsOf, linkTo, toggle } from "../address";
import { BaselineChip, BaselinePin, changeOf, Difference, goalOf } from "../compare/baseline";
import { CompareBox, CompareButton } from "../compare/ticks";
import { now } from "../connection";
import { ColumnChooser } from "../experiments/choosers";
import { chosenColumns } from "../experiments/chosen_columns";
import type { ChosenColumns } from "../experiments/chosen_columns";
import { own, searchString, splitKey } from "../experiments/keys";
import { count, digits, span } from "../format";
import { useLoad } from "../load";
import { StarMark } from "../run/star";
import { Save } from "../save";
import { searchKey } from "../sweep/selection";
import { clearSelection } from "../sweep/selection_bar";
import { numberInStudy, query, trialLink, trialName, useQuery } from "../sweep/subject";
import type { Subject } from "../sweep/subject";
import type { Trial } from "../types";
import { Card, Empty, StateBadge, stateOf, Value } from "../ui";
import { fetchCells, valuesOf } from "./cells";
import type { Cells } from "./cells";
import { nestedRows, useChildren } from "./children";
import type { Nested } from "./children";
import { BEST_FIRST } from "./order";
import type { Order } from "./order";
import type { Rows } from "./rows";
import { saveCsv, saveJson } from "./save";
import { Window } from "./window";

interface Props {
  subject: Subject;
  order: Order;
  rows: Rows;
  /** The columns until the user chooses. */
  defaults: string[];
  sort: string;
  /** Changes with the selection, and is empty without one. */
  selection: string;
  /** The number of the best trial, or those of the Pareto front. */
  best: Set<number> | undefined;
}

interface TableProps extends Props {
  /** The chosen columns. */
  keys: string[];
  cells: Cells | undefined;
  baseline: Trial | undefined;
}

/** Whether the rows have the column's values, so that they need no request. */
function isInRows({ subject, defaults }: Props, key: string): boolean {
  const [kind, name] = splitKey(key);
  return kind === "params" ? defaults.includes(key)
    : kind === "metrics" && subject.objectives?.some(({ metric }) => metric === name) === true;
}

function Head({ subject, keys, sort }: TableProps): JSX.Element {
  const byValue = subject.goal === "min" ? "value" : "value desc";
  const [key, down] = (sort === BEST_FIRST ? byValue : sort).split(/ (?=desc$)/);
  const column = (name: string, by: string, number = true): JSX.Element => {
    const state = key !== by ? "none" : down === undefined ? "ascending" : "descending";
    return (
      <th key={by} aria-sort={state} class={number ? "number" : ""}>
        <button onClick={() => {
          choose({ sort: state === "ascending" ? by + " desc" : by });
        }}>{name}{state === "none" ? "" : state === "ascending" ? " ▲" : " ▼"}</button>
      </th>
    );
  };
  return (
    <tr>
      <td />
      {column(subject.logged ? "Run" : "Trial", "number", false)}{column("State", "state", false)}
      {column(subject.metric || "Value", "value")}
      {keys.map(splitKey).map(([kind, name]) => column(name, searchKey(kind, name)))}
      <th class="number">Duration</th>{subject.trials.failed === 0 ? <td /> : <th>Failure</th>}
    </tr>
  );
}

interface NameProps {
  run: { run_id: string; children?: number };
  name: string;
  depth: number;
  children: ComponentChildren;
}

/** The checkbox, and the name with the button that expands the run's children. */
function NameCells({ run: { run_id: id, children: below = 0 }, name, depth, children }: NameProps):
JSX.Element {
  const open = itemsOf(field("open")).includes(id);
  return (
    <>
      <td><CompareBox id={id} name={name} /></td>
      <td class="name" style={{ "--depth": depth }}>
        {below === 0 ? null : <button class="open" aria-expanded={open} title={count(below, "child",
          "children")} aria-label={`children of ${name}`} onClick={() => {
          toggle("open", id);
        }} />}
        {children}
      </td>
    </>
  );
}

function duration(run: Pick<Trial, "start_time" | "end_time" | "duration_ms">,
                  running: boolean): string {
  const { start_time: start, end_time: end } = run;
  return start === undefined || (end === undefined && !running) ? ""
    : span(run.duration_ms ?? (end ?? now()) - start);
}

/** `values` are those of the objective and the chosen columns. */
function ValueCells({ subject, keys, cells, baseline, values }: TableProps & { values: unknown[] }):
JSX.Element {
  const references = baseline && [baseline.value, ...valuesOf(baseline, keys, cells)];
  return <>{["metrics." + subject.metric, ...keys].map(splitKey).map(([kind, name], i) => (
    <td key={i} class="number"><Value value={values[i]} />
      {kind !== "metrics" ? null : <Difference change={changeOf(values[i], references?.[i],
        subject.ranked ? goalOf(subject, name) : undefined)} />}</td>
  ))}</>;
}

/** A running trial has no results yet, so its metrics are marked, and get no differences. */
function LatestCells({ keys, cells, trial, latest }:
TableProps & { trial: Trial; latest: NonNullable<Trial["latest"]> }): JSX.Element {
  const values = valuesOf({ ...trial, values: latest.metrics ?? {} }, keys, cells);
  return (
    <>
      <td class="number latest" title="latest value"><Value value={latest.value} />{" "}
        <span class="quiet">at step {latest.step.toLocaleString("en-US")}</span></td>
      {keys.map((key, i) => (splitKey(key)[0] === "metrics"
        ? <td key={i} class="number latest" title="latest value"><Value value={values[i]} /></td>
        : <td key={i} class="number"><Value value={values[i]} /></td>))}
    </>
  );
}

/** Takes the remaining width, and wraps once. */
function LineCell({ text }: { text: string | undefined }): JSX.Element {
  return <td class="line" title={text}><div>{text}</div></td>;
}

function TrialRow({ trial, ...table }: TableProps & { trial: Trial }): JSX.Element {
  const { subject, keys, cells, best, baseline } = table;
  const { latest } = trial;
  const isBaseline = trial.run_id === field("baseline");
  const name = trialName(subject, trial.number, trial.name);
  const missed = trial.missed === undefined ? undefined
    : trial.level === undefined ? `misses ${trial.missed.join(", ")}` : "lower fidelity";
  const line = trial.state !== "failed" ? undefined
    : [trial.cause, trial.last_line].filter(Boolean).join(": ");
  const mark = subject.objectives !== undefined ? trial.front === true && "front"
    : best?.has(trial.number) === true && "best";
  return (
    <tr class={isBaseline ? "baseline" : undefined}>
      <NameCells run={trial} name={name} depth={0}>
        <a href={trialLink(subject, trial)}>{subject.logged ? name : trial.number}</a>
        {numberInStudy(trial)}
        {trial.title === undefined ? null : ` ${trial.title}`}
        {trial.starred === true ? <> <StarMark /></> : null}
        {subject.logged ? <span data-number={trial.number} /> : null}
        <BaselinePin id={trial.run_id} name={name} />
      </NameCells>
      <td title={trial.exclusion_reason ?? trial.cause}><StateBadge state={stateOf(trial)} />
        {mark === false ? null : <> <span class="badge highlight">{mark}</span></>}
        {missed === undefined ? null : <span class="quiet"> {missed}</span>}
        {trial.continues === undefined ? null
          : <span class="quiet"> from {trial.continues}</span>}</td>
      {latest !== undefined ? <LatestCells {...table} {...{ trial, latest }} />
        : <ValueCells {...table}
            baseline={isBaseline || trial.level !== baseline?.level ? undefined : baseline}
            values={[trial.value, ...valuesOf(trial, keys, cells)]} />}
      <td class="number">{duration(trial, stateOf(trial) === "running")}</td>
      <LineCell text={line} />
    </tr>
  );
}

function NestedRow({ nested, ...table }: TableProps & { nested: Nested }): JSX.Element {
  const { subject, keys } = table;
  const shown = ["metrics." + subject.metric, ...keys];
  if ("rest" in nested) {
    const { total, rows, error } = nested.rest;
    return (
      <tr class="child"><td />
        <td class="name" colSpan={shown.length + 4}
          style={{ "--depth": nested.depth }}>
          {error ?? <a href={linkTo(["sweeps", nested.parent])}>
            {count(total - rows.length, "more run")}</a>}
        </td></tr>
    );
  }
  const { child, depth } = nested;
  const name = child.name ?? child.run_id.slice(0, 8);
  return (
    <tr class="child">
      <NameCells run={child} name={name} depth={depth}>
        <a href={linkTo(["runs", child.run_id])}>{name}</a>
      </NameCells>
      <td><StateBadge state={stateOf(child)} /></td>
      <ValueCells {...table}
        values={shown.map(splitKey).map(([kind, key]) => own(child[kind], key))} />
      <td class="number">{duration(child, stateOf(child) === "running")}</td>
      <LineCell text={Object.entries(child.metrics)
        .filter(([key]) => !shown.includes("metrics." + key))
        .map(([key, value]) => `${key} ${digits(value)}`).join(", ")} />
    </tr>
  );
}

function Actions({ subject, order, baseline, columns, keys, isDefault }:
TableProps & { columns: ChosenColumns; isDefault: boolean }): JSX.Element {
  const scope = subject.kind === "experiment" ? { experiments: subject.experiment_id ?? "" }
    : { parent: subject.id };
  return (
    <>
      <BaselineChip name={baseline && trialName(subject, baseline.number, baseline.name)} />
      <CompareButton noun={subject.noun} />
      {window.winnowReport === undefined ? <ColumnChooser {...{ scope, columns }} /> : null}
      <Save choices={[
        ["CSV", () => saveCsv(subject, order.numbers, keys, isDefault)],
        ["JSON", () => saveJson(subject, order.numbers)]]} />
    </>
  );
}

/** The baseline's row, wherever it is; undefined if it is not one of the subject's trials. */
function useBaseline({ subject, order }: Props): Trial | undefined {
  const id = field("baseline");
  const { data: found } = useQuery<{ number: number[] }>(subject, id === "" ? undefined : "order",
    { filter: `run_id = ${searchString(id)}` }, 0);
  const numbers = id === "" ? "" : found?.number.join() ?? "";
  // The order is renewed whenever results change.
  const { data } = useLoad(async (signal) =>
    (numbers === "" ? [] : await query<Trial[]>(subject, "rows", { numbers }, signal)),
  [numbers, numbers !== "" && order.numbers]);
  return data?.find((trial) => trial.run_id === id);
}

export function Trials(given: Props): JSX.Element {
  const { subject, order, rows, sort, selection, defaults } = given;
  const columns = chosenColumns(defaults);
  const { keys = defaults } = columns;
  const [shown, setShown] = useState("");
  const baseline = useBaseline(given);
  const ids = [baseline, ...itemsOf(shown).map((number) => rows.row(Number(number)))]
    .flatMap((trial) => trial?.run_id ?? []);
  const further = keys.filter((key) => !isInRows(given, key));
  const { data: cells } = useLoad((signal) => fetchCells(ids, further, signal),
    [further.length > 0 && JSON.stringify([ids, further]), further.length > 0 && order.numbers]);
  const props = { ...given, keys, cells, baseline };
  const children = useChildren(subject, keys, itemsOf(field("open")));
  const items: (number | Nested)[] = children.size === 0 ? order.numbers
    : order.numbers.flatMap((number) =>
      [number, ...nestedRows(children, rows.row(number)?.run_id ?? "")]);
  const onShow = useCallback((first: number, last: number): void => {
    const numbers = items.slice(first, last).filter((item) => typeof item === "number");
    rows.show(numbers);
    setShown(numbers.join());
  }, [rows.show, items]);
  const row = (index: number): JSX.Element => {
    const item = items[index] ?? NaN;
    if (typeof item !== "number") {
      return <NestedRow key={`nested ${index}`} {...props} nested={item} />;
    }
    const trial = rows.row(item);
    return trial !== undefined ? <TrialRow key={item} {...props} trial={trial} />
      : <tr key={item}><td /><td class="name">{subject.logged ? "" : item}</td></tr>;
  };
  return (
    <Card flush title={subject.logged ? "Runs" : "Trials"}
      actions={<Actions {...props} columns={columns} isDefault={keys === defaults} />}
      note={order.whole ? order.numbers.length.toLocaleString("en-US") : undefined}>
      <Window total={items.length} screen={20} subject={selection + sort} busy={order.busy}
        row={row} onShow={onShow} head={<Head {...props} />} />
      {items.length > 0 || !order.whole || selection === "" ? null : (
        <Empty title={`No ${subject.noun} matches`}>
          <button onClick={clearSelection}>Clear the selection</button></Empty>
      )}
    </Card>
  );
}
