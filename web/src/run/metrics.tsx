// SPDX-License-Identifier: Apache-2.0
// A run's metrics: the last value of each, and its extremes if it has a history.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { useAnswer } from "../answer";
import { apart } from "../format";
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
export function useMetrics(run: RunDetails, live: boolean): Metric[] | undefined {
  const { data, error } = useAnswer<Metric[]>(`runs/${run.run_id}/metrics`, {}, live ? 2000 : 0);
  return useMemo(() => {
    const all = data ?? (error === undefined ? undefined
      : Object.entries(run.metrics ?? {}).map(([key, value]) => ({ key, value })));
    return all?.filter(({ key }) => run.repeated_params?.includes(key) !== true)
      .toSorted((a, b) => Number(SYSTEM.test(a.key)) - Number(SYSTEM.test(b.key)));
  }, [data, error, run]);
}

function Row({ metric, extremes }: { metric: Metric; extremes: boolean }): JSX.Element {
  const { key, value, min, max, count = 1 } = metric;
  const values = !extremes ? [value] : count > 1 ? [value, min, max, count]
    : [value, undefined, undefined, count];
  const texts = apart(values);
  return (
    <tr><th scope="row" class="words">{key}</th>
      {values.map((one, i) => (
        <td key={i} class={i === 0 ? "number" : "number quiet"}>
          <Value value={one} text={texts[i]} /></td>
      ))}
    </tr>
  );
}

export function Metrics({ metrics }: { metrics: Metric[] }): JSX.Element | null {
  const { shown, search, footer } = useListing(metrics, ({ key }) => key, "metrics", ROWS);
  const extremes = metrics.some(({ count = 1 }) => count > 1);
  return metrics.length === 0 ? null : (
    <Card flush title="Metrics" note={metrics.length.toLocaleString("en-US")} actions={search}>
      <Scroll low label="metrics"><table class="rows">
        <thead><tr><th>Metric</th>
          {(extremes ? ["Last", "Min", "Max", "Points"] : ["Value"])
            .map((name) => <th key={name} class="number">{name}</th>)}</tr></thead>
        <tbody>{shown.map((metric) => <Row key={metric.key} {...{ metric, extremes }} />)}</tbody>
      </table></Scroll>
      {footer}
    </Card>
  );
}
