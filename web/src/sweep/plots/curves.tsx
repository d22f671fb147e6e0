// SPDX-License-Identifier: Apache-2.0
// The learning curves of all trials in one plot. A drag selects the curves that it touches.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { address, choose } from "../../address";
import { Failure } from "../../failure";
import { count, digits } from "../../format";
import { trialsIn } from "../../plots/figure";
import type { Figure, Mark } from "../../plots/figure";
import { extent, scaleOver } from "../../plots/scale";
import { Card, Empty, Loading } from "../../ui";
import { MetricPicker } from "../metric_picker";
import { trialsField } from "../selection";
import { useQuery } from "../subject";
import { useHistories } from "./histories";
import type { Curve } from "./histories";
import { layersByRole, roleOf, sampleNote, TALL, Toggle, TrialPlot } from "./trials";
import type { PlotData, Role } from "./trials";

const LOG_FIELD = "curve.log";
const STOPPED: Role[] = ["cancelled", "pruned", "failed"];

function opacityOf(lines: number): number {
  return Math.min(0.75, Math.max(0.14, 3.5 / Math.sqrt(lines)));
}

function figureOf(data: PlotData, metric: string, curves: Curve[], log: boolean): Figure {
  const marks = curves.map(({ number, state, step, value }): [Role, Mark] =>
    [roleOf(data, number, state), { x: step, y: value, trial: number }]);
  const shown = marks.filter(([role]) => role !== "unselected").length;
  const opacity = opacityOf(shown);
  // Where trials stopped, which their faint lines alone hardly show.
  const ends = layersByRole(data, marks.map(([role, { x, y }]) =>
    [role, { x: x.slice(-1), y: y.slice(-1) }]), STOPPED.map((role) =>
    [role, { shape: "dot", size: 3.5, opacity: 0.7 }]));
  return {
    x: scaleOver("step", "integer", curves.map(({ step }) => step)),
    y: scaleOver(metric, log ? "log" : "linear", curves.map(({ value }) => value)),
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

function CurvePlot({ data, metric }: { data: PlotData; metric: string }): JSX.Element {
  const { subject, columns, selected } = data;
  const { curves, requested, error } = useHistories(data, metric);
  const log = address.value.fields.has(LOG_FIELD);
  const figure = useMemo(() => curves && figureOf(data, metric, curves, log), [data, curves, log]);
  if (curves === undefined || figure === undefined) {
    return error === undefined ? <Loading height={TALL} /> : <Failure error={error} />;
  }
  if (!curves.some(({ step }) => step.length > 1)) {
    return (
      <Empty title={`No learning curves of ${metric}`} command={subject.logged
        ? 'mlflow.log_metric("loss", loss, step=epoch)' : 'print(f"step={epoch} loss={loss}")'}>
        Choose another metric, or report this one at every step.</Empty>
    );
  }
  const started = columns.trials - columns.state.filter((state) => state === "queued").length;
  const sample = sampleNote(data, requested, started);
  const hidden = log && (extent(curves.map(({ value }) => value))?.[0] ?? 1) <= 0;
  const preferring = selected === undefined ? "" : " that prefers the selected ones";
  const note = count(curves.length, "curve") +
    (sample === undefined ? "" : `, from a ${sample}${preferring}`) +
    (hidden ? "; the log scale leaves out values of 0 or less" : "");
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

export function Curves({ data }: { data: PlotData }): JSX.Element {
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
        : <CurvePlot key={metric} data={data} metric={metric} />}
    </Card>
  );
}
