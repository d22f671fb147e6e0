// SPDX-License-Identifier: Apache-2.0
// The theme for canvases, which cannot use CSS variables.
import { signal } from "@preact/signals";

/** The number of --series-N in theme.css. */
export const SERIES = 8;

const query = matchMedia("(prefers-color-scheme: dark)");
const dark = signal(query.matches);
query.addEventListener("change", () => (dark.value = query.matches));

/** Renders the calling component again when the colour scheme changes. */
export function useDarkMode(): boolean {
  return dark.value;
}

/** A colour of the palette. Runs get theirs from charts/colors.ts. */
export function seriesColor(index: number): string {
  useDarkMode();
  return getComputedStyle(document.documentElement)
    .getPropertyValue(`--series-${index % SERIES + 1}`).trim();
}
