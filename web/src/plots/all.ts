// SPDX-License-Identifier: Apache-2.0
// The ECharts modules that the page uses. They form a separate bundle, loaded after the first
// paint.
import { LineChart, ParallelChart, ScatterChart } from "echarts/charts";
import { BrushComponent, GridComponent, ParallelComponent, ToolboxComponent }
  from "echarts/components";
import { init, use } from "echarts/core";
import { CanvasRenderer, SVGRenderer } from "echarts/renderers";
import { drawParallelLines } from "./lines";

use([
  BrushComponent, CanvasRenderer, GridComponent, LineChart, ParallelChart, ParallelComponent,
  ScatterChart, SVGRenderer, ToolboxComponent, // the brush asks for a toolbox
]);

drawParallelLines();

window.winnowPlots = { init };
