// SPDX-License-Identifier: Apache-2.0
// When trials ran: their attempts on each agent. Logged runs have no agents.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { choose } from "../../address";
import { Failure } from "../../failure";
import { count, span } from "../../format";
import { trialsIn } from "../../plots/figure";
import type { Figure, Layer, Mark } from "../../plots/figure";
import { Card, Empty, Loading } from "../../ui";
import { endsOf, rangeField, START, trialsField } from "../selection";
import { scaleOf, useComputed } from "./computed";
import type { Computed } from "./computed";
import { INTEGER, layersByRole, roleOf, TALL, TrialPlot } from "./trials";
import type { PlotData, Role } from "./trials";

/** Its time axis counts these units from that time. */
type Bars = Computed & { from_time: number; unit_ms: number };

const ATTEMPTS_MAX = 5000;
const REFRESH_MS = 3000;
/** Few rows make a low plot instead of thick bars. */
const ROW_PX = 30;
const AXIS_PX = 70;

const FILL_STATES =
  { strong: "finished", light: "pruned", open: "running", bad: "failed" } as const;

function barLayers(data: PlotData, marks: [Role, Mark][]): Layer[] {
  const opacities: [Role, number][] = [["unselected", 0.2], ["cancelled", 0.5], ["pruned", 0.9],
    ["infeasible", 0.9], ["finished", 0.85], ["running", 0.9], ["failed", 0.9], ["best", 1]];
  return layersByRole(data, marks,
    opacities.map(([role, opacity]) => [role, { shape: "bar", opacity }]));
}

/** In the viewer's time of day. The server's rows count downwards. */
function figureOf(data: PlotData, { panels: [panel], from_time, unit_ms }: Bars): Figure {
  const timeOf = (at: number): number => from_time + at * unit_ms;
  const marks = panel.bars.map(({ x, y, fill, trial }): [Role, Mark] => {
    const [start = 0, end = 0] = x.map(timeOf);
    const mark = { x: [start, end], y: y.map((row) => -row) };
    const state = FILL_STATES[fill];
    const outcome = data.subject.logged ? "" : `this attempt: ${state}, `;
    const role = roleOf(data, trial ?? NaN, state);
    // An attempt shows its own end, even if a retry was the best.
    return trial === undefined ? [state, mark]
      : [role === "unselected" || (role === "best" && fill !== "bad") ? role : state,
          { ...mark, trial, detail: outcome + span(end - start) }];
  });
  const { title, low, high, categories = [] } = scaleOf(panel.y);
  return { layers: barLayers(data, marks),
    x: { title: "time", kind: "time", low: timeOf(panel.x.low), high: timeOf(panel.x.high) },
    y: { title: title || data.subject.noun, kind: "linear", low: -high, high: -low,
      categories: categories.map(({ at, label }) => ({ at: -at, label })) } };
}

function TimelinePlot({ data, plot }: { data: PlotData; plot: Bars }): JSX.Element {
  const { noun, logged } = data.subject;
  const figure = useMemo(() => figureOf(data, plot), [data, plot]);
  const [{ bars, y: { items = [] } }] = plot.panels;
  if (bars.length === 0) {
    return <Empty title={`No ${noun} has started`}>The timeline fills as {noun}s run.</Empty>;
  }
  // Otherwise the bars show the load, and a drag selects by start time.
  const complete = bars.every(({ trial }) => trial !== undefined);
  const counts = `${count(bars.length, "attempt")} on ${count(items.length, "agent")}`;
  const note = [...complete && !logged ? [counts] : [], ...plot.notes].join(". ");
  const lanes = Math.max(items.length, new Set(complete ? bars.map(({ y }) => y[0]) : []).size);
  return (
    <TrialPlot name="agents" label={`timeline of the ${noun}s`} data={data} figure={figure}
      height={Math.min(TALL, AXIS_PX + ROW_PX * (lanes + 1))} note={note || undefined}
      brushes={[{ x: endsOf(data.ranges.get(START), INTEGER) }]}
      snap={(region) => (complete ? region : { x: region.x })} onSelect={({ x }, box) => {
        choose(complete ? trialsField(trialsIn(figure, box)) : rangeField(START, INTEGER, x));
      }} />
  );
}

export function Timeline({ data, live }: { data: PlotData; live: boolean }): JSX.Element {
  const { plot, error } = useComputed<Bars>(data, "timeline", { limit: ATTEMPTS_MAX },
    live && data.columns.trials < ATTEMPTS_MAX ? REFRESH_MS : 0);
  return (
    <Card title="Timeline">
      {plot !== undefined ? <TimelinePlot data={data} plot={plot} />
        : error === undefined ? <Loading height={TALL} /> : <Failure error={error} />}
    </Card>
  );
}
