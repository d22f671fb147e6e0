// SPDX-License-Identifier: Apache-2.0
// A scatter plot of the first two objectives, with the Pareto front.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { choose } from "../../address";
import { digits } from "../../format";
import { trialsIn } from "../../plots/figure";
import type { Figure, Mark } from "../../plots/figure";
import { PLOT_HEIGHT } from "../../plots/plot";
import { scaleOver } from "../../plots/scale";
import { Card, Loading } from "../../ui";
import { trialsField } from "../selection";
import { useQuery } from "../subject";
import { dotLayers, isSelected, TrialPlot } from "./trials";
import type { PlotData, Role } from "./trials";

interface Results {
  /** This many of the trials are on the front: the first ones. */
  front: number;
  numbers: number[];
  missed: boolean[];
  /** By objective, then by trial. */
  values: (number | null)[][];
}

function figureOf(data: PlotData, results: Results, [up = "", across = ""]: string[]): Figure {
  const [y = [], x = []] = results.values.map((values) => values.map((value) => value ?? NaN));
  const marks = results.numbers.map((trial, row): [Role, Mark] => [
    !isSelected(data, trial) ? "unselected" : row < results.front ? "best"
      : results.missed[row] === true ? "infeasible" : "finished",
    { x: [x[row] ?? NaN], y: [y[row] ?? NaN], trial, detail: `${across} ${digits(x[row])}` }]);
  return { x: scaleOver(across, "linear", [x]), y: scaleOver(up, "linear", [y]),
    layers: dotLayers(data, marks) };
}

export function Front({ data }: { data: PlotData }): JSX.Element {
  const { data: results } = useQuery<Results>(data.subject, "results", {}, data.step);
  const metrics = (data.subject.objectives ?? []).slice(0, 2).map(({ metric }) => metric);
  const figure = useMemo(() => results && figureOf(data, results, metrics), [data, results]);
  return (
    <Card title="Objectives">
      {figure === undefined ? <Loading height={PLOT_HEIGHT} />
        : <TrialPlot name="front" label={metrics.join(" by ")} data={data} figure={figure}
            onSelect={(_, box) => {
              choose(trialsField(trialsIn(figure, box)));
            }} />}
    </Card>
  );
}
