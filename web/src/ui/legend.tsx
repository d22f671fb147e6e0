// SPDX-License-Identifier: Apache-2.0
// Explains the marks of a plot.
import type { JSX } from "preact";

export interface LegendItem {
  label: string;
  /** Any CSS colour, such as "var(--failed)". A ramp takes several, separated by commas. */
  color: string;
  /** The default is a dot. */
  shape?: "dot" | "ring" | "line" | "dash" | "cross" | "diamond" | "square" | "ramp";
}

export function Swatch({ color, shape = "dot" }: Omit<LegendItem, "label">): JSX.Element {
  return <span class={`swatch ${shape}`} style={{ "--swatch": color }} aria-hidden="true" />;
}

export function Legend({ items }: { items: LegendItem[] }): JSX.Element {
  return (
    <ul class="legend" aria-label="legend">
      {items.map(({ label, ...mark }, i) => <li key={i}><Swatch {...mark} />{label}</li>)}
    </ul>
  );
}
