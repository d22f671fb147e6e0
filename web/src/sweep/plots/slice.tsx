// SPDX-License-Identifier: Apache-2.0
// One parameter against the objective, with the mean.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { choose } from "../../address";
import { colors } from "../../plots/colors";
import { trialsIn } from "../../plots/figure";
import type { Layer } from "../../plots/figure";
import type { Column } from "../columns";
import { endsOf, keyOf, rangeField, trialsField, VALUE } from "../selection";
import { markOf, scatterFigure, useComputed } from "./computed";
import type { Panel } from "./computed";
import { FLOAT, paramField, TALL, TrialPlot, wantsLog } from "./trials";
import type { PlotData } from "./trials";

function meanLayers({ lines }: Panel): Layer[] {
  return [{ shape: "line", label: lines[0]?.label ?? "", size: 2, opacity: 0.8,
    color: colors().text, marks: lines.map(markOf) }];
}

export function Slice({ data, param }: { data: PlotData; param: Column }): JSX.Element {
  const { subject, ranges } = data;
  const { plot, error } = useComputed(data, "slice", { parameter: param.name });
  const log = wantsLog(data);
  const figure = useMemo(() => plot && scatterFigure(data, plot, log, meanLayers),
    [data, plot, log]);
  const brush = { x: endsOf(ranges.get(keyOf(param)), param.axis),
    y: endsOf(ranges.get(VALUE), FLOAT) };
  return (
    <TrialPlot name={`slice.${param.name}`} label={`${subject.metric} by ${param.name}`}
      {...{ data, figure, error }} height={TALL} brushes={[brush]} onSelect={({ x, y }, box) => {
        // A range of values would select pruned trials by what they reached, not by their forecast.
        choose(y !== undefined && figure !== undefined && data.columns.state.includes("pruned")
          ? trialsField(trialsIn(figure, box))
          : { ...paramField(param, x), ...rangeField(VALUE, FLOAT, y) });
      }} />
  );
}
