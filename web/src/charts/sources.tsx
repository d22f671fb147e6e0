// SPDX-License-Identifier: Apache-2.0
// The workspace for the runs below a sweep, matrix, parent or experiment, and for chosen runs.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { field } from "../address";
import { get } from "../api";
import { nameOf } from "../experiments/columns";
import { Failure } from "../failure";
import { useLoad } from "../load";
import type { RunDetails } from "../types";
import { Card, Empty, Loading } from "../ui";
import { runsOf } from "./runs";
import type { ChartRun, ChartRuns } from "./runs";
import { onlyHidden } from "./shown";
import { Select, Workspace } from "./workspace";

const ORDERS = [["", "its result"], ["min min", "lowest minimum"], ["max max", "highest maximum"],
  ["last min", "lowest last value"], ["last max", "highest last value"]];

function Order({ source, names }: { source: ChartRuns; names: string[] }): JSX.Element {
  const metrics = [...new Set([source.metric ?? "", ...names])].filter((name) => name !== "");
  return (
    <div class="order">
      <Select label="Sort by" value={source.metric ?? ""} options={metrics.map((one) => [one, one])}
        fields={(rank) => ({ rank, lines: onlyHidden() })} />
      <Select label="using" value={field("using")} options={ORDERS}
        fields={(using) => ({ using, lines: onlyHidden() })} />
    </div>
  );
}

interface SubjectProps {
  /** A sweep, matrix or run, or `experiment:ID`. */
  of: string;
  /** The `metric`, `goal` and `filter` of the view around it. */
  fields: Record<string, string>;
  /** The ids of the runs or trials to show instead of the best. */
  selected?: string[] | undefined;
  /** Names of parameters, the most important first. */
  important?: string[] | undefined;
}

function showing(runs: ChartRun[], ids: string[] | undefined): ChartRun[] {
  return ids === undefined ? runs : runs.map((run) =>
    ({ ...run, shown: ids.includes(run.run_id) || ids.includes(run.configuration.run_id) }));
}

export function SubjectCharts({ of, fields, selected, important }: SubjectProps):
JSX.Element {
  const [read = "", goal = ""] = field("using").split(" ");
  const chosen = field("rank") === "" ? fields
    : { filter: fields.filter ?? "", metric: field("rank") };
  const request = Object.fromEntries([...Object.entries(chosen), ["of", of], ["read", read],
    ["goal", goal]].filter(([, value]) => value !== "")) as Record<string, string>;
  const { data, error } = useLoad((signal) => get<ChartRuns>("chart-runs", request, signal),
    [JSON.stringify(request)]);
  const runs = useMemo(() => showing(data?.runs ?? [], selected), [data, selected?.join()]);
  if (data === undefined) {
    return error === undefined ? <Card><Loading /></Card> : <Failure error={error} />;
  }
  const order = (names: string[]): JSX.Element => (window.winnowReport === undefined
    ? <Order source={data} names={names} />
    : <p class="quiet">By {data.metric}{request.filter === undefined ? "" : ", unfiltered"}</p>);
  return (
    <>
      {error === undefined ? null : <Failure error={error} />}
      {runs.length > 0 ? <Workspace source={{ ...data, runs }} {...{ order, important }} /> : (
        <Card><Empty title="Nothing to draw yet">Charts appear when a run
          {request.filter === undefined ? "" : " that matches the filter"} has a metric.
        </Empty></Card>
      )}
    </>
  );
}

type Chosen = RunDetails & { label?: string; isParent?: boolean };

export function RunCharts({ runs }: { runs: Chosen[] }): JSX.Element | null {
  const { data, error } = useLoad(async (signal): Promise<ChartRuns> => {
    const parts = await Promise.all(runs.map((run) =>
      runsOf(run, run.label ?? nameOf(run), signal)));
    const metric = parts.find((part) => part.metric !== undefined)?.metric;
    // Values of different metrics cannot be compared. The compared runs keep their positions.
    const all = parts.flatMap((part) => part.runs.map((run) =>
      (part.metric === metric ? run : { ...run, value: undefined })));
    return { metric, runs: all.sort((a, b) => Number(b.shown) - Number(a.shown)),
      repeated_params: runs[0]?.repeated_params?.filter((name) =>
        runs.every((run) => run.repeated_params?.includes(name))) };
  }, [JSON.stringify(runs)]);
  return error !== undefined ? <Failure error={error} /> : data === undefined ? null : (
    <Workspace source={data} apart={runs.length === 1} order={() =>
      data.metric !== undefined && <p class="quiet">Values of {data.metric}</p>} />
  );
}
