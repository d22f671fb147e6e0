// SPDX-License-Identifier: Apache-2.0
// The body of the sweep page for one metric and goal. It requests what several parts share.
import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { address, field } from "../address";
import { Failure } from "../failure";
import { loadPlots } from "../plots/load";
import { SYSTEM } from "../run/metrics";
import { BEST_FIRST, useOrder } from "../table/order";
import type { Order } from "../table/order";
import { useRows } from "../table/rows";
import { Trials } from "../table/trials";
import { Best } from "./best";
import { useBest, useSelectedBest } from "./best_trials";
import { columnsOf, differs, PLOT_ROWS } from "./columns";
import type { Column, ColumnsAnswer } from "./columns";
import { Failures } from "./failures";
import { Filter } from "./filter";
import { Findings } from "./findings";
import { byImportance, Importance } from "./importance";
import type { ImportanceResult } from "./importance";
import { useFirstTab } from "./plots/first_tab";
import { linkedTab, Plots, PlotTabs } from "./plots/tabs";
import { filterOf, listedTrials, RANGE_PREFIX, rangesOf } from "./selection";
import type { Ranges } from "./selection";
import { SelectionBar } from "./selection_bar";
import { useQuery, useVersions } from "./subject";
import type { Subject } from "./subject";

/** The same object until a range changes, so that sorting draws no plot again. */
function useRanges(params: Column[]): Ranges {
  const { fields } = address.value;
  const key = JSON.stringify([...fields].filter(([name]) => name.startsWith(RANGE_PREFIX)));
  return useMemo(() => rangesOf(fields, params), [key, params]);
}

/** The table's trials as a set, so that plots and table cannot disagree. It is the same object
 * until all of a new result has arrived and differs. */
function useSelected(order: Order, active: boolean): Set<number> | undefined {
  const latest = useRef<Set<number>>(undefined);
  const complete = order.whole && !order.busy && order.error === undefined;
  return useMemo(() => {
    const before = latest.current;
    if (!active) {
      latest.current = undefined;
    } else if (complete && (before?.size !== order.numbers.length ||
        !order.numbers.every((number) => before.has(number)))) {
      latest.current = new Set(order.numbers);
    }
    return latest.current;
  }, [order.numbers, complete, active]);
}

/** Becomes true once the table has its first rows. Slow requests and the plotting library
 * wait for that. */
function useReady(order: Order): boolean {
  const [ready, setReady] = useState(false);
  useEffect(() => {
    setReady(ready || !order.busy);
    if (!order.busy) {
      loadPlots().catch(() => undefined); // each plot reports the failure
    }
  }, [order.busy]);
  return ready;
}

const DEFAULT_METRICS = 3;

/** The table's further objectives, the parameters that vary, and a few metrics. The first
 * importance and the first metrics are kept, so that no column moves while the sweep runs. */
function useDefaultColumns(subject: Subject, params: Column[],
                           importance: ImportanceResult | undefined): string[] {
  const first = useRef({ importance, metrics: [] as string[] }).current;
  const objectives = subject.objectives?.slice(1).map(({ metric }) => metric) ?? [];
  const shown = [subject.metric, ...objectives, ...params.map(({ name }) => name)];
  // The rows of a report have no other metrics.
  const metrics = window.winnowReport === undefined ? subject.metrics ?? [] : [];
  first.importance ??= importance;
  first.metrics = [...new Set([...first.metrics, ...metrics])]
    .filter((name) => !shown.includes(name) && !SYSTEM.test(name)).slice(0, DEFAULT_METRICS);
  return [...objectives.map((name) => "metrics." + name),
    ...byImportance(params, first.importance).map(({ name }) => "params." + name),
    ...first.metrics.map((name) => "metrics." + name)];
}

export function Analysis({ subject }: { subject: Subject }): JSX.Element {
  const { live, trials, metric } = subject;
  const { version, step, modelStep } = useVersions(subject);
  const { data: response, error } = useQuery<ColumnsAnswer>(subject, "columns",
    { limit: PLOT_ROWS }, step);
  const columns = useMemo(() => response && columnsOf(response), [response]);
  const params = useMemo(() => (columns?.params ?? []).filter(differs), [columns]);
  const ranges = useRanges(params);
  const filter = filterOf(field("filter"), ranges);
  const sort = field("sort") || (subject.ranked ? BEST_FIRST : "number");
  const list = field("trials");
  const rows = useRows(subject, version);
  const runningFirst = field("sort") === "" && trials.running > 0;
  const found = useOrder(subject, { filter, sort, runningFirst, version, step }, rows.keep);
  const best = useBest(subject, version);
  const numbers = useMemo(() => listedTrials(found.numbers, list), [found.numbers, list]);
  const order = { ...found, numbers };
  const selected = useSelected(order, filter !== "" || list !== "");
  const badFilter = filter !== "" && order.error !== undefined;
  const selection = { filter: badFilter ? "" : filter, list };
  const selectedBest = useSelectedBest(subject, { ...selection, version }, best, selected);
  const isOverall = selectedBest?.[0]?.number === best?.[0]?.number;
  const ready = useReady(order);
  const bestNumbers = best?.map(({ number }) => number).join();
  const importance = useQuery<ImportanceResult>(subject,
    ready && metric !== "" ? "importance" : undefined, {}, modelStep);
  const important = useMemo(() => byImportance(params, importance.data), [params, importance.data]);
  const weighed = (importance.data ?? importance.error) !== undefined;
  const firstTab = useFirstTab(
    best?.[0] ?? (best && ready ? rows.row(numbers[0] ?? NaN) ?? null : undefined), live);
  const tab = linkedTab() ?? firstTab;
  const defaults = useDefaultColumns(subject, params, importance.data);
  const data = useMemo(() => columns && best && { subject, columns, params, ranges, selected, step,
    best: new Set(best.map(({ number }) => number)) },
  [columns, ranges, selected, bestNumbers, subject.interrupted]);
  return (
    <>
      <div class="sweep-summary">
        <Best subject={subject} best={selectedBest} varying={important} columns={columns}
          selection={selection.filter + list === "" ? undefined : selection}>
          {ready && subject.ranked && isOverall
            ? <Findings {...{ subject, step, selected }} /> : null}
        </Best>
        {metric === "" ? null : <Importance subject={subject} response={importance} />}
        {trials.failed === 0 ? null : <Failures subject={subject} ready={ready} />}
      </div>
      <div class="plot-bar">
        <PlotTabs tab={tab} />
        <SelectionBar {...{ subject, ranges, selected }} />
        <Filter text={field("filter")} params={columns?.params ?? []}
          metrics={subject.metrics ?? []} />
      </div>
      {order.error === undefined ? null : <Failure error={order.error} />}
      {error !== undefined && data === undefined ? <Failure error={error} />
        : <Plots {...{ subject, step, data, live, filter, tab, selected, badFilter }}
            important={weighed ? important : undefined} />}
      <Trials {...{ subject, order, rows, sort, defaults }} selection={filter + list}
        best={data?.best} />
    </>
  );
}
