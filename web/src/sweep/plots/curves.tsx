// SPDX-License-Identifier: Apache-2.0
// The learning curves of all trials in one plot. A drag selects the curves that it touches.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { address, choose } from "../../address";
import { Failure } from "../../failure";
import { count, digits } from "../../format";
import { trialsIn } from "../../plots/figure";
import type { Figure, Mark } from "../../plots/figure";
import { Card, Empty, Loading } from "../../ui";
import { MetricPicker } from "../metric_picker";
import { trialsField } from "../selection";
import { useQuery } from "../subject";
import { markOf, scaleOf, useComputed, zoomedOutToLog } from "./computed";
import type { Panel } from "./computed";
import { layersByRole, roleOf, TALL, Toggle, TrialPlot } from "./trials";
import type { PlotData, Role } from "./trials";

const LOG_FIELD = "curve.log";
const CURVES_MAX = 1000;
/** The server's limit. */
const SELECTED_MAX = 500;
/** Many curves get fewer points each. */
const ALL_POINTS = 50_000;
const POINTS_MAX = 2000;
const REFRESH_MS = 3000;
const STOPPED: Role[] = ["cancelled", "pruned", "failed"];

interface Props {
  data: PlotData;
  live: boolean;
}

function opacityOf(lines: number): number {
  return Math.min(0.75, Math.max(0.14, 3.5 / Math.sqrt(lines)));
}

function figureOf(data: PlotData, panel: Panel): Figure {
  const marks = panel.lines.map((line): [Role, Mark] =>
    [roleOf(data, line.trial ?? NaN, "finished"), markOf(line)]);
  const shown = marks.filter(([role]) => role !== "unselected").length;
  const opacity = opacityOf(shown);
  // Where trials stopped, which their faint lines alone hardly show.
  const ends = layersByRole(data, marks.map(([role, { x, y }]) =>
    [role, { x: x.slice(-1), y: y.slice(-1) }]), STOPPED.map((role) =>
    [role, { shape: "dot", size: 3.5, opacity: 0.7 }]));
  return {
    x: scaleOf(panel.x),
    y: scaleOf(panel.y),
    layers: layersByRole(data, marks, [
      ["unselected", { shape: "line", opacity: 0.4 * opacityOf(marks.length - shown) }],
      ["cancelled", { shape: "line", opacity: 0.7 * opacity }],
      ["pruned", { shape: "line", opacity: 0.7 * opacity }],
      ["infeasible", { shape: "line", opacity: 0.7 * opacity }],
      ["failed", { shape: "line", opacity: 0.7 * opacity }],
      ["finished", { shape: "line", opacity }],
      ["running", { shape: "line", size: 1.5, opacity: 0.9 }],
      ["best", { shape: "line", size: data.best.size > 1 ? 1.5 : 2.5 }],
    ]).toSpliced(-2, 0, ...ends),
  };
}

/** Of too many trials the server takes the best and a sample, unless some are selected. */
function curveFields({ columns, selected }: PlotData, key: string):
Record<string, string | number> {
  const numbers = columns.trials > CURVES_MAX ? [...selected ?? []].slice(0, SELECTED_MAX) : [];
  const curves = numbers.length || Math.min(columns.trials, CURVES_MAX);
  return { key, limit: CURVES_MAX, points: Math.min(POINTS_MAX, Math.floor(ALL_POINTS / curves)),
    ...(numbers.length > 0 ? { numbers: numbers.join() } : {}) };
}

function CurvePlot({ data, metric, live }: Props & { metric: string }): JSX.Element {
  const { subject } = data;
  const { plot, error } = useComputed(data, "curves", curveFields(data, metric),
    live ? REFRESH_MS : 0);
  const log = address.value.fields.has(LOG_FIELD);
  const panel = useMemo(() => plot && (log ? zoomedOutToLog(plot.panels[0]) : plot.panels[0]),
    [plot, log]);
  const figure = useMemo(() => panel && figureOf(data, panel), [data, panel]);
  if (panel === undefined || figure === undefined) {
    return error === undefined ? <Loading height={TALL} /> : <Failure error={error} />;
  }
  if (!panel.lines.some(({ x }) => x.length > 1)) {
    return (
      <Empty title={`No learning curves of ${metric}`} command={subject.logged
        ? 'mlflow.log_metric("loss", loss, step=epoch)' : 'print(f"step={epoch} loss={loss}")'}>
        Choose another metric, or report this one at every step.</Empty>
    );
  }
  const hidden = log && panel.lines.some(({ y }) => y.some((value) => (value ?? 1) <= 0));
  const note = [`${count(panel.lines.length, "curve")}.`,
    ...hidden ? ["The log scale leaves out values of 0 or less."] : log ? [] : plot?.notes ?? [],
  ].join(" ");
  return (
    <TrialPlot name={`curves.${metric}`} label={`${metric} of all ${subject.noun}s by step`}
      data={data} figure={figure} height={TALL} note={note}
      detail={({ mark, index }) => `step ${digits(mark.x[index])}: ${digits(mark.y[index])}`}
      onSelect={(_, box) => {
        choose(trialsField(trialsIn(figure, box)));
      }} />
  );
}

/** The objective if it was reported at several steps, and otherwise the first metric that was. */
function useDefaultMetric(data: PlotData, wanted: boolean): string | undefined {
  const { subject, columns, best } = data;
  const [trial = columns.number[columns.state.indexOf("finished")]] = best;
  const skip = !wanted || trial === undefined || window.winnowReport !== undefined;
  const { data: latest, error } = useQuery<{ key: string; count: number }[]>(
    { ...subject, objective: {} }, skip ? undefined : `trials/${trial}/metrics`, {}, undefined);
  const stepped = new Set(latest?.filter((metric) => metric.count > 1).map(({ key }) => key));
  return !skip && (latest ?? error) === undefined ? undefined
    : [subject.metric, ...subject.metrics ?? []].find((name) => stepped.has(name)) ??
      subject.metric;
}

export function Curves({ data, live }: Props): JSX.Element {
  const chosen = address.value.fields.get("curve");
  const fallback = useDefaultMetric(data, chosen === null);
  const metric = chosen ?? fallback;
  return (
    <Card title="Learning curves" actions={<>
      <Toggle field={LOG_FIELD} label="Log scale" />
      {window.winnowReport !== undefined ? null
        : <MetricPicker subject={data.subject} label="metric of the curves" value={metric ?? ""}
            onChoose={(curve) => {
              choose({ curve });
            }} />}
    </>}>
      {metric === undefined ? <Loading height={TALL} />
        : <CurvePlot key={metric} {...{ data, metric, live }} />}
    </Card>
  );
}
