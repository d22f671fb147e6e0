// SPDX-License-Identifier: Apache-2.0
// Loads the plotting library when the first plot is shown.
import type { init } from "echarts/core";

declare global {
  interface Window {
    winnowPlots?: { init: typeof init };
  }
}

let loading: Promise<{ init: typeof init }> | undefined;

export function loadPlots(): Promise<{ init: typeof init }> {
  loading ??= new Promise((resolve, reject) => {
    const done = (): void => {
      if (window.winnowPlots !== undefined) {
        resolve(window.winnowPlots);
      }
    };
    if (window.winnowPlots !== undefined) { // a report carries it
      done();
      return;
    }
    const script = document.createElement("script");
    script.src = "assets/plots.js";
    script.onload = done;
    script.onerror = () => {
      reject(new Error("cannot load the plots; reload the page"));
    };
    document.head.append(script);
  });
  return loading;
}
