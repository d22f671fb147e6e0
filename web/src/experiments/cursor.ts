// SPDX-License-Identifier: Apache-2.0
// The keyboard in the run table. The focus stays on the table, which names its active cell,
// because a focused row would be removed when it scrolls out of sight.
import { useState } from "preact/hooks";
import type { Column } from "./columns";
import { isExpandable, placeOf, positionOf, slotAt } from "./layout";
import type { Place, Slot } from "./layout";
import type { Selection } from "./selection";
import type { Tree } from "./tree";
import type { Viewport } from "./viewport";

export interface Cursor {
  slot: Slot;
  column: number;
  moveTo: (position: number, column: number) => void;
  onKeyDown: (event: KeyboardEvent) => void;
}

interface Parts {
  tree: Tree;
  viewport: Viewport;
  selection: Selection;
  columns: Column[];
}

interface State {
  subject: string;
  /** The cursor follows its row when others are inserted. */
  place?: Place | undefined;
  position: number;
  column: number;
}

const clamp = (index: number, length: number): number => Math.max(0, Math.min(length - 1, index));

export function useCursor({ tree, viewport, selection, columns }: Parts): Cursor {
  const { root, subject } = tree;
  const start = { subject, position: 0, column: 0 };
  const [stored, setState] = useState<State>(start);
  const state: State = stored.subject === subject ? stored : start;
  const slot = slotAt(root, clamp(positionOf(root, state.place) ?? state.position, root.size));
  const column = clamp(state.column, columns.length);
  const moveTo = (to: number, toColumn: number): void => {
    const position = clamp(to, root.size);
    setState({ subject, position, place: placeOf(slotAt(root, position)),
      column: clamp(toColumn, columns.length) });
  };
  const go = (to: number, toColumn = column): void => {
    moveTo(to, toColumn);
    viewport.reveal(clamp(to, root.size));
  };
  const { row, position, branch } = slot;
  const expanded = branch.expanded.has(slot.index);
  const sideways = (step: 1 | -1): void => {
    if (column === 0 && row !== undefined && isExpandable(slot) && expanded === (step < 0)) {
      tree.toggle(row);
    } else if (column + step < 0) {
      go(branch.owner?.position ?? position);
    } else {
      go(position, column + step);
    }
  };
  const activate = (): void => {
    const href = row === undefined ? undefined
      : columns[column]?.content(row)?.href ?? columns[0]?.content(row)?.href;
    if (href !== undefined) {
      location.hash = href;
    } else if (row !== undefined) {
      tree.toggle(row);
    }
  };
  const lines = new Map([["ArrowDown", 1], ["ArrowUp", -1], ["PageDown", viewport.lines],
    ["PageUp", -viewport.lines], ["End", root.size], ["Home", -root.size]]);
  const onKeyDown = (event: KeyboardEvent): void => {
    const { key } = event;
    if (event.target !== event.currentTarget || event.altKey) {
      return;
    }
    if (lines.has(key)) {
      go(position + (lines.get(key) ?? 0));
    } else if (key === "ArrowRight" || key === "ArrowLeft") {
      sideways(key === "ArrowRight" ? 1 : -1);
    } else if (key === " ") {
      selection.toggle(slot, event.shiftKey);
    } else if (key === "Enter") {
      activate();
    } else {
      return;
    }
    event.preventDefault();
  };
  return { slot, column, moveTo, onKeyDown };
}
