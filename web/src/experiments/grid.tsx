// SPDX-License-Identifier: Apache-2.0
// The run table as a virtualised tree grid: only the visible lines are in the DOM.
import type { ComponentChildren, JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { px } from "../ui/px";
import { useWidths } from "./columns";
import type { Column } from "./columns";
import { useCursor } from "./cursor";
import type { Cursor } from "./cursor";
import { cellId, Head, Line } from "./line";
import type { Selection } from "./selection";
import type { Tree } from "./tree";
import { useViewport } from "./viewport";

function Spacer({ height }: { height: number }): JSX.Element | null {
  return height === 0 ? null
    : <tr class="spacer" aria-hidden="true" style={{ height: px(height) }} />;
}

/** The whole text of the active cell, which the cell itself may cut off. */
function Readout({ cursor, columns }: { cursor: Cursor; columns: Column[] }): JSX.Element {
  const column = columns[cursor.column];
  const { row } = cursor.slot;
  const content = row === undefined ? undefined : column?.content(row);
  return (
    <div class="readout" role="region" aria-label="active cell" tabIndex={0}>
      {content === undefined ? null
        : <><strong>{column?.label}</strong> {content.detail ?? content.text}</>}
    </div>
  );
}

interface Props {
  tree: Tree;
  columns: Column[];
  selection: Selection;
  /** Shown instead of the rows if there are none. */
  placeholder: ComponentChildren;
  footer: ComponentChildren;
}

export function Grid({ tree, columns: all, selection, placeholder, footer }: Props): JSX.Element {
  const { root, query } = tree;
  const table = useRef<HTMLTableElement>(null);
  const viewport = useViewport(root, tree.subject);
  const { slots } = viewport;
  const columns = useWidths(all, tree.pending ? [] : slots, query.groupBy + " " + query.parent);
  const cursor = useCursor({ tree, viewport, selection, columns });
  const activeId = cellId(cursor.slot.position, cursor.column);
  const rendered = slots.some(({ position }) => position === cursor.slot.position);
  useLayoutEffect(() => {
    tree.show(slots);
  });
  useLayoutEffect(() => {
    if (table.current?.matches(":focus-visible") === true) {
      document.getElementById(activeId)?.scrollIntoView({ block: "nearest", inline: "nearest" });
    }
  }, [cursor.column]);
  const onPoint = (position: number, column: number): void => {
    cursor.moveTo(position, column);
    table.current?.focus({ preventScroll: true });
  };
  const busy = tree.pending ||
    (tree.error === undefined && slots.some(({ row }) => row === undefined));
  return (
    <div class="run-grid">
      <div class="run-scroll" ref={viewport.ref} onScroll={viewport.onScroll}
        onPointerMove={tree.hold} style={{ scrollPaddingLeft: px(columns[0]?.width) }}>
        <table class={tree.pending ? "rows pending" : "rows"} ref={table} role="treegrid"
          aria-label="runs" aria-rowcount={root.size + 1} aria-multiselectable aria-busy={busy}
          aria-activedescendant={rendered ? activeId : undefined} tabIndex={0}
          style={{ width: px(columns.reduce((sum, { width }) => sum + width, 0)) }}
          onKeyDown={cursor.onKeyDown}>
          <colgroup>
            {columns.map(({ id, width }) => <col key={id} style={{ width: px(width) }} />)}
          </colgroup>
          <thead><Head columns={columns} sort={query.sort} selection={selection} /></thead>
          <tbody>
            <Spacer height={viewport.above} />
            {slots.map((slot) => (
              <Line key={slot.position} {...{ slot, columns, tree, selection, onPoint }}
                active={slot.position === cursor.slot.position ? cursor.column : undefined} />
            ))}
            <Spacer height={viewport.below} />
          </tbody>
        </table>
        {root.size === 0 ? placeholder : null}
      </div>
      <div class="run-footer">{footer}<Readout cursor={cursor} columns={columns} /></div>
    </div>
  );
}
