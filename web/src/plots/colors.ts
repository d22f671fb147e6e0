// SPDX-License-Identifier: Apache-2.0
// Colours of the style sheet, for what is drawn on a canvas.

export interface Colors {
  font: string;
  back: string;
  text: string;
  quiet: string;
  axis: string;
  frame: string;
  faint: string;
  best: string;
  finished: string;
  pruned: string;
  failed: string;
  running: string;
}

export function colors(): Colors {
  const style = getComputedStyle(document.documentElement);
  const of = (name: string): string => style.getPropertyValue("--" + name).trim();
  return { font: of("font").replaceAll('"', "'"), back: of("back"), text: of("text"),
    quiet: of("quiet"), axis: of("line"), frame: of("line-strong"), faint: of("faint"),
    best: of("best"), finished: of("finished"), pruned: of("pruned"), failed: of("failed"),
    running: of("running") };
}

/** Viridis without its darkest part. It keeps its order in greyscale and with colour blindness. */
const RAMP = [[70, 50, 127], [54, 92, 141], [39, 127, 142], [31, 161, 135], [74, 193, 109],
  [160, 218, 57], [253, 231, 37]];

/** From dark at 0 to bright at 1. */
export function ramp(position: number): string {
  const at = position * (RAMP.length - 1);
  const [from = [], to = from] = RAMP.slice(Math.floor(at));
  const channels = from.map((value, i) => Math.round(value + (at % 1) * ((to[i] ?? 0) - value)));
  return `rgb(${channels.join(",")})`;
}
