// SPDX-License-Identifier: Apache-2.0
// Two parameters against the objective: contours of its estimate, with the trials on top.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { choose } from "../../address";
import { tick } from "../../format";
import { colors } from "../../plots/colors";
import type { Figure, Layer } from "../../plots/figure";
import type { Column } from "../columns";
import { endsOf, keyOf } from "../selection";
import { scatterFigure, useComputed } from "./computed";
import type { Computed } from "./computed";
import { paramField, TALL, TrialPlot } from "./trials";
import type { PlotData } from "./trials";

function figureOf(data: PlotData, plot: Computed): Figure {
  const { surface } = plot.panels[0];
  const figure = scatterFigure(data, plot, false);
  if (surface === undefined) {
    return figure;
  }
  const area = (color: string, band: number): Layer =>
    ({ shape: "area", color, marks: surface.polygons.filter((polygon) => polygon.band === band) });
  const dots = figure.layers.map((layer) => (layer.shape !== "dot" ? layer
    : { ...layer, opacity: layer.label === "not selected" ? 0.35 : 1, outline: "#ffffff" }));
  // White in both themes, since darker is better.
  const faded = { ...area("#ffffff", -2), opacity: 0.6 };
  return { ...figure,
    layers: [...surface.colors.map(area), faded, area(colors().back, -1), ...dots],
    colorBar: { title: surface.title, colors: surface.colors,
      labels: surface.bounds.map((bound) => tick(bound)) } };
}

export function Contour({ data, across, up }: { data: PlotData; across: Column; up: Column }):
JSX.Element {
  const { subject, ranges } = data;
  const { plot, error } = useComputed(data, "contour", { parameter: across.name, with: up.name });
  const figure = useMemo(() => plot && figureOf(data, plot), [data, plot]);
  const brush = { x: endsOf(ranges.get(keyOf(across)), across.axis),
    y: endsOf(ranges.get(keyOf(up)), up.axis) };
  return (
    <TrialPlot name={`contour.${across.name}.${up.name}`} {...{ data, figure, error }}
      label={`${subject.metric} by ${across.name} and ${up.name}`} height={TALL}
      note={plot?.notes.join(" ") || undefined} brushes={[brush]} onSelect={({ x, y }) => {
        choose({ ...paramField(across, x), ...paramField(up, y) });
      }} />
  );
}
