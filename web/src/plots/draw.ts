// SPDX-License-Identifier: Apache-2.0
// Turns a figure into an ECharts option. ECharts draws the axes; the marks are traced into a few
// large paths, because an element for each of thousands of marks is too slow.
import type { EChartsCoreOption } from "echarts/core";
import type { LegendItem } from "../ui";
import { colors } from "./colors";
import { pointsOf } from "./figure";
import type { ColorBar, Figure, Layer, Mark } from "./figure";
import { fraction, ticksOf } from "./scale";
import type { Scale, Tick } from "./scale";

/** The part of a canvas context that marks are traced with. */
type Pen = Pick<CanvasPath, "moveTo" | "lineTo" | "arc" | "rect" | "closePath">;

/** An object, because ECharts would copy a bare function as if it were an array. */
export interface Tracer {
  trace: (pen: Pen) => void;
}

interface Area {
  x: number;
  y: number;
  width: number;
  height: number;
}

export interface Margins {
  left: number;
  right: number;
  top: number;
  bottom: number;
}

const FONT_PX = 11;
/** A generous mean, for layouts that are made before any text is measured. */
const CHARACTER_PX = 6.6;
const LABEL_MAX = 18;
const TITLE_MAX = 44;
const TITLE_PX = 26;
const BAR_PX = 12;
const Y_TICKS = 7;
const NUMBER_TICK_PX = 56;
const TIME_TICK_PX = 100;
const CATEGORY_MIN_PX = 24;

export function abbreviated(text: string, length = LABEL_MAX): string {
  const characters = Array.from(text.replace(/[\p{Cc}\s]+/gu, " "));
  return characters.length <= length ? characters.join("")
    : characters.slice(0, length - 1).join("") + "…";
}

function widthOf(labels: string[]): number {
  const lengths = labels.map((label) => abbreviated(label).length);
  return Math.ceil(CHARACTER_PX * lengths.reduce((most, length) => Math.max(most, length), 2));
}

/** Around the area between the axes. They do not depend on the size of the plot. */
export function marginsOf({ x, y, colorBar }: Figure): Margins {
  const labels = ticksOf(y, Y_TICKS).map(({ label }) => label);
  return {
    left: y.title === "" ? 0 : TITLE_PX + 6 + widthOf(labels),
    right: colorBar === undefined ? 16 : TITLE_PX + 2 * BAR_PX + widthOf(colorBar.labels),
    top: 8,
    bottom: x.title === "" ? 22 : 42,
  };
}

function truncated(width: number): object {
  return { width, overflow: "truncate", ellipsis: "…" };
}

/** `labelWidth`: longer labels are cut, so that none has to be hidden. */
function axisOption(scale: Scale, ticks: Tick[], nameGap: number, labelWidth?: number): object {
  const color = colors();
  const labels = new Map(ticks.map(({ at, label }) => [fraction(scale, at), abbreviated(label)]));
  const customValues = [...labels.keys()];
  const name = abbreviated(scale.title, TITLE_MAX) + (scale.kind === "log" ? " (log)" : "");
  return {
    type: "value", min: 0, max: 1, name, nameLocation: "middle", nameGap, nameMoveOverlap: false,
    nameTextStyle: { color: color.text, fontSize: FONT_PX + 1, fontFamily: color.font },
    axisLine: { show: name !== "", onZero: false, lineStyle: { color: color.frame } },
    axisTick: { show: false, customValues },
    axisLabel: { customValues, color: color.quiet, fontSize: FONT_PX, fontFamily: color.font,
      margin: 6, hideOverlap: true, formatter: (at: number) => labels.get(at) ?? "",
      ...(labelWidth === undefined ? {} : truncated(labelWidth)) },
    splitLine: { show: scale.categories === undefined, lineStyle: { color: color.axis } },
  };
}

function trace(pen: Pen, { shape, size = 1 }: Layer, points: [number, number][]): void {
  const [[x, y] = [NaN, NaN], [x2, y2] = [x, y]] = points;
  const radius = size / 2;
  if (points.length === 0) {
    return;
  }
  if (shape === "dot" || (shape === "line" && points.length === 1)) {
    pen.moveTo(x + radius, y);
    pen.arc(x, y, radius, 0, 2 * Math.PI);
  } else if (shape === "diamond") {
    pen.moveTo(x - radius, y);
    pen.lineTo(x, y - radius);
    pen.lineTo(x + radius, y);
    pen.lineTo(x, y + radius);
    pen.closePath();
  } else if (shape === "cross") {
    for (const slope of [-1, 1]) {
      pen.moveTo(x - radius, y - slope * radius);
      pen.lineTo(x + radius, y + slope * radius);
    }
  } else if (shape === "bar") { // with a gap to the next one, but never invisible
    pen.rect(x, Math.min(y, y2), Math.max(1.5, x2 - x - 1), Math.max(1, Math.abs(y2 - y)));
  } else {
    pen.moveTo(x, y);
    points.slice(1).forEach(([across, up]) => {
      pen.lineTo(across, up);
    });
    if (shape === "area") {
      pen.closePath();
    }
  }
}

/** Translucent marks darken each other only if they are in different paths, and a path that
 * crosses itself often is slow. Areas must be in one path, or seams show between them. */
const MARKS_PER_PATH = { dot: 20, diamond: 20, cross: 20, line: 4, bar: 200, area: Infinity };

