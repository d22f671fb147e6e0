// SPDX-License-Identifier: Apache-2.0
// The best value so far of several sweeps or parents, in one plot.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { useAnswer } from "../answer";
import { lineColor } from "../charts/colors";
import { lineId } from "../charts/runs";
import type { Figure } from "../plots/figure";
import { Plot } from "../plots/plot";
import { markOf, scaleOf } from "../sweep/plots/computed";
import type { Computed } from "../sweep/plots/computed";
import { Card, useDarkMode } from "../ui";

function figureOf({ panels: [{ x, y, lines }] }: Computed, ids: string[]): Figure {
  return { x: scaleOf(x), y: scaleOf(y), layers: lines.flatMap((line, i) =>
    (line.label === undefined ? []
      : [{ shape: "line", size: 2, label: line.label, color: lineColor(lineId(ids[i] ?? "")),
        marks: [markOf(line)] }])) };
}

export function Histories({ ids }: { ids: string[] }): JSX.Element | null {
  const [first = "", ...others] = ids;
  const { data } = useAnswer<Computed>(`sweeps/${first}/plot`,
    { kind: "history", others: others.join() });
  const figure = useMemo(() => data && figureOf(data, ids), [data, useDarkMode()]);
  return figure === undefined ? null : (
    <Card title="Optimization history">
      <Plot name="histories" label="best value so far" figure={figure} onOpen={() => undefined}
        note={data?.notes.join(" ") || undefined} describe={() => null} />
    </Card>
  );
}
