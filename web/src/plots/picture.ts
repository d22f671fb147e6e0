// SPDX-License-Identifier: Apache-2.0
// Renders a plot off-screen and saves it as an image.
import type { EChartsCoreOption } from "echarts/core";
import { download } from "../save";
import { colors } from "./colors";
import { loadPlots } from "./load";

const WIDTH = 900;

/** All at once, and as shapes. */
function still(option: EChartsCoreOption): EChartsCoreOption {
  const series = (option.series ?? []) as object[];
  return { ...option, animation: false, backgroundColor: colors().back,
    series: series.map((one) => ({ ...one, progressive: 0, large: false })) };
}

export async function savePicture(name: string, kind: "svg" | "png", option: EChartsCoreOption,
                                  height: number): Promise<void> {
  const { init } = await loadPlots();
  const chart = init(kind === "svg" ? null : document.createElement("div"), null,
    { renderer: kind === "svg" ? "svg" : "canvas", ssr: kind === "svg", width: WIDTH, height });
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
