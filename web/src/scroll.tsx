// SPDX-License-Identifier: Apache-2.0
// A scrollable region that also works with the keyboard.
import type { ComponentChildren, JSX } from "preact";

interface Props {
  label: string;
  /** Not higher than a part of the window. */
  low?: boolean;
  children: ComponentChildren;
}

export function Scroll({ label, low = false, children }: Props): JSX.Element {
  return (
    <div class={low ? "scroll low" : "scroll"} role="region" aria-label={label} tabIndex={0}>
      {children}
    </div>
  );
}
