// SPDX-License-Identifier: Apache-2.0
// A button that opens a panel below itself, above the rest of the page.
import type { ComponentChildren, JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useEscape } from "../ui";

interface Props {
  label: string;
  /** On the button, instead of the label. */
  text?: string;
  disabled?: boolean;
  children: (close: () => void) => ComponentChildren;
}

export function Popover({ label, text = label, disabled = false, children }: Props): JSX.Element {
  const [open, setOpen] = useState(false);
  const button = useRef<HTMLButtonElement>(null);
  const panel = useRef<HTMLDivElement>(null);
  const close = (): void => {
    setOpen(false);
    button.current?.focus();
  };
  useEscape(open, close);
  useLayoutEffect(() => {
    const element = panel.current;
    if (element === null) {
      return undefined;
    }
    const overflow = element.getBoundingClientRect().right + 8 - document.body.clientWidth;
    element.style.left = `${Math.min(0, -overflow)}px`;
    element.querySelector("input")?.focus();
    const listeners = new AbortController();
    for (const type of ["pointerdown", "focusin"]) {
      document.addEventListener(type, ({ target }) => {
        if (element.parentElement?.contains(target as Node) !== true) {
          setOpen(false);
        }
      }, { signal: listeners.signal });
    }
    return () => {
      listeners.abort();
    };
  }, [open]);
  return (
    <div class="popover">
      <button ref={button} aria-expanded={open} aria-haspopup="dialog" disabled={disabled}
        title={label} aria-label={label} onClick={() => {
          setOpen(!open);
        }}>{text}</button>
      {!open ? null
        : <div class="popup" ref={panel} role="dialog" aria-label={label}>{children(close)}</div>}
    </div>
  );
}
