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
