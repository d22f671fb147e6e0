// SPDX-License-Identifier: Apache-2.0
// Computes which lines of a long table are visible, and keeps them in place when rows are added or
// removed above them.
import type { RefObject } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { placeOf, positionOf, slotAt, slotsBetween } from "./layout";
import type { Branch, Place, Slot } from "./layout";

/** The same as --row-height in experiments.css. */
export const ROW_HEIGHT = 32;
const HEADER_HEIGHT = 44;
/** Browsers limit the height of an element. Longer tables scroll faster than the scrollbar. */
const HEIGHT_MAX = 8_000_000;
/** Lines that are rendered beyond each edge. */
const OVERSCAN = 3;

export interface Viewport {
  ref: RefObject<HTMLDivElement | null>;
  slots: Slot[];
  /** Pixels above and below the slots. */
  above: number;
  below: number;
  /** Lines that fit in. */
  lines: number;
  onScroll: () => void;
  reveal: (position: number) => void;
}

function useHeight(ref: RefObject<HTMLElement | null>): number {
  const [height, setHeight] = useState(innerHeight);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => {
      setHeight(entry?.contentRect.height ?? 0);
    });
    if (ref.current !== null) {
      observer.observe(ref.current);
    }
    return () => {
      observer.disconnect();
    };
  }, []);
  return Math.max(ROW_HEIGHT, height - HEADER_HEIGHT);
}

/** Another `subject` starts at the top. */
export function useViewport(root: Branch, subject: string): Viewport {
  const ref = useRef<HTMLDivElement>(null);
  const [scroll, setScroll] = useState({ subject, top: 0 });
  const visible = useHeight(ref);
  const full = root.size * ROW_HEIGHT;
  const height = Math.min(full, HEIGHT_MAX);
  const scale = full > height ? (full - visible) / (height - visible) : 1;
  const top = scroll.subject === subject ? Math.max(0, Math.min(scroll.top, height - visible)) : 0;
  const offset = top * scale;
  const onScroll = (): void => {
    setScroll({ subject, top: ref.current?.scrollTop ?? 0 });
  };
  const scrollTo = (target: number): void => {
    ref.current?.scrollTo({ top: target / scale });
    onScroll();
  };
  const anchor = useRef<{ subject: string; place: Place | undefined; position: number }>(undefined);
  const position = Math.floor(offset / ROW_HEIGHT);
  useLayoutEffect(() => {
    const before = anchor.current;
    const now = positionOf(root, before?.place);
    if (before !== undefined && before.subject !== subject) {
      scrollTo(0);
    } else if (before !== undefined && now !== undefined && now !== before.position) {
      scrollTo(scroll.top * scale + (now - before.position) * ROW_HEIGHT);
    }
  }, [root, subject]);
  useLayoutEffect(() => {
    // At the top there is no anchor, so that new runs are seen.
    const place = top === 0 ? undefined : placeOf(slotAt(root, position));
    anchor.current = { subject, place, position };
  });
  const lines = Math.floor(visible / ROW_HEIGHT);
  const first = Math.max(0, position - OVERSCAN);
  const slots = slotsBetween(root, first, position + lines + 2 + OVERSCAN);
  const above = Math.max(0, top - offset + first * ROW_HEIGHT);
  const reveal = (line: number): void => {
    scrollTo(Math.min(line * ROW_HEIGHT, Math.max(offset, (line + 1) * ROW_HEIGHT - visible)));
  };
  return { ref, slots, above, lines, onScroll, reveal,
    below: Math.max(0, height - above - slots.length * ROW_HEIGHT) };
}
