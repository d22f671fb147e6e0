// SPDX-License-Identifier: Apache-2.0
// A figure that reacts to the pointer: hovering describes a trial, a click opens it, and a drag
// selects or zooms. The zoom is in the URL, so it survives updates of the data.
import type { ComponentChildren, JSX } from "preact";
import { useCallback, useMemo, useState } from "preact/hooks";
import { choose, field } from "../address";
import { px } from "../ui/px";
import { Chart } from "./chart";
import { legendOf, marginsOf, optionOf } from "./draw";
import { markAt, pointsOf } from "./figure";
import type { Box, Figure, Hit, Point, Region } from "./figure";
import { fraction, rounded, valueAt } from "./scale";
import type { Scale } from "./scale";

export interface PlotProps {
  /** The zoom is the field `zoom.NAME` of the URL. */
  name: string;
  label: string;
  figure: Figure;
  height?: number;
  note?: string | undefined;
  /** The selection, where it consists of ranges of the axes. */
  brushes?: Region[];
  /** Adjusts the region of a drag that selects; `x` is where it began. */
  snap?: (region: Region, x: number) => Region;
  /** The region leaves out an axis along which the drag hardly moved; in the box, that axis has the
   * visible range. Without it, every drag zooms. */
  onSelect?: (region: Region, box: Box) => void;
  onOpen: (trial: number) => void;
  describe: (hit: Hit) => ComponentChildren;
}

/** A shorter drag is a click. */
const DRAG_PX = 6;

export const PLOT_HEIGHT = 240;
export const ZOOM_PREFIX = "zoom.";

function zoomedScale(scale: Scale, low = NaN, high = NaN): Scale {
  const valid = low < high && Number.isFinite(fraction(scale, low) + fraction(scale, high));
  return valid ? { ...scale, low, high } : scale;
}

function zoomed(figure: Figure, zoom: string): Figure {
  const [x0, x1, y0, y1] = zoom.split(",").map(Number);
  return { ...figure, x: zoomedScale(figure.x, x0, x1), y: zoomedScale(figure.y, y0, y1) };
}

const clamped = (value: number): number => Math.min(1, Math.max(0, value));
const percent = (value: number): string => `${100 * value}%`;

interface Pointer {
  /** In fractions of the axes. */
  at: Point;
  /** The lengths of the axes in pixels. */
  size: Point;
  shift: boolean;
}

function locate(event: PointerEvent): Pointer {
  const { left, bottom, width, height } = (event.currentTarget as Element).getBoundingClientRect();
  return { size: [width, height], shift: event.shiftKey,
    at: [clamped((event.clientX - left) / width), clamped((bottom - event.clientY) / height)] };
}

/** undefined: the pointer has hardly moved. */
function dragged(figure: Figure, from: Point, { at: to, size }: Pointer): Region | undefined {
  const along = (name: "x" | "y", i: 0 | 1): Region =>
    (Math.abs(to[i] - from[i]) * size[i] < DRAG_PX ? {}
      : { [name]: [Math.min(from[i], to[i]), Math.max(from[i], to[i])]
          .map((position) => valueAt(figure[name], position)) });
  const region = { ...along("x", 0), ...along("y", 1) };
  return (region.x ?? region.y) === undefined ? undefined : region;
}

function boxOf({ x, y }: Figure, region: Region): Box {
  return { x: region.x ?? [x.low, x.high], y: region.y ?? [y.low, y.high] };
}

function Brush({ figure, x, y }: { figure: Figure } & Region): JSX.Element | null {
  const [left = 0, right = 1] = (x ?? []).map((value) => clamped(fraction(figure.x, value)));
  const [bottom = 0, top = 1] = (y ?? []).map((value) => clamped(fraction(figure.y, value)));
  return x === undefined && y === undefined ? null : (
    <div class="brush" style={{ left: percent(left), right: percent(1 - right),
      bottom: percent(bottom), top: percent(1 - top) }} />
  );
}

/** Outlines the mark under the pointer. A line of no length with round caps is a dot. */
function Highlight({ figure, hit }: { figure: Figure; hit: Hit }): JSX.Element {
  const points = pointsOf(figure, hit.mark);
  const [[x0, y0] = [0, 0], [x1, y1] = [x0, y0]] = points;
  const [x, y] = points.find(([, , index]) => index === hit.index) ?? [x0, y0];
  const bar = hit.layer.shape === "bar";
  return (
    <svg viewBox="0 0 1 1" preserveAspectRatio="none" aria-hidden="true">
      <path d={bar ? `M${x0} ${1 - y0}H${x1}V${1 - y1}H${x0}z`
        : "M" + points.map(([across, up]) => `${across} ${1 - up}`).join("L")} />
      {bar ? null : <path class="point" d={`M${x} ${1 - y}h0`} />}
    </svg>
  );
}

