// SPDX-License-Identifier: Apache-2.0
// An ECharts plot as a component.
import type { EChartsCoreOption, EChartsType } from "echarts/core";
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { Save } from "../save";
import { loadPlots } from "./load";
import { savePicture } from "./picture";

interface Props {
  option: EChartsCoreOption;
  height: number;
  label: string;
  /** After the plot was made: brushes and clicks are heard here. */
  onReady?: (chart: EChartsType) => void;
  /** Shows what is selected; called when the plot was made, and when `selected` changed. */
  onSelect?: (chart: EChartsType) => void;
  selected?: string;
}

/** The plot follows its option; what the reader zoomed and selected stays. */
export function Chart(props: Props): JSX.Element {
  const { option, height, label, selected } = props;
  const place = useRef<HTMLDivElement>(null);
  const chart = useRef<EChartsType>();
  const latest = useRef(props);
  latest.current = props;
  useEffect(() => {
    let gone = false;
    const resize = new ResizeObserver(() => chart.current?.resize());
    void loadPlots().then((library) => {
      if (gone || place.current === null) {
        return;
      }
      chart.current = library.init(place.current, null, { renderer: "canvas" });
      chart.current.setOption(latest.current.option);
      resize.observe(place.current);
      latest.current.onReady?.(chart.current);
      latest.current.onSelect?.(chart.current);
    });
    return () => {
      gone = true;
      resize.disconnect();
      chart.current?.dispose();
    };
  }, []);
  useEffect(() => {
    chart.current?.setOption(option, { lazyUpdate: true });
  }, [option]);
  useEffect(() => {
    if (chart.current !== undefined) {
      latest.current.onSelect?.(chart.current);
    }
  }, [selected]);
  const save = (kind: "svg" | "png") => (): Promise<void> =>
    savePicture(label, kind, latest.current.option, height);
  return (
    <figure class="plot">
      <div ref={place} class="chart" role="img" aria-label={label} style={{ height }} />
      <Save choices={[["SVG", save("svg")], ["PNG", save("png")]]} />
    </figure>
  );
}
