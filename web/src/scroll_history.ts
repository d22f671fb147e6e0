// SPDX-License-Identifier: Apache-2.0
// Restores the scroll positions on Back and Forward. The browser would do it too early, before the
// view has its data, and not for the tables that scroll on their own.

const SCROLLED = "html, .window, .run-scroll";
/** A view that has become shorter never reaches its old position. */
const RESTORE_MS = 5000;

/** By the key in the state of each history entry. */
const positions = new Map<unknown, number[]>();

const scrolled = (): Element[] => [...document.querySelectorAll(SCROLLED)];

function entryKey(): unknown {
  if (history.state === null) {
    history.replaceState(Math.random(), "");
  }
  return history.state;
}

/** Repeats until the view has loaded, unless the user acts first. */
function restore(tops: number[]): void {
  const end = new AbortController();
  const deadline = Date.now() + RESTORE_MS;
  for (const type of ["wheel", "pointerdown", "keydown", "hashchange"]) {
    addEventListener(type, () => {
      end.abort();
    }, { signal: end.signal });
  }
  const step = (): void => {
    const elements = scrolled();
    const arrived = document.querySelector('[aria-busy="true"]') === null &&
      tops.every((top, i) => Math.abs((elements[i]?.scrollTop ?? 0) - top) < 1);
    if (arrived || end.signal.aborted || Date.now() > deadline) {
      end.abort();
    } else {
      elements.forEach((element, i) => (element.scrollTop = tops[i] ?? 0));
      requestAnimationFrame(step);
    }
  };
  requestAnimationFrame(step);
}

export function watchScrolling(): void {
  let key = entryKey();
  history.scrollRestoration = "manual";
  addEventListener("popstate", () => { // it precedes `hashchange`, which replaces the view
    positions.set(key, scrolled().map(({ scrollTop }) => scrollTop));
  });
  addEventListener("hashchange", () => {
    key = entryKey();
    const tops = positions.get(key);
    if (tops !== undefined) {
      restore(tops);
    }
  });
}
