// SPDX-License-Identifier: Apache-2.0
// The charts of any set of runs, with the list of these runs and the controls that all share.
import type { ComponentChildren, JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { choose, field } from "../address";
import { Search } from "../experiments/search";
import { Failure } from "../failure";
import { byName, count } from "../format";
import { Card, Loading, SERIES, useDarkMode } from "../ui";
import { useBaseline, withBaseline } from "./baseline";
import type { ShownLine } from "./chart";
import { lineColor, useColors } from "./colors";
import { useMetricNames } from "./data";
import { RunList } from "./run_list";
import { hasSeeds, linesOf, NO_GROUPS, PARAM_PREFIX, SEEDS, startsGrouped, varyingParams }
  from "./runs";
import type { ChartRuns, Line } from "./runs";
import { Sections } from "./sections";
import { shownOf } from "./shown";
import { ignoresAllOutliers, METRIC_PREFIX, smoothingWeight, xAxis } from "./view";

function useShownLines(all: Line[], highlighted: string): ShownLine[] {
  const shown = useMemo(() => shownOf(all), [all, field("lines")]);
  useColors(shown.map(({ id }) => id));
  const dims = shown.some(({ id }) => id === highlighted);
  return useMemo(() => shown.map((line) => ({ ...line, color: lineColor(line.id),
    dimmed: dims && line.id !== highlighted })), [shown, highlighted, useDarkMode()]);
}

interface SelectProps {
  label: string;
  value: string;
  /** Each value with its text. */
  options: string[][];
  fields: (value: string) => Record<string, string>;
}

export function Select({ label, value, options, fields }: SelectProps): JSX.Element {
  return (
    <label>{label} <select value={value} onChange={(event) => {
      choose(fields(event.currentTarget.value));
    }}>
      {options.map(([one, text]) => <option key={one} value={one}>{text}</option>)}
    </select></label>
  );
}

/** The URL changes only at the end of a drag, since browsers limit how often it may. */
function useSmoothing(): [number, JSX.Element] {
  const [dragged, setDragged] = useState<number>();
  const weight = dragged ?? smoothingWeight();
  return [weight, (
    <label key="smoothing">Smoothing <input type="range" aria-label="Smoothing" min={0} max={0.99}
      step={0.01} value={weight} onInput={(event) => {
        setDragged(event.currentTarget.valueAsNumber);
      }} onChange={({ currentTarget: { value } }) => {
        choose({ smooth: value === "0" ? "" : value });
        setDragged(undefined);
      }} /> <span class="value">{weight.toFixed(2)}</span></label>
  )];
}

interface Props {
  source: ChartRuns;
  /** Seeds and folds start as lines of their own. */
  apart?: boolean;
  /** Controls for the order of the runs. */
  order?: (names: string[]) => ComponentChildren;
  /** Names of parameters, the most important first. */
  important?: string[] | undefined;
}

export function Workspace({ source, apart = false, order, important = [] }: Props):
JSX.Element | null {
  const { runs, metric: objective } = source;
  const omitted = field("find") === "" ? source.repeated_params ?? [] : [];
  const varying = useMemo(() => varyingParams(runs), [runs]);
  const groupings = [[NO_GROUPS, "No groups"],
    ...hasSeeds(runs) ? [[SEEDS, "Seeds and folds"]] : [],
    ...varying.toSorted(byName).map((name) => [PARAM_PREFIX + name, name])];
  const grouping = groupings.find(([one]) => one === field("grouped"))?.[0] ??
    (startsGrouped(runs) && !apart ? SEEDS : NO_GROUPS);
  const baseline = useBaseline();
  const all = useMemo(() => withBaseline(linesOf(runs, grouping, SERIES), baseline, source),
    [source, grouping, baseline]);
  const [hovered, setHovered] = useState("");
  const lines = useShownLines(all, hovered || field("focus"));
  const params = [...new Set([...important.filter((name) => varying.includes(name)), ...varying])];
  const { data: points, error } = useMetricNames((lines.length > 0 ? lines : all.slice(0, 1))
    .flatMap((line) => line.runs.slice(0, 1)));
  const names = useMemo(() => [...points?.keys() ?? []].sort(byName), [points]);
  const [smoothing, slider] = useSmoothing();
  // A run's page lists its single values in a table.
  const metrics = names.filter((name) => !omitted.includes(name) &&
    (runs.length > 1 || points?.get(name) !== 1));
  if (runs.length === 1 && metrics.length === 0 && error === undefined) {
    return null;
  }
  return (
    <Card title="Charts" class="workspace" note="drag to zoom" actions={<>
      <Search label="Search metrics" value={field("find")} onInput={(find) => {
        choose({ find });
      }} />
      {slider}
      <label><input type="checkbox" checked={ignoresAllOutliers()} onChange={() => {
        choose({ outliers: ignoresAllOutliers() ? "" : "ignore", trim: "" });
      }} /> Ignore outliers</label>
      <Select label="X axis" value={xAxis()}
        fields={(axis) => ({ axis: axis === "step" ? "" : axis })}
        options={[["step", "Step"], ["time", "Time in seconds"], ...names.filter((name) =>
          points?.get(name) !== 1).map((name) => [METRIC_PREFIX + name, name])]} />
      {groupings.length === 1 ? null : <Select label="Group" value={grouping} options={groupings}
        fields={(grouped) => ({ grouped, lines: "", focus: "" })} />}
    </>}>
      <div class={runs.length > 1 ? "workspace-body listed" : "workspace-body"}>
        {runs.length <= 1 ? null : <RunList lines={all} shown={lines} varying={params}
          onHover={setHovered}>{order?.(names)}</RunList>}
        <div>
          {error === undefined ? null : <Failure error={error} />}
          {(points ?? error) === undefined ? <Loading /> : null}
          <Sections {...{ metrics, objective }} shared={{ lines, names, smoothing }} />
          {lines.every((line) => line.runs.length === 1) ? null : <p class="footnote">A group's line
            is the mean of its finished runs, with a band of one standard deviation.</p>}
          {source.truncated !== true ? null : <p class="footnote">The list and its groups have only
            the first {count(runs.length, "run")}. A filter selects others.</p>}
        </div>
      </div>
    </Card>
  );
}
