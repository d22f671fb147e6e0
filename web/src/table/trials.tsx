// SPDX-License-Identifier: Apache-2.0
// The table of trials, sorted and filtered by the server.
import type { JSX } from "preact";
import { useCallback, useEffect, useState } from "preact/hooks";
import { choose, linkTo } from "../address";
import { get } from "../api";
import { cell, digits, span } from "../format";
import { Save } from "../save";
import type { Sweep, Trial } from "../types";
import { useOrder } from "./order";
import { useRows } from "./rows";
import { saveCsv, saveJson } from "./save";
import { Window } from "./window";

interface Run {
  run_id: string;
  name?: string;
  metrics?: Record<string, number>;
}

interface Props {
  sweep: Sweep;
  params: string[];
  filter: string;
  sort: string;
  version: number;
  step: number;
  chosen: Set<number>;
  onChoose: (number: number) => void;
  /** The first rows are there, or there are none. */
  onStand: () => void;
}

/** Metrics of the objectives after the first. */
function furtherOf(sweep: Sweep): string[] {
  return (sweep.objectives ?? []).slice(1).map(({ metric }) => metric);
}

function Head({ sweep, params, sort }: Pick<Props, "sweep" | "params" | "sort">): JSX.Element {
  const [key, down] = sort.split(/ (?=desc$)/);
  const column = (name: string, by: string, number = false): JSX.Element => {
    const state = key !== by ? "none" : down === undefined ? "ascending" : "descending";
    const next = state === "none" ? by : state === "ascending" ? by + " desc" : "";
    return (
      <th aria-sort={state} class={number ? "number" : ""}>
        <button onClick={() => {
          choose({ sort: next });
        }}>{name}{state === "none" ? "" : state === "ascending" ? " ▲" : " ▼"}</button>
      </th>
    );
  };
  return (
    <tr>
      <th />
      {column("#", "number", true)}{column("state", "state")}{column(sweep.metric, "value", true)}
      {furtherOf(sweep).map((name) => column(name, "metrics.`" + name + "`", true))}
      {params.map((name) => column(name, "params.`" + name + "`", true))}
      <th class="number">time</th><th>last line</th>
    </tr>
  );
}

/** The state, and what the trial is among the others. */
function State({ trial }: { trial: Trial }): JSX.Element {
  const missed = trial.missed?.join(", ");
  return (
    <td class={"state " + trial.state} title={trial.cause ?? ""}>{trial.state}
      {trial.front === true ? <strong class="mark" title="on the Pareto front"> front</strong>
        : missed === undefined ? null : <span class="quiet"> misses {missed}</span>}</td>
  );
}

function Cells({ trial, params, further }: { trial: Trial; params: string[]; further: string[] }):
JSX.Element {
  const took = trial.start_time === undefined ? undefined
    : (trial.end_time ?? Date.now()) - trial.start_time;
  return (
    <>
      <State trial={trial} />
      <td class="number">{digits(trial.value)}</td>
      {further.map((name) => <td key={name} class="number">{digits(trial.values?.[name])}</td>)}
      {params.map((name) => <td key={name} class="number">{cell(trial.params[name])}</td>)}
      <td class="number">{span(took)}</td>
      <td class="line">{trial.state === "failed" ? trial.last_line ?? trial.cause
        : trial.last_line}</td>
    </>
  );
}

export function Trials(props: Props): JSX.Element {
  const { sweep, params, filter, sort, version, step, chosen, onChoose, onStand } = props;
  const rows = useRows(sweep.id, version);
  const further = furtherOf(sweep);
  const order = useOrder(sweep.id, filter, sort, version, step, rows.keep);
  useEffect(() => {
    if (!order.busy) {
      onStand();
    }
  }, [order.busy]);
  const [open, setOpen] = useState(new Map<number, Run[]>());
  const toggle = async (trial: Trial): Promise<void> => {
    const next = new Map(open);
    if (!next.delete(trial.number)) {
      next.set(trial.number, await get<Run[]>("runs", { parent: trial.run_id }));
    }
    setOpen(next);
  };
  // Each item is a trial, or a child that was opened below one.
  const items: (number | Run)[] = open.size === 0 ? order.numbers
    : order.numbers.flatMap((number) => [number, ...(open.get(number) ?? [])]);
  const onShow = useCallback((first: number, last: number): void => {
    rows.show(items.slice(first, last).filter((item) => typeof item === "number"));
  }, [rows.show, items]);
  const row = (index: number): JSX.Element => {
    const item = items[index];
    if (typeof item !== "number") {
      return (
        <tr key={`child ${index}`} class="child">
          <td /><td colSpan={2}><a href={linkTo(["runs", item?.run_id ?? ""])}>
            ↳ {item?.name ?? item?.run_id.slice(0, 8)}</a></td>
          <td colSpan={params.length + further.length + 3}>{Object.entries(item?.metrics ?? {})
            .map(([name, value]) => `${name} ${digits(value)}`).join("  ")}</td>
        </tr>
      );
    }
    const trial = rows.row(item);
    return (
      <tr key={item}>
        <td>
          <input type="checkbox" aria-label={`compare trial ${item}`} checked={chosen.has(item)}
            onChange={() => {
              onChoose(item);
            }} />
          {trial?.children === undefined ? null
            : <button class="open" aria-expanded={open.has(item)} title="children"
                onClick={() => void toggle(trial)}>{open.has(item) ? "−" : "+"}</button>}
        </td>
        <td class="number"><a href={linkTo(["sweeps", sweep.id, item])}>{item}</a></td>
        {trial === undefined ? <td colSpan={params.length + further.length + 4} />
          : <Cells {...{ trial, params, further }} />}
      </tr>
    );
  };
  return (
    <>
      <Save choices={[["CSV", () => saveCsv(sweep, order.numbers)],
        ["JSON", () => saveJson(sweep, order.numbers)]]} />
      {order.error === undefined ? null : <p class="failure" role="alert">{order.error.message}</p>}
      {order.numbers.length === 0 && order.whole ? <p class="quiet">No trial matches.</p> : null}
      <Window total={items.length} screen={20} subject={filter + sort}
        busy={order.busy} row={row} onShow={onShow}
        head={<Head {...{ sweep, params, sort }} />} />
    </>
  );
}
