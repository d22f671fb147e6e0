// SPDX-License-Identifier: Apache-2.0
// An ECharts plot as a component, with its legend and the buttons that save it.
import type { EChartsCoreOption, EChartsType } from "echarts/core";
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { Failure } from "../failure";
import { Save } from "../save";
import { Legend } from "../ui";
import type { LegendItem } from "../ui";
import { px } from "../ui/px";
import { loadPlots } from "./load";
import { PICTURE_WIDTH, savePicture, withLegend } from "./picture";

interface Props {
  /** The plot at a width in pixels. It is drawn again when this function changes. */
  option: (width: number) => EChartsCoreOption;
  height: number;
  label: string;
  legend: LegendItem[];
  /** After the legend. */
  note: string | undefined;
  /** Laid over the plot. */
  children: ComponentChildren;
  /** Before the buttons that save. */
  tools: ComponentChildren;
}

/** The element's width while it is on the screen or near it, and otherwise 0. */
function useVisibleWidth(place: { current: HTMLElement | null }): number {
  const [width, setWidth] = useState(0);
  const [visible, setVisible] = useState(false);
  useEffect(() => {
    const observers = [
      new ResizeObserver(() => {
        setWidth(place.current?.clientWidth ?? 0);
      }),
      new IntersectionObserver((entries) => {
        setVisible(entries.at(-1)?.isIntersecting ?? true);
      }, { rootMargin: "400px" }),
    ];
    for (const observer of observers) {
      observer.observe(place.current as Element);
    }
    return () => {
      for (const observer of observers) {
        observer.disconnect();
      }
    };
  }, []);
  return visible ? width : 0;
}

export function Chart({ option, height, label, legend, note, children, tools }: Props):
JSX.Element {
  const place = useRef<HTMLDivElement>(null);
  const width = useVisibleWidth(place);
  const [chart, setChart] = useState<EChartsType>();
  const [error, setError] = useState<Error>();
  const drawn = useRef<[Props["option"], number]>(undefined);
  useEffect(() => {
    let made: EChartsType | undefined;
    loadPlots().then((library) => {
      if (place.current !== null) {
        made = library.init(place.current, null, { renderer: "canvas" });
        setChart(made);
      }
    }, setError);
    return () => made?.dispose();
  }, []);
  useEffect(() => {
    const current = drawn.current?.[0] === option && drawn.current[1] === width;
    if (chart === undefined || width === 0 || current) {
      return;
    }
    if (chart.getWidth() !== width || chart.getHeight() !== height) {
      chart.resize({ width, height });
    }
    chart.setOption(option(width), { notMerge: true });
    drawn.current = [option, width];
  }, [chart, option, width, height]);
  const save = (kind: "svg" | "png") => (): Promise<void> =>
    savePicture(label, kind, ...withLegend(option(PICTURE_WIDTH), Math.max(height, 400), legend));
  return (
    <figure class="plot">
      {error === undefined ? null : <Failure error={error} />}
      <div class="canvas">
        <div ref={place} class="chart" role="img" aria-label={label}
          style={{ height: px(height) }}
          aria-busy={chart === undefined && error === undefined} />
        {children}
      </div>
      <figcaption>
        <Legend items={legend} />
        {note === undefined ? null : <span class="plot-note">{note}</span>}
        <span class="actions">
          {tools}<Save choices={[["SVG", save("svg")], ["PNG", save("png")]]} />
        </span>
      </figcaption>
    </figure>
  );
}
