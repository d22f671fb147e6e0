// SPDX-License-Identifier: Apache-2.0
// A view's heading, which also sets the tab title and the focus for screen readers.
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";

let first = true;

export function Heading({ text }: { text: string }): JSX.Element {
  const place = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    document.title = `${text} – winnow`;
  }, [text]);
  useEffect(() => {
    // The link that led here is gone; without this, the keyboard would begin at the top again.
    if (!first && document.activeElement === document.body) {
      place.current?.focus({ preventScroll: true });
    }
    first = false;
  }, []);
  return <h1 ref={place} tabIndex={-1}>{text}</h1>;
}
