// SPDX-License-Identifier: Apache-2.0
// A titled panel, the unit that views are built from.
import type { ComponentChildren, JSX } from "preact";

interface Props {
  title?: ComponentChildren;
  /** Secondary text after the title, such as a count or a unit. */
  note?: ComponentChildren;
  /** Controls at the right of the title. */
  actions?: ComponentChildren;
  /** Makes the card a landmark with this accessible name. */
  label?: string;
  /** No padding, for a table that reaches the edges. */
  flush?: boolean;
  class?: string;
  children?: ComponentChildren;
}

export function Card(props: Props): JSX.Element {
  const { title, note, actions, label, flush = false, children } = props;
  return (
    <section class={`card ${flush ? "flush " : ""}${props.class ?? ""}`} aria-label={label}>
      {title === undefined && actions === undefined ? null : (
        <div class="card-head">
          {title === undefined ? null : <h2>{title}</h2>}
          {note === undefined ? null : <span class="quiet">{note}</span>}
          {actions === undefined ? null : <div class="actions">{actions}</div>}
        </div>
      )}
      {children}
    </section>
  );
}
