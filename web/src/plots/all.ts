// SPDX-License-Identifier: Apache-2.0
// The ECharts modules that the page uses. They form a separate bundle, loaded after the first
// paint.
import { CustomChart, LineChart } from "echarts/charts";
import { GridComponent } from "echarts/components";
import { graphic, init, use } from "echarts/core";
import { CanvasRenderer, SVGRenderer } from "echarts/renderers";
import type { Tracer } from "./draw";

use([CanvasRenderer, CustomChart, GridComponent, LineChart, SVGRenderer]);

// The marks of draw.ts.
graphic.registerShape("traced", graphic.extendShape({
  shape: { tracer: null },
  buildPath: (path, { tracer }) => {
    (tracer as Tracer).trace(path);
  },
}));

window.winnowPlots = { init };
