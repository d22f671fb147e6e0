// SPDX-License-Identifier: Apache-2.0
// The cells of a table as lines: mean learning curves, and the result against one parameter.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { address, choose } from "../../address";
import { Failure } from "../../failure";
import type { Layer } from "../../plots/figure";
import { Plot } from "../../plots/plot";
import { Card, Loading, seriesColor, useDarkMode } from "../../ui";
import { requestedObjective, useVersions } from "../subject";
import type { Subject } from "../subject";
import { markOf, scaleOf, useComputed } from "./computed";
import type { Panel, Response } from "./computed";
import { Picker } from "./parameters";
import { TALL } from "./trials";

function layersOf(line: Panel["lines"][0], index: number): Layer[] {
  const color = seriesColor(index);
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

function Means({ plot, error }: Response): JSX.Element {
  const dark = useDarkMode();
  const panel = plot?.panels[0];
  // The legend lists layers from the top down.
  const figure = useMemo(() => panel && { x: scaleOf(panel.x), y: scaleOf(panel.y),
    layers: panel.lines.map(layersOf).toReversed().flat() }, [panel, dark]);
  if (error !== undefined) {
    return <Failure error={error} />;
  }
  return figure === undefined ? <Loading height={TALL} /> : (
    <Plot name={`means.${figure.y.title}.${figure.x.title}`} figure={figure} height={TALL}
      label={`mean ${figure.y.title} by ${figure.x.title}`} note={plot?.notes.join(" ")}
      onOpen={() => undefined} describe={() => null} />
  );
}

export function GroupPlots({ subject, by, show, filter }:
{ subject: Subject; by: string[]; show?: string; filter: string }): JSX.Element {
  const { step } = useVersions(subject);
  // A guessed metric must not select configurations.
  const data = { subject: { ...subject, objective: requestedObjective() }, step };
  const fields = { ...(by.length === 0 ? {} : { by: by.join(",") }),
    ...(show === undefined ? {} : { show }), ...(filter === "" ? {} : { filter }) };
  const curves = useComputed<{ params: string[] }>(data, "means", fields);
  const names = curves.plot?.params ?? [];
  const parameter = names.find((name) => name === address.value.fields.get("against"))
    ?? names.find((name) => !by.includes(name)) ?? names.at(-1);
  const slice = useComputed(data, parameter === undefined ? "" : "means",
    { by: names.join(","), ...fields, parameter: parameter ?? "" });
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