function Tooltip({ at: [x, y], children }: { at: Point; children: ComponentChildren }):
JSX.Element {
  const style = { [x < 0.5 ? "left" : "right"]: percent(Math.min(x, 1 - x)),
    [y < 0.5 ? "bottom" : "top"]: percent(Math.min(y, 1 - y)) };
  return <div class="popup tooltip" role="tooltip" style={style}>{children}</div>;
}

interface OverlayProps extends PlotProps {
  /** Otherwise a drag zooms only with Shift. */
  zooming: boolean;
  onZoom: (box: Box) => void;
}

/** Covers the area between the axes, so that moving the pointer never redraws the canvas. */
function Overlay(props: OverlayProps): JSX.Element {
  const { figure, brushes = [], snap, zooming, onZoom, onSelect, onOpen, describe } = props;
  const [pointer, setPointer] = useState<Pointer>();
  const [start, setStart] = useState<Point>();
  const regionTo = (end: Pointer | undefined): Region | undefined => {
    if (start === undefined || end === undefined) {
      return undefined;
    }
    const region = dragged(figure, start, end);
    return region === undefined || snap === undefined || zooming || end.shift ? region
      : snap(region, valueAt(figure.x, start[0]));
  };
  const drag = regionTo(pointer);
  const hit = pointer === undefined || drag !== undefined ? undefined
    : markAt(figure, pointer.at, pointer.size);
  const leave = (): void => {
    setPointer(undefined);
    setStart(undefined);
  };
  const release = (event: PointerEvent): void => {
    const end = locate(event);
    const region = regionTo(end);
    const trial = markAt(figure, end.at, end.size)?.mark.trial;
    setStart(undefined);
    if (region !== undefined && (zooming || end.shift || onSelect === undefined)) {
      onZoom(boxOf(figure, region));
    } else if (region !== undefined) {
      onSelect?.(region, boxOf(figure, region));
    } else if (start !== undefined && trial !== undefined) {
      onOpen(trial);
    }
  };
  const { top, right, bottom, left } = marginsOf(figure);
  return (
    <div class={hit === undefined ? "overlay" : "overlay on-mark"}
      style={{ inset: [top, right, bottom, left].map(px).join(" ") }}
      onPointerDown={(event) => {
        if (event.button === 0) {
          event.currentTarget.setPointerCapture(event.pointerId);
          setStart(locate(event).at);
        }
      }} onPointerMove={(event) => {
        setPointer(locate(event));
      }} onPointerUp={release} onPointerLeave={leave} onPointerCancel={leave}>
      {(drag === undefined ? brushes : [drag]).map((region, i) =>
        <Brush key={i} figure={figure} {...region} />)}
      {hit === undefined || pointer === undefined ? null : (
        <>
          <Highlight figure={figure} hit={hit} />
          <Tooltip at={pointer.at}>{describe(hit)}</Tooltip>
        </>
      )}
    </div>
  );
}

export function Plot(props: PlotProps): JSX.Element {
  const { name, label, note, height = PLOT_HEIGHT } = props;
  const zoomField = ZOOM_PREFIX + name;
  const zoom = field(zoomField);
  const [zooming, setZooming] = useState(false);
  const figure = useMemo(() => zoomed(props.figure, zoom), [props.figure, zoom]);
  const option = useCallback((width: number) => optionOf(figure, width), [figure]);
  const onZoom = ({ x, y }: Box): void => {
    choose({ [zoomField]: [...rounded(x), ...rounded(y)].join() });
    setZooming(false);
  };
  const tools = (
    <>
      {zoom === "" ? null : <button class="plain" onClick={() => {
        choose({ [zoomField]: "" });
      }}>Reset zoom</button>}
      <button class="plain" aria-pressed={zooming} title="The next drag zooms, as with Shift"
        onClick={() => {
          setZooming(!zooming);
        }}>Zoom</button>
    </>
  );
  return (
    <Chart {...{ option, height, label, note, tools }} legend={legendOf(figure)}>
      <Overlay {...{ ...props, figure, zooming, onZoom }} />
    </Chart>
  );
}
