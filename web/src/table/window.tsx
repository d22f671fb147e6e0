// SPDX-License-Identifier: Apache-2.0
// A virtualised list: only visible rows are in the DOM.
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { px } from "../ui/px";

export const ROW_HEIGHT = 30;
/** Beyond it browsers lose count of pixels; positions are then scaled. */
const HEIGHT_MAX = 8_000_000;

interface Props {
  total: number;
  /** Rows shown at once; the list scrolls within. */
  screen: number;
  /** What the list is of; another one begins at its top. */
  subject: string;
  /** Other rows are on their way. */
  busy: boolean;
  head: JSX.Element;
  row: (index: number) => JSX.Element;
  onShow: (first: number, last: number) => void;
}

export function Window({ total, screen, subject, busy, head, row, onShow }: Props): JSX.Element {
  const place = useRef<HTMLDivElement>(null);
  const [top, setTop] = useState(0);
  const [scrollbar, setScrollbar] = useState(0);
  const height = Math.min(total * ROW_HEIGHT, HEIGHT_MAX);
  const shown = Math.min(screen, total);
  const room = Math.max(1, height - shown * ROW_HEIGHT);
  const first = total <= shown ? 0 : Math.round(Math.min(1, top / room) * (total - shown));
  const last = first + shown;
  useEffect(() => {
    onShow(first, last);
  }, [first, last, onShow]);
  useEffect(() => {
    place.current?.scrollTo(0, 0);
  }, [subject]);
  useLayoutEffect(() => { // a horizontal scrollbar must not cover the last row
    setScrollbar((place.current?.offsetHeight ?? 0) - (place.current?.clientHeight ?? 0));
  });
  const rows = [];
  for (let index = first; index < last; index++) {
    rows.push(row(index));
  }
  return (
    <div class="window" ref={place} tabIndex={0} role="region" aria-label="trials"
      aria-busy={busy} style={{ height: px((shown + 1) * ROW_HEIGHT + scrollbar) }}
      onScroll={() => {
        setTop(place.current?.scrollTop ?? 0);
      }}>
      <div style={{ height: px(height + ROW_HEIGHT) }}>
        <table class="rows">
          <thead>{head}</thead>
          <tbody>{rows}</tbody>
        </table>
      </div>
    </div>
  );
}
