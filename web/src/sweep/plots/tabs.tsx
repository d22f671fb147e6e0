// SPDX-License-Identifier: Apache-2.0
// The plots of the sweep page, in tabs. Only those of the open tab request and draw anything.
import type { JSX, TargetedKeyboardEvent } from "preact";
import { address, choose, linkWith } from "../../address";
import { SubjectCharts } from "../../charts/sources";
import { PLOT_HEIGHT } from "../../plots/plot";
import { Card, Empty, Loading, useDarkMode } from "../../ui";
import type { Column } from "../columns";
import { Results } from "../results";
import { useComputed } from "./computed";
import type { Response } from "./computed";
import { Curves } from "./curves";
import { Front } from "./front";
import { History } from "./history";
import { Parallel } from "./parallel";
import type { Axes } from "./parallel";
import { Parameters } from "./parameters";
import { Timeline } from "./timeline";
import type { PlotData } from "./trials";

/** The value of the field `plot`, and the label. */
const TABS = [["", "Overview"], ["charts", "Charts"], ["curves", "Learning curves"],
  ["parameters", "Parameters"], ["timeline", "Timeline"], ["table", "Table"]] as const;

function openTab(): number {
  return Math.max(0, TABS.findIndex(([name]) => name === address.value.fields.get("plot")));
}

export function PlotTabs(): JSX.Element {
  const open = openTab();
  const onKeyDown = (event: TargetedKeyboardEvent<HTMLElement>): void => {
    const step = event.key === "ArrowRight" ? 1 : event.key === "ArrowLeft" ? TABS.length - 1 : 0;
    const next = event.currentTarget.children[(open + step) % TABS.length] as HTMLElement;
    if (step > 0) {
      next.focus();
      next.click();
    }
  };
  return (
    <div class="plot-tabs" role="tablist" aria-label="plots" onKeyDown={onKeyDown}>
      {TABS.map(([plot, label], i) => (
        <button key={plot} id={`plot-tab-${i}`} role="tab" aria-selected={i === open}
          aria-controls="plots" tabIndex={i === open ? 0 : -1} onClick={() => {
            choose({ plot });
          }}>{label}</button>
      ))}
    </div>
  );
}

interface Props extends Pick<PlotData, "subject" | "step"> {
  data: PlotData | undefined;
  /** The parameters that vary, the most important first; undefined until that is known. */
  important: Column[] | undefined;
  live: boolean;
  filter: string;
}

/** As high as a card with a plot, so that the table does not move when the plots arrive. */
const PLACEHOLDER = <Card><Loading height={PLOT_HEIGHT + 60} /></Card>;

function OpenPlots({ data, important, live, step, filter, history, parallel }:
Props & { data: PlotData; history: Response; parallel: Response<Axes> }): JSX.Element {
  const { subject, columns, params } = data;
  const [tab] = TABS[openTab()] ?? [];
  if (tab === "table") {
    return <Results {...{ subject, step, filter }} params={params.map(({ name }) => name)} />;
  }
  if (tab === "timeline") {
    return <Timeline data={data} live={live} />;
  }
  if (tab === "curves" && subject.metric !== "") {
    return <Curves data={data} live={live} />;
  }
  if (columns.value.every(Number.isNaN)) {
    return (
      <Card><Empty title="Nothing to plot yet">
        The plots appear when a {subject.noun} has ended with a value
        of {subject.metric === "" ? "a metric" : subject.metric}.
        The <a href={linkWith({ plot: "charts" })}>charts</a> follow running ones.</Empty></Card>
    );
  }
  if (tab === "parameters") {
    return important === undefined ? PLACEHOLDER : <Parameters data={data} important={important} />;
  }
  return (
    <>
      {params.length === 0 ? null
        : <Parallel data={data} important={important ?? params} {...parallel} />}
      <History data={data} {...history} />
      {subject.objectives === undefined ? null : <Front data={data} />}
    </>
  );
}

export function Plots({ data, ...props }: Props): JSX.Element {
  const dark = useDarkMode();
  // The first screen's plots are requested together with `data`, and before the slow analyses.
  const isOverview = openTab() === 0 && props.subject.metric !== "";
  const history = useComputed(props, isOverview ? "history" : "");
  const parallel = useComputed<Axes>(props, isOverview ? "parallel" : "");
  return (
    <div class="plots grid" id="plots" role="tabpanel" aria-labelledby={`plot-tab-${openTab()}`}>
      {TABS[openTab()]?.[0] === "charts" ? <SubjectCharts of={props.subject.id} live={props.live}
        important={(props.important ?? data?.params)?.map(({ name }) => name)}
        fields={{ ...props.subject.objective, filter: props.filter }} />
        : data === undefined ? PLACEHOLDER
          : <OpenPlots key={dark} {...{ ...props, data, history, parallel }} />}
    </div>
  );
}
