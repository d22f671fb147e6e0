// SPDX-License-Identifier: Apache-2.0
// The charts of any set of runs, with the list of these runs and the controls that all share.
import type { ComponentChildren, JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { choose, field, itemsOf } from "../address";
import { Search } from "../experiments/search";
import { Failure } from "../failure";
import { byName, count } from "../format";
import { Card, Loading, seriesColor, SERIES, useDarkMode } from "../ui";
import type { ShownLine } from "./chart";
import { useMetricNames } from "./data";
import { RunList, SHOWN_MAX } from "./run_list";
import { hasSeeds, linesOf, NO_GROUPS, PARAM_PREFIX, SEEDS, startsGrouped, varyingParams }
  from "./runs";
import type { ChartRuns, Line } from "./runs";
import { Sections } from "./sections";
import { METRIC_PREFIX, smoothingWeight, xAxis } from "./view";

/** One of the first lines always has the colour of its position, as in a comparison's table. */
function colored(lines: Line[], shown: Line[], highlighted: string): ShownLine[] {
  const positions = shown.map((line) => lines.indexOf(line));
  const free = Array.from({ length: SERIES }, (_, i) => i).filter((i) => !positions.includes(i));
  const dims = shown.some(({ id }) => id === highlighted);
  return shown.map((line, i) => {
    const position = positions[i] ?? 0;
    return { ...line, dimmed: dims && line.id !== highlighted,
      color: seriesColor(position < SERIES ? position : free.shift() ?? position) };
  });
}

function shownOf(lines: Line[]): Line[] {
  const ids = itemsOf(field("lines"));
  return (ids.length === 0 ? lines.filter((line) => line.shown)
    : ids.flatMap((id) => lines.find((line) => line.id === id) ?? [])).slice(0, SHOWN_MAX);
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
}

export function Workspace({ source, apart = false, order }: Props): JSX.Element | null {
  const { runs, metric: objective } = source;
  const omitted = field("find") === "" ? source.repeated_params ?? [] : [];
  const varying = useMemo(() => varyingParams(runs, source.important),
    [runs, source.important?.join()]);
  const groupings = [[NO_GROUPS, "No groups"],
    ...hasSeeds(runs) ? [[SEEDS, "Seeds and folds"]] : [],
    ...varying.map((name) => [PARAM_PREFIX + name, name])];
  const grouping = groupings.find(([one]) => one === field("grouped"))?.[0] ??
    (startsGrouped(runs) && !apart ? SEEDS : NO_GROUPS);
  const all = useMemo(() => linesOf(runs, grouping, SERIES), [runs, grouping]);
  const [hovered, setHovered] = useState("");
  const lines = useMemo(() => colored(all, shownOf(all), hovered || field("focus")),
    [all, field("lines"), field("focus"), hovered, useDarkMode()]);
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
      <Select label="X axis" value={xAxis()}
        fields={(axis) => ({ axis: axis === "step" ? "" : axis })}
        options={[["step", "Step"], ["time", "Time in seconds"], ...names.filter((name) =>
          points?.get(name) !== 1).map((name) => [METRIC_PREFIX + name, name])]} />
      {groupings.length === 1 ? null : <Select label="Group" value={grouping} options={groupings}
        fields={(grouped) => ({ grouped, lines: "", focus: "" })} />}
    </>}>
      <div class={runs.length > 1 ? "workspace-body listed" : "workspace-body"}>
        {runs.length <= 1 ? null : <RunList lines={all} shown={lines} varying={varying}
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
