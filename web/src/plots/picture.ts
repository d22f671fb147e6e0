// SPDX-License-Identifier: Apache-2.0
// Renders a plot off-screen and saves it as an image.
import type { EChartsCoreOption } from "echarts/core";
import { download } from "../save";
import type { LegendItem } from "../ui";
import { colors } from "./colors";
import { legendSeries } from "./draw";
import { loadPlots } from "./load";

export const PICTURE_WIDTH = 900;

/** All at once, and as shapes. */
function still(option: EChartsCoreOption): EChartsCoreOption {
  const series = (option.series ?? []) as object[];
  return { ...option, animation: false, backgroundColor: colors().back,
    series: series.map((one) => ({ ...one, progressive: 0, large: false })) };
}

/** Adds the legend below a plot of this height, and returns the new option and height. On the page
 * the legend is not part of the canvas. */
export function withLegend(option: EChartsCoreOption, height: number,
                           legend: LegendItem[]): [EChartsCoreOption, number] {
  const [series, more] = legendSeries(legend, height, PICTURE_WIDTH);
  const grid = option.grid as { bottom: number };
  return [{ ...option, grid: { ...grid, bottom: grid.bottom + more },
    series: [...option.series as object[], series] }, height + more];
}

export async function savePicture(name: string, kind: "svg" | "png", option: EChartsCoreOption,
                                  height: number): Promise<void> {
  const { init } = await loadPlots();
  const chart = init(kind === "svg" ? null : document.createElement("div"), null,
    { renderer: kind === "svg" ? "svg" : "canvas", ssr: kind === "svg", width: PICTURE_WIDTH,
      height });
  chart.setOption(still(option));
  if (kind === "svg") {
    download(`${name}.svg`, new Blob([chart.renderToSVGString()], { type: "image/svg+xml" }));
  } else {
    const canvas = chart.renderToCanvas({ pixelRatio: 2, backgroundColor: colors().back });
    const picture = await new Promise<Blob | null>((done) => {
      canvas.toBlob(done);
    });
    if (picture !== null) {
      download(`${name}.png`, picture);
    }
  }
  chart.dispose();
}
