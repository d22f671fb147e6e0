// SPDX-License-Identifier: Apache-2.0
// The header and the lines of the run table.
import type { JSX } from "preact";
import { choose, field } from "../address";
import { BaselinePin, Difference } from "../compare/baseline";
import { StateBadge } from "../ui";
import { px } from "../ui/px";
import { indentOf } from "./columns";
import type { Column, Content } from "./columns";
import { parseOrder, searchKey } from "./keys";
import type { Order } from "./keys";
import { isExpandable } from "./layout";
import type { Slot } from "./layout";
import type { Selection } from "./selection";
import type { Row } from "./source";
import type { Tree } from "./tree";

export const cellId = (position: number, column: number): string => `cell-${position}-${column}`;

/** Clicks cycle through ascending, descending and the default order. */
function SortButton({ column, order }: { column: Column; order: Order | undefined }): JSX.Element {
  const key = searchKey(column.sort ?? "");
  const next = order === undefined ? key : order.descending ? "" : key + " desc";
  const label = (
    <>
      {column.noun === undefined ? null : <><small>{column.noun}</small>{" "}</>}
      <span>{order === undefined ? null
        : <span aria-hidden="true">{order.descending ? "▼ " : "▲ "}</span>}{column.label}</span>
    </>
  );
  return column.sort === undefined ? <div class="heading">{label}</div> : (
    <button class="heading" onClick={() => {
      choose({ sort: next });
    }}>{label}</button>
  );
}

interface HeadProps {
  columns: Column[];
  sort: string;
  selection: Selection;
}

export function Head({ columns, sort, selection }: HeadProps): JSX.Element {
  const order = parseOrder(sort);
  const any = selection.rows.size > 0;
  const label = any ? "Clear the selection" : "Select all listed runs";
  return (
    <tr aria-rowindex={1}>{columns.map((column, i) => {
      const own = order?.key === column.sort ? order : undefined;
      return (
        <th key={column.id} scope="col" class={column.numeric === true ? "number" : undefined}
          title={column.label}
          aria-sort={own === undefined ? undefined : own.descending ? "descending" : "ascending"}>
          <div class="cell">
            {i > 0 ? null : <input type="checkbox" aria-label={label} title={label} checked={false}
              indeterminate={any} onChange={(event) => {
                event.currentTarget.checked = false;
                if (any) {
                  selection.retain([]);
                } else {
                  selection.selectAll();
                }
              }} />}
            <SortButton column={column} order={own} />
          </div>
        </th>
      );
    })}<td aria-hidden="true" /></tr>
  );
}

/** The arrow keys reach the links, so they are no tab stops. */
function Text({ content }: { content: Content }): JSX.Element {
  return content.href === undefined
    ? <span>{content.text}<Difference change={content.change} /></span>
    : <a href={content.href} tabIndex={-1}>{content.text}</a>;
}

interface LineProps {
  slot: Slot;
  columns: Column[];
  tree: Tree;
  selection: Selection;
  /** The column of the cursor, if it is in this line. */
  active: number | undefined;
  onPoint: (position: number, column: number) => void;
}

/** A repeated trial's first run has the id of the trial, which stands for the mean of all. */
function pinnableId({ row }: Slot): string | undefined {
  return row?.run?.repeat === 1 ? undefined : row?.run?.run_id;
}

function Name({ slot, row, content, tree, selection }:
Pick<LineProps, "slot" | "tree" | "selection"> & { row: Row; content: Content }): JSX.Element {
  const expanded = slot.branch.expanded.has(slot.index);
  const id = pinnableId(slot);
  return (
    <div class="cell">
      <input type="checkbox" tabIndex={-1} aria-label={`Select ${content.text}`}
        checked={selection.has(row)} onClick={(event) => {
          selection.toggle(slot, event.shiftKey);
        }} />
      <span class="indent" style={{ width: px(indentOf(slot)) }} />
      {!isExpandable(slot) ? <span class="twisty" /> : (
        <button class="twisty plain" tabIndex={-1} aria-expanded={expanded}
          aria-label={`${expanded ? "Collapse" : "Expand"} ${content.text}`} onClick={() => {
            tree.toggle(row);
          }}>
          <svg viewBox="0 0 12 12" aria-hidden="true"><path d="M4.5 2.5L8 6 4.5 9.5" /></svg>
        </button>
      )}
      <Text content={content} />
      {id === undefined ? null : <BaselinePin id={id} name={content.text} tabIndex={-1} />}
    </div>
  );
}

export function Line({ slot, columns, tree, selection, active, onPoint }: LineProps): JSX.Element {
  const { row, branch, position, index } = slot;
  const render = (column: Column, content: Content, of: Row): JSX.Element =>
    (column.id === "name" ? <Name {...{ slot, content, tree, selection }} row={of} />
      : column.id === "state" ? <StateBadge state={content.text} /> : <Text content={content} />);
  return (
    <tr aria-rowindex={position + 2} aria-level={branch.path.length + 1} aria-posinset={index + 1}
      aria-setsize={branch.total} aria-selected={row !== undefined && selection.has(row)}
      aria-expanded={isExpandable(slot) ? branch.expanded.has(index) : undefined}
      class={pinnableId(slot) === field("baseline") ? "baseline"
        : row?.run?.matches === false ? "quiet" : undefined}>
      {columns.map((column, i) => {
        const content = row === undefined ? undefined : column.content(row);
        return (
          <td key={column.id} id={cellId(position, i)} title={content?.detail ?? content?.text}
            class={(column.numeric === true ? "number" : "") + (active === i ? " active" : "")}
            onClick={() => {
              onPoint(position, i);
            }}>
            {row !== undefined && content !== undefined ? render(column, content, row)
              : i === 0 ? <span class="skeleton" role="img" aria-label="loading" /> : null}
          </td>
        );
      })}
      <td aria-hidden="true" />
    </tr>
  );
}