function pathsOf(figure: Figure, layer: Layer, area: Area): object[] {
  const { shape, marks, color, size = 1, opacity = 1, outline } = layer;
  const style = shape === "line" || shape === "cross"
    ? { fill: "none", stroke: color, lineWidth: shape === "line" ? size : 1.5, lineJoin: "round" }
    : { fill: color, stroke: outline ?? "none", lineWidth: 1 };
  const pixels = (mark: Mark): [number, number][] => pointsOf(figure, mark)
    .map(([x, y]) => [area.x + x * area.width, area.y + (1 - y) * area.height]);
  const paths: object[] = [];
  for (let i = 0; i < marks.length; i += MARKS_PER_PATH[shape]) {
    const tracer: Tracer = { trace: (pen) => {
      for (const mark of marks.slice(i, i + MARKS_PER_PATH[shape])) {
        trace(pen, layer, pixels(mark));
      }
    } };
    paths.push({ type: "traced", shape: { tracer }, style: { ...style, opacity } });
  }
  return paths;
}

function textAt(x: number, y: number, text: string, style: object = {}): object {
  const { quiet, font } = colors();
  return { type: "text", x, y, style: { text, fill: quiet, fontSize: FONT_PX, fontFamily: font,
    verticalAlign: "middle", ...style } };
}

function colorBarOf({ title, colors: fills, labels }: ColorBar, area: Area): object[] {
  const x = area.x + area.width + BAR_PX;
  const height = area.height / fills.length;
  const level = (i: number): number => area.y + area.height - i * height;
  return [
    ...fills.map((fill, i) => ({ type: "rect", style: { fill },
      shape: { x, y: level(i + 1), width: BAR_PX, height: height + 0.5 } })),
    ...labels.map((label, i) => textAt(x + BAR_PX + 4, level(i), label)),
    { ...textAt(x + BAR_PX + widthOf(labels) + TITLE_PX / 2 + 2, area.y + area.height / 2,
      abbreviated(title, TITLE_MAX),
      { align: "center", fill: colors().text, fontSize: FONT_PX + 1 }),
    rotation: Math.PI / 2 },
  ];
}

function textsOf({ x, y, texts = [] }: Figure, area: Area): object[] {
  const { text: fill, back: stroke } = colors();
  const width = area.width / (x.high - x.low) - 8;
  return texts.map((one) => textAt(area.x + fraction(x, one.x) * area.width + 4,
    area.y + (1 - fraction(y, one.y)) * area.height, abbreviated(one.text),
    { fill, stroke, lineWidth: 3, fontSize: FONT_PX - 1, ...truncated(width) }));
}

function series(options: object, draw: (area: Area) => object[]): object {
  return { type: "custom", data: [[0, 0]], silent: true, emphasis: { disabled: true }, ...options,
    // Otherwise ECharts reuses the last drawing's elements by their index, with their old styles.
    renderItem: ({ coordSys }: { coordSys: Area }) =>
      ({ type: "group", $mergeChildren: false, children: draw(coordSys) }) };
}

/** `width` only decides the ticks of the x axis. */
export function optionOf(figure: Figure, width: number): EChartsCoreOption {
  const { x, y, layers, colorBar } = figure;
  const margins = marginsOf(figure);
  const length = width - margins.left - margins.right;
  const count = Math.max(2, length / (x.kind === "time" ? TIME_TICK_PX : NUMBER_TICK_PX));
  const categoryWidth = x.categories === undefined ? undefined
    : Math.max(CATEGORY_MIN_PX, length / (x.high - x.low) - 8);
  return {
    animation: false,
    grid: { ...margins, outerBoundsMode: "none" },
    xAxis: axisOption(x, ticksOf(x, count), 24, categoryWidth),
    yAxis: axisOption(y, ticksOf(y, Y_TICKS), margins.left - TITLE_PX + 8),
    series: [
      series({ clip: true }, (area) =>
        [...layers.flatMap((layer) => pathsOf(figure, layer, area)), ...textsOf(figure, area)]),
      series({ clip: false }, (area) => (colorBar === undefined ? [] : colorBarOf(colorBar, area))),
    ],
  };
}

const SWATCHES = { dot: "dot", diamond: "diamond", cross: "cross", line: "line", bar: "square",
  area: "square" } as const;

/** The labelled layers that have marks, from the top down. */
export function legendOf({ layers }: Figure): LegendItem[] {
  const items = new Map<string, LegendItem>();
  for (const { label, marks, color, shape } of layers.toReversed()) {
    if (label !== undefined && marks.length > 0 && !items.has(label)) {
      items.set(label, { label, color, shape: SWATCHES[shape] });
    }
  }
  return [...items.values()];
}

const LEGEND_ROW_PX = 20;

/** The legend as a series, for saved pictures, and the height that it takes below `top`. */
export function legendSeries(items: LegendItem[], top: number, width: number): [object, number] {
  const glyphs: Record<string, string> = { line: "━", cross: "✕", diamond: "◆", square: "■" };
  const left = 16;
  let x = left;
  let y = top + LEGEND_ROW_PX / 2;
  const elements = items.flatMap(({ label, color, shape = "dot" }) => {
    const text = abbreviated(label, TITLE_MAX);
    const length = 28 + CHARACTER_PX * text.length;
    [x, y] = x + length > width ? [left, y + LEGEND_ROW_PX] : [x, y];
    x += length;
    return [textAt(x - length, y, glyphs[shape] ?? "●", { fill: color }),
      textAt(x - length + 15, y, text)];
  });
  return [series({ coordinateSystem: "none", clip: false }, () => elements),
    y + LEGEND_ROW_PX - top];
}
