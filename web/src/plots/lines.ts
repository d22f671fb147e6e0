// SPDX-License-Identifier: Apache-2.0
// Draws the lines of a parallel coordinates plot as one element. ECharts would diff, sort and paint
// each line separately, which is too slow when a drag redraws all of them.
import { extendChartView, graphic } from "echarts/core";

type Line = [number, number][];

/** What is used of the library's series; its own types leave these parts open. */
interface Series {
  coordinateSystem: {
    dimensions: string[];
    dataToPoint: (value: number, dimension: string) => [number, number];
  };
  getData: () => {
    count: () => number;
    mapDimension: (name: string) => string;
    get: (dimension: string, row: number) => number;
  };
  get: (name: "lineStyle") => { color: string; opacity: number; width: number };
}

interface View {
  group: { removeAll: () => void; add: (element: object) => void };
}

/** Lines of one element do not darken each other where they cross; of so few it is not seen. */
const TOGETHER = 40;

const Lines = graphic.extendShape({
  shape: { lines: [] },
  buildPath: (path, { lines }) => {
    for (const line of lines as Line[]) {
      line.forEach(([x, y], i) => {
        if (i === 0) {
          path.moveTo(x, y);
        } else {
          path.lineTo(x, y);
        }
      });
    }
  },
});

/** Each passes over the parameters that its trial does not have. */
function linesOf(series: Series): Line[] {
  const { dimensions, dataToPoint } = series.coordinateSystem;
  const data = series.getData();
  const columns = dimensions.map((name) => ({ name, at: data.mapDimension(name) }));
  return Array.from({ length: data.count() }, (_, row) => columns.flatMap(({ name, at }) => {
    const value = data.get(at, row);
    return Number.isNaN(value) ? [] : [dataToPoint.call(series.coordinateSystem, value, name)];
  }));
}

function render(this: View, series: Series): void {
  const lines = linesOf(series);
  const { color: stroke, opacity, width: lineWidth } = series.get("lineStyle");
  this.group.removeAll();
  for (let i = 0; i < lines.length; i += TOGETHER) {
    this.group.add(new Lines({ shape: { lines: lines.slice(i, i + TOGETHER) }, silent: true,
      style: { stroke, opacity, lineWidth, fill: "none" } }));
  }
}

/** Takes the place of the library's own view, so it is called after `use`. */
export function drawParallelLines(): void {
  extendChartView({ type: "parallel", render });
}
