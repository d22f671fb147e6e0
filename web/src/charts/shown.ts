// SPDX-License-Identifier: Apache-2.0
// Decides which lines are shown. The field `lines` lists their ids. With `auto` it also has the
// best and the running ones, whichever these are, except those listed as `-ID`.
import { choose, field, itemsOf } from "../address";
import type { Line } from "./runs";

/** More lines cannot be told apart. */
export const SHOWN_MAX = 50;
const AUTO = "auto";
/** The user has hidden all. */
const NONE = "-";

/** A remembered list may have none of the lines that a filter leaves. */
function choiceOf(lines: Line[]): Set<string> {
  const items = new Set(itemsOf(field("lines")));
  return items.has(NONE) || lines.some(({ id }) => items.has(id)) ? items
    : new Set([AUTO, ...items]);
}

export function shownOf(lines: Line[]): Line[] {
  const items = choiceOf(lines);
  return lines.filter(({ id, shown, isBaseline }) => isBaseline === true || items.has(id) ||
    (shown && items.has(AUTO) && !items.has("-" + id))).slice(0, SHOWN_MAX);
}

/** A value for `lines` that returns to the best lines, but keeps the hidden ones hidden. */
export function onlyHidden(): string {
  const hidden = itemsOf(field("lines")).filter((item) => item !== NONE && item.startsWith("-"));
  return hidden.length === 0 ? "" : [AUTO, ...hidden].join();
}

function setChoice(items: string[]): void {
  choose({ lines: items.join() === AUTO ? "" : items.join() || NONE });
}

/** Showing all lines includes the best and running ones that come later. */
export function showOnly(chosen: Line[], lines: Line[]): void {
  setChoice([...chosen.length === lines.length ? [AUTO] : [], ...chosen.map(({ id }) => id)]);
}

export function setShown({ id, shown }: Line, wanted: boolean, lines: Line[]): void {
  const others = [...choiceOf(lines)].filter((item) => ![NONE, id, "-" + id].includes(item));
  const byDefault = shown && others.includes(AUTO);
  setChoice(wanted === byDefault ? others : [...others, wanted ? id : "-" + id]);
}
