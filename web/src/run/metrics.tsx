// SPDX-License-Identifier: Apache-2.0
// A run's metrics: the result and last value of each, and its extremes if it has a history.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { useAnswer } from "../answer";
import { own } from "../experiments/keys";
import { apart, byName, spread } from "../format";
import { Scroll } from "../scroll";
import type { RunDetails } from "../types";
import { Card, useListing, Value } from "../ui";

const ROWS = 50;

/** Resource usage, which the agent or MLflow's client measures. */
export const SYSTEM = /^system\//;

export interface Metric {
  key: string;
  value: number | string;
  min?: number | string;
  max?: number | string;
  /** Of its values; unknown in a report. */
  count?: number;
}

/** The program's own metrics come first. undefined while they load. */
export function useMetrics(run: RunDetails): Metric[] | undefined {
  const { data, error } = useAnswer<Metric[]>(`runs/${run.run_id}/metrics`);
  return useMemo(() => {
    const all = data ?? (error === undefined ? undefined
      : Object.entries(run.metrics ?? {}).map(([key, value]) => ({ key, value })));
    return all?.filter(({ key }) => run.repeated_params?.includes(key) !== true)
      .toSorted((a, b) => Number(SYSTEM.test(a.key)) - Number(SYSTEM.test(b.key)) ||
        Number(b.key === run.objective) - Number(a.key === run.objective) || byName(a.key, b.key));
  }, [data, error, run]);
}

/** Whether its results can differ from its last values. */
const hasResults = (run: RunDetails): boolean => run.read !== undefined || run.repeated === true;

/** How a run's metrics are read; "" for last values. */
export function readingOf({ read, repeated, median }: RunDetails): string {
  const steps = read === undefined ? [] : read.startsWith("mean")
    ? [`mean of the last ${read.slice("mean".length)} steps`]
    : [`at the step of the ${read === "min" ? "lowest" : "highest"} objective`];
  const runs = median === true ? "median of its runs" : "averaged over its runs";
  return [...steps, ...repeated === true ? [runs] : []].join(", ");
}

function Row({ run, metric, extremes }: { run: RunDetails; metric: Metric; extremes: boolean }):
JSX.Element {
  const { key, value, min, max, count = 1 } = metric;
  const history = !extremes ? [value] : count > 1 ? [value, min, max, count]
    : [value, undefined, undefined, count];
  const values = hasResults(run) ? [own(run.metrics, key), ...history] : history;
  const texts = apart(values);
  const deviation = own(run.spreads, key);
  return (
    <tr><th scope="row" class="words">{key}</th>
      {values.map((one, i) => (
        <td key={i} class={i === 0 ? "number" : "number quiet"}>
          <Value value={one}
            text={i === 0 && deviation !== undefined ? spread(one, deviation) : texts[i]} /></td>
      ))}
    </tr>
  );
}

export function Metrics({ run, metrics }: { run: RunDetails; metrics: Metric[] }):
JSX.Element | null {
  const { shown, search, footer } = useListing(metrics, ({ key }) => key, "metrics", ROWS);
  const extremes = metrics.some(({ count = 1 }) => count > 1);
  const last = run.repeated === true ? "Last of run 1" : "Last";
  const history = extremes ? [last, "Min", "Max", "Points"] : [hasResults(run) ? last : "Value"];
  return metrics.length === 0 ? null : (
    <Card flush title="Metrics" actions={search}
      note={hasResults(run) ? readingOf(run) : metrics.length.toLocaleString("en-US")}>
      <Scroll low label="metrics"><table class="rows">
        <thead><tr><th>Metric</th>
          {(hasResults(run) ? ["Result", ...history] : history)
            .map((name) => <th key={name} class="number">{name}</th>)}</tr></thead>
        <tbody>{shown.map((metric) =>
          <Row key={metric.key} {...{ run, metric, extremes }} />)}</tbody>
      </table></Scroll>
      {footer}
    </Card>
  );
}
