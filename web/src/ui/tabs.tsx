// SPDX-License-Identifier: Apache-2.0
// A row of tabs and the panel below it. The open tab is a field of the URL.
import type { ComponentChildren, JSX, TargetedKeyboardEvent } from "preact";
import { choose } from "../address";

/** The value of the field, and the label. */
export type Tab = readonly [string, string];

interface Props {
  field: string;
  /** undefined until it is known. */
  open: string | undefined;
}

export function Tabs({ field, open, tabs, label }: Props & { tabs: Tab[]; label: string }):
JSX.Element {
  const current = Math.max(0, tabs.findIndex(([name]) => name === open));
  const onKeyDown = (event: TargetedKeyboardEvent<HTMLElement>): void => {
    const step = event.key === "ArrowRight" ? 1 : event.key === "ArrowLeft" ? tabs.length - 1 : 0;
    const next = event.currentTarget.children[(current + step) % tabs.length] as HTMLElement;
    if (step > 0) {
      next.focus();
      next.click();
    }
  };
  return (
    <div class="tabs" role="tablist" aria-label={label} onKeyDown={onKeyDown}>
      {tabs.map(([name, text], i) => (
        <button key={name} id={`${field}-tab-${name}`} role="tab" aria-selected={name === open}
          aria-controls={`${field}-panel`} tabIndex={i === current ? 0 : -1} onClick={() => {
            choose({ [field]: name });
          }}>{text}</button>
      ))}
    </div>
  );
}

export function TabPanel({ field, open, ...panel }:
Props & { class: string; children: ComponentChildren }): JSX.Element {
  return <div {...panel} id={`${field}-panel`} role="tabpanel"
    aria-labelledby={open === undefined ? undefined : `${field}-tab-${open}`} />;
}
