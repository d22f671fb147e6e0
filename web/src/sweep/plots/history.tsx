// SPDX-License-Identifier: Apache-2.0
// The optimization history: values in trial order with the best so far. A drag selects trials by
// number and value.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { choose } from "../../address";
import { colors } from "../../plots/colors";
import type { Layer } from "../../plots/figure";
import { Card } from "../../ui";
import { endsOf, NUMBER, rangeField, VALUE } from "../selection";
import { markOf, scatterFigure } from "./computed";
import type { Panel, Response } from "./computed";
import { allowsLog, FLOAT, INTEGER, sampleNote, Toggle, TrialPlot, wantsLog } from "./trials";
import type { PlotData } from "./trials";

function bestSoFar({ lines }: Panel): Layer[] {
  return lines.flatMap((line) => (line.label === undefined ? []
    : [{ shape: "line", label: line.label, size: 2, color: colors().best,
      marks: [markOf(line)] }]));
}

export function History({ data, plot, error }: Response & { data: PlotData }): JSX.Element {
  const { subject, columns, ranges } = data;
  const log = wantsLog(data);
  const figure = useMemo(() => plot && scatterFigure(data, plot, log, bestSoFar),
    [data, plot, log]);
  return (
    <Card title="Optimization history" note={sampleNote(data, columns.rows, columns.trials)}
      actions={allowsLog(columns) ? <Toggle field="logscale" label="Log scale" /> : null}>
      <TrialPlot name="history" label={`${subject.metric} of each ${subject.noun}`}
        {...{ data, figure, error }}
        brushes={[{ x: endsOf(ranges.get(NUMBER), INTEGER), y: endsOf(ranges.get(VALUE), FLOAT) }]}
        onSelect={({ x, y }) => {
          choose({ ...rangeField(NUMBER, INTEGER, x), ...rangeField(VALUE, FLOAT, y) });
        }} />
    </Card>
  );
}
