// SPDX-License-Identifier: Apache-2.0
// The top of a view: breadcrumbs, title, state, actions and a line of facts.
import type { ComponentChildren, JSX } from "preact";
import { Heading } from "../heading";

export interface Crumb {
  label: string;
  /** Absent if there is nothing to open. */
  href?: string;
}

/** The levels above the current view, outermost first. */
export function Breadcrumbs({ items }: { items: Crumb[] }): JSX.Element | null {
  return items.length === 0 ? null : (
    <nav class="breadcrumbs" aria-label="breadcrumbs">
      <ol>{items.map(({ label, href }, i) => (
        <li key={i}>{href === undefined ? label : <a href={href}>{label}</a>}</li>
      ))}</ol>
    </nav>
  );
}

interface Props {
  title: string;
  crumbs?: Crumb[];
  /** After the title. */
  badges?: ComponentChildren;
  actions?: ComponentChildren;
  /** Below the title. */
  children?: ComponentChildren;
}

export function PageHeader({ title, crumbs = [], badges, actions, children }: Props): JSX.Element {
  return (
    <header class="page-head">
      <Breadcrumbs items={crumbs} />
      <div class="page-title">
        <Heading text={title} />{badges}
        {actions === undefined ? null : <div class="actions">{actions}</div>}
      </div>
      {children}
    </header>
  );
}

/** Labelled values in a row; those without a value are left out. */
export function Facts({ items }: { items: [string, ComponentChildren][] }): JSX.Element {
  return (
    <dl class="facts">
      {items.filter(([, value]) => value !== undefined && value !== "").map(([label, value]) => (
        <div key={label}><dt>{label}</dt><dd>{value}</dd></div>
      ))}
    </dl>
  );
}
