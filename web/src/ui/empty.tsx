// SPDX-License-Identifier: Apache-2.0
// What a view shows while it has no data.
import type { ComponentChildren, JSX } from "preact";
import { isOffline } from "../connection";
import { px } from "./px";

interface Props {
  /** What is missing: "No sweeps yet". */
  title: string;
  /** What to do next. */
  children?: ComponentChildren;
  /** A command or a few lines of code to copy. */
  command?: string;
}

export function Empty({ title, children, command }: Props): JSX.Element {
  return (
    <div class="empty">
      <strong>{title}</strong>
      {children === undefined ? null : <div>{children}</div>}
      {command === undefined ? null : <pre>{command}</pre>}
    </div>
  );
}

/** Holds the place of data that was requested. `height` keeps the page from jumping. */
export function Loading({ height }: { height?: number }): JSX.Element {
  return <div class="loading" aria-busy="true" style={{ height: px(height) }}>
    {isOffline() ? "Waiting for the server…" : "Loading…"}</div>;
}
