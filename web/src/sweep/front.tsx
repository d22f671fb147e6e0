// SPDX-License-Identifier: Apache-2.0
// A scatter plot of the first two objectives, with the Pareto front. A click opens a trial.
import type { EChartsCoreOption, EChartsType } from "echarts/core";
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { linkTo } from "../address";
import { useAnswer } from "../answer";
import { digits } from "../format";
import { Chart } from "../plots/chart";
import { colors } from "../plots/colors";
import type { Sweep } from "../types";

interface Results {
  /** So many of the trials are on the front: the first ones. */
  front: number;
  numbers: number[];
  missed: boolean[];
  /** By objective, then by trial. */
  values: (number | null)[][];
}

/** Across, up, and the trial's number. */
type Point = [number, number, number];

function pointsOf(results: Results, wanted: (row: number) => boolean): Point[] {
  const points: Point[] = [];
  results.numbers.forEach((number, row) => {
    const up = results.values[0]?.[row];
    const across = results.values[1]?.[row];
    if (typeof up === "number" && typeof across === "number" && wanted(row)) {
      points.push([across, up, number]);
    }
  });
  return points;
}

export function Front({ sweep, step }: { sweep: Sweep; step: number }): JSX.Element | null {
  const { data } = useAnswer<Results>(`sweeps/${sweep.id}/results`, {}, 0, step);
  const [up, across] = sweep.objectives ?? [];
  const option = useMemo((): EChartsCoreOption | undefined => {
    if (data === undefined || up === undefined || across === undefined) {
      return undefined;
    }
    const color = colors();
    const axis = (name: string): object => ({ type: "value", scale: true, name,
      nameTextStyle: { color: color.text }, axisLabel: { color: color.text, formatter: digits },
      splitLine: { lineStyle: { color: color.axis } } });
    const dots = (name: string, size: number, fill: string, points: Point[]): object => ({
      type: "scatter", name, symbolSize: size, data: points, itemStyle: { color: fill } });
    return {
      animation: false,
      grid: { left: 60, right: 16, top: 34, bottom: 44 },
      xAxis: { ...axis(across.metric), nameLocation: "middle", nameGap: 26 },
      yAxis: axis(up.metric),
      series: [
        dots("misses a constraint", 4, color.faint,
          pointsOf(data, (row) => data.missed[row] === true)),
        dots("others", 5, color.finished,
          pointsOf(data, (row) => row >= data.front && data.missed[row] !== true)),
        dots("Pareto front", 9, color.best, pointsOf(data, (row) => row < data.front)),
      ],
    };
  }, [data, up, across]);
  const open = (chart: EChartsType): void => {
    chart.on("click", (event) => {
      const [, , number] = event.data as Point;
      location.hash = linkTo(["sweeps", sweep.id, number]);
    });
  };
  return option === undefined || up === undefined || across === undefined ? null
    : <Chart option={option} height={240} label={`${up.metric} by ${across.metric}`}
        onReady={open} />;
}
