// SPDX-License-Identifier: Apache-2.0
// The plots of the sweep page, in tabs. Only those of the open tab request and draw anything.
import type { JSX } from "preact";
import { field, linkWith } from "../../address";
import { SHOWN_MAX } from "../../charts/shown";
import { SubjectCharts } from "../../charts/sources";
import { PLOT_HEIGHT } from "../../plots/plot";
import type { Trial } from "../../types";
import { Card, Empty, Loading, TabPanel, Tabs, useDarkMode } from "../../ui";
import type { Tab } from "../../ui";
import type { Column } from "../columns";
import { Results } from "../results";
import { trialCount, useQuery } from "../subject";
import { useComputed } from "./computed";
import type { Response } from "./computed";
import { Front } from "./front";
import { History } from "./history";
import { Parallel } from "./parallel";
import type { Axes } from "./parallel";
import { Parameters } from "./parameters";
import { Timeline } from "./timeline";
import type { PlotData } from "./trials";

const TABS: Tab[] = [["charts", "Charts"], ["overview", "Overview"], ["parameters", "Parameters"],
  ["timeline", "Timeline"], ["table", "Table"]];

/** The tab that the URL names. Links of older versions call the charts `curves`. */
export function linkedTab(): string | undefined {
  const plot = field("plot");
  return plot === "curves" ? "charts" : TABS.find(([name]) => name === plot)?.[0];
}

export function PlotTabs({ tab }: Pick<Props, "tab">): JSX.Element {
  return <Tabs field="plot" label="plots" tabs={TABS} open={tab} />;
}

interface Props extends Pick<PlotData, "subject" | "step" | "selected"> {
  /** undefined until it is chosen. */
  tab: string | undefined;
  data: PlotData | undefined;
  /** The parameters that vary, the most important first; undefined until that is known. */
  important: Column[] | undefined;
  live: boolean;
  filter: string;
  /** The page shows its error, which the charts would only repeat. */
  badFilter: boolean;
}

/** As high as a card with a plot, so that the table does not move when the plots arrive. */
const PLACEHOLDER = <Card><Loading height={PLOT_HEIGHT + 60} /></Card>;

function OpenPlots({ tab, data, important, live, step, filter, history, parallel }:
Props & { data: PlotData; history: Response; parallel: Response<Axes> }): JSX.Element {
  const { subject, columns, params } = data;
  if (tab === "table") {
    return <Results {...{ subject, step, filter }} params={params.map(({ name }) => name)} />;
  }
  if (tab === "timeline") {
    return <Timeline data={data} live={live} />;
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

/** The server's limit for the runs beside the charts. */
const LISTED_MAX = 1000;

/** Draws the curves of the first selected trials, and without a selection those of the best. */
function Charts({ subject, filter, selected, important }: Omit<Props, "data">):
JSX.Element {
  const numbers = [...selected ?? []].slice(0, SHOWN_MAX).join();
  const { data: rows } = useQuery<Trial[]>(subject, numbers === "" ? undefined : "rows",
    { numbers }, undefined);
  const ids = numbers === "" ? [] : rows?.map(({ run_id }) => run_id);
  // Their route cannot filter logged runs by `state` or `number`, so it lists all if they fit.
  const listsAll = subject.logged && trialCount(subject) <= LISTED_MAX;
  return <SubjectCharts of={subject.id} selected={selected && ids}
    fields={{ ...subject.objective, filter: listsAll ? "" : filter }}
    important={important?.map(({ name }) => name)} />;
}

export function Plots({ data, ...props }: Props): JSX.Element {
  const { tab } = props;
  const dark = useDarkMode();
  // The overview's plots are requested without waiting for `data` or the slow analyses.
  const isOverview = tab === "overview" && props.subject.metric !== "";
  const history = useComputed(props, isOverview ? "history" : "");
  const parallel = useComputed<Axes>(props, isOverview ? "parallel" : "");
  return (
    <TabPanel class="plots grid" field="plot" open={tab}>
      {tab === "charts" ? (props.badFilter ? null : <Charts {...props} />)
        : data === undefined || tab === undefined ? PLACEHOLDER
          : <OpenPlots key={dark} {...{ ...props, data, history, parallel }} />}
    </TabPanel>
  );
}
