// SPDX-License-Identifier: Apache-2.0
// The cells of a table as lines: mean learning curves, and the result against one parameter.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { address, choose, field } from "../../address";
import { Failure } from "../../failure";
import type { Layer } from "../../plots/figure";
import { Plot, PLOT_HEIGHT } from "../../plots/plot";
import { Card, Loading, seriesColor, useDarkMode } from "../../ui";
import { requestedObjective, useVersions } from "../subject";
import type { Subject } from "../subject";
import { markOf, scaleOf, useComputed } from "./computed";
import type { Panel, Response } from "./computed";
import { Picker } from "./parameters";
import { TALL } from "./trials";

/** The theme's colours in the order of figure/svg_style.c, so that a method keeps its hue. */
const HUES = [1, 0, 2, 3, 4, 7, 5, 6];

function layersOf(line: Panel["lines"][0], index: number): Layer[] {
  const color = seriesColor(HUES[(line.series ?? index) % HUES.length] ?? 0);
  const mean = markOf(line);
  const { x = [], low = [], high = [], bars = true } = line.spread ?? {};
  const spread: Layer = bars
    ? { shape: "line", color, marks: x.map((at, i) =>
        ({ x: [at, at], y: [low[i] ?? NaN, high[i] ?? NaN] })) }
    : { shape: "area", color, opacity: 0.18,
        marks: [{ x: [...x, ...x.toReversed()], y: [...low, ...high.toReversed()] }] };
  const dots = line.spread?.bars === true ? mean.x : [];
  return [spread, { shape: "line", color, size: 2, label: line.label ?? "", marks: [mean] },
    { shape: "dot", color, size: 6,
      marks: dots.map((at, i) => ({ x: [at], y: [mean.y[i] ?? NaN] })) }];
}

function MeansPanel({ panel, height, note }:
{ panel: Panel; height: number; note?: string }): JSX.Element {
  const dark = useDarkMode();
  // The legend lists layers from the top down.
  const figure = useMemo(() => ({ x: scaleOf(panel.x), y: scaleOf(panel.y),
    layers: panel.lines.map(layersOf).toReversed().flat() }), [panel, dark]);
  const place = panel.title === undefined ? "" : ` on ${panel.title}`;
  return (
    <Plot name={`means.${figure.y.title}.${figure.x.title}${place}`} {...{ figure, height, note }}
      label={`mean ${figure.y.title} by ${figure.x.title}${place}`}
      onOpen={() => undefined} describe={() => null} />
  );
}

function Means({ plot, error }: Response): JSX.Element {
  if (error !== undefined || plot === undefined) {
    return error === undefined ? <Loading height={TALL} /> : <Failure error={error} />;
  }
  const note = plot.notes.join(" ");
  if (plot.panels.length === 1) {
    return <MeansPanel panel={plot.panels[0]} height={TALL} note={note} />;
  }
  return (
    <>
      <div class="curves">{plot.panels.map((panel, i) => (
        <div key={i} class="curve">
          <h3>{panel.title ?? panel.y.title}</h3>
          <MeansPanel panel={panel} height={PLOT_HEIGHT} />
        </div>
      ))}</div>
      <p class="footnote">{note}</p>
    </>
  );
}

export function GroupPlots({ subject, by, show, filter }:
{ subject: Subject; by: string[]; show?: string; filter: string }): JSX.Element {
  const { step } = useVersions(subject);
  // A guessed metric must not select configurations.
  const data = { subject: { ...subject, objective: requestedObjective() }, step };
  const fields = { ...(field("by") === "" ? {} : { by: field("by") }),
    ...(show === undefined ? {} : { show }), ...(filter === "" ? {} : { filter }) };
  const curves = useComputed<{ params: string[]; numeric_keys?: string[] }>(data, "means", fields);
  const numeric = curves.plot?.numeric_keys ?? [];
  const names = window.winnowReport === undefined ? curves.plot?.params ?? [] : numeric;
  const parameter = names.find((name) => name === address.value.fields.get("against"))
    ?? numeric.find((name) => subject.kind === "matrix" && names.includes(name))
    ?? names.find((name) => !by.includes(name)) ?? names.at(-1);
  const slice = useComputed(data, parameter === undefined ? "" : "means",
    { ...(by.length === 0 ? { by: names.join(",") } : {}), ...fields, parameter: parameter ?? "" });
  return (
    <>
      <Card title="Mean learning curves"><Means {...curves} /></Card>
      {parameter === undefined ? null : (
        <Card title="Result by parameter" actions={
          <Picker label="parameter on the x axis" params={names.map((name) => ({ name }))}
            chosen={{ name: parameter }} onChoose={(against) => {
              choose({ against });
            }} />}>
          <Means {...slice} />
        </Card>
      )}
    </>
  );
}
