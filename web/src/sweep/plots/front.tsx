// SPDX-License-Identifier: Apache-2.0
// A scatter plot of the first two objectives, with the Pareto front.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { choose } from "../../address";
import { digits } from "../../format";
import { colors } from "../../plots/colors";
import { trialsIn } from "../../plots/figure";
import type { Layer } from "../../plots/figure";
import { Card } from "../../ui";
import { trialsField } from "../selection";
import { markOf, scatterFigure, useComputed } from "./computed";
import type { Panel } from "./computed";
import { TrialPlot } from "./trials";
import type { PlotData } from "./trials";

function staircase({ lines }: Panel): Layer[] {
  return [{ shape: "line", color: colors().best, opacity: 0.5, marks: lines.map(markOf) }];
}

export function Front({ data }: { data: PlotData }): JSX.Element {
  const { plot, error } = useComputed(data, "front");
  const metrics = (data.subject.objectives ?? []).slice(0, 2).map(({ metric }) => metric);
  const figure = useMemo(() => plot && scatterFigure(data, plot, false, staircase), [data, plot]);
  return (
    <Card title="Objectives">
      <TrialPlot name="front" label={metrics.join(" by ")} {...{ data, figure, error }}
        detail={({ layer, mark }) => (layer.shape === "diamond" ? ""
          : `${metrics[1] ?? ""} ${digits(mark.x[0])}`)}
        onSelect={(_, box) => {
          choose(trialsField(figure === undefined ? [] : trialsIn(figure, box)));
        }} />
    </Card>
  );
}
