// SPDX-License-Identifier: Apache-2.0
// The best value so far of several sweeps or parents, in one plot.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { useAnswer } from "../answer";
import type { Figure } from "../plots/figure";
import { Plot } from "../plots/plot";
import { markOf, scaleOf } from "../sweep/plots/computed";
import type { Computed } from "../sweep/plots/computed";
import { Card, seriesColor } from "../ui";

function figureOf({ panels: [{ x, y, lines }] }: Computed): Figure {
  return { x: scaleOf(x), y: scaleOf(y), layers: lines.flatMap((line, i) =>
    (line.label === undefined ? []
      : [{ shape: "line", size: 2, label: line.label, color: seriesColor(i),
        marks: [markOf(line)] }])) };
}

export function Histories({ ids: [first = "", ...others] }: { ids: string[] }): JSX.Element | null {
  const { data } = useAnswer<Computed>(`sweeps/${first}/plot`,
    { kind: "history", others: others.join() });
  const figure = useMemo(() => data && figureOf(data), [data]);
  return figure === undefined ? null : (
    <Card title="Optimization history">
      <Plot name="histories" label="best value so far" figure={figure} onOpen={() => undefined}
        note={data?.notes.join(" ") || undefined} describe={() => null} />
    </Card>
  );
}
