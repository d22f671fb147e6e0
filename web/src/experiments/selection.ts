// SPDX-License-Identifier: Apache-2.0
// The selected runs of the table. The selection survives sorting, filtering and live updates.
import { useRef, useState } from "preact/hooks";
import { count } from "../format";
import { placeOf, positionOf, slotsBetween } from "./layout";
import type { Branch, Place, Slot } from "./layout";
import { fetchBareRows } from "./source";
import type { Query, Row } from "./source";
import type { Tree } from "./tree";

/** The most runs that the server changes in one request. */
export const SELECTION_MAX = 10_000;

export interface Selection {
  rows: ReadonlyMap<string, Row>;
  /** Why the selection is incomplete, or "". */
  note: string;
  /** The runs of a group count as selected if they were selected together. */
  has: (row: Row) => boolean;
  /** `extend`: also the runs between this one and the one toggled before. */
  toggle: (slot: Slot, extend: boolean) => void;
  selectAll: () => void;
  /** Replaces each selected parent with its children. */
  selectChildren: () => void;
  /** Deselects all runs but these. */
  retain: (ids: string[]) => void;
}

interface Found {
  rows: Row[];
  /** May exceed the rows that were fetched. */
  total: number;
}

/** The runs in a range of lines, including lines that were scrolled past without loading. */
async function runsBetween(tree: Tree, first: number, end: number): Promise<Found> {
  const slots = slotsBetween(tree.root, first, Math.min(end, first + SELECTION_MAX));
  const gaps = new Map<Branch, { offset: number; limit: number }>();
  for (const { branch, index } of slots.filter(({ row }) => row === undefined)) {
    const offset = gaps.get(branch)?.offset ?? index;
    gaps.set(branch, { offset, limit: index + 1 - offset });
  }
  const fetched = await Promise.all([...gaps].map(([branch, range]) =>
    fetchBareRows(tree.query, branch.owner?.row, range)));
  const rows = [...slots.map(({ row }) => row), ...fetched.flatMap((part) => part.rows)]
    .filter((row): row is Row => row?.run !== undefined);
  return { rows, total: end - first > SELECTION_MAX ? end - first : 0 };
}

async function childrenOf(query: Query, rows: Row[]): Promise<Found> {
  const found: Found = { rows: [], total: 0 };
  for (const row of rows) {
    const limit = SELECTION_MAX - found.rows.length;
    const part = row.children === 0 ? { rows: [row], total: 1 }
      : limit <= 0 ? { rows: [], total: row.children }
        : await fetchBareRows(query, row, { offset: 0, limit });
    found.rows.push(...part.rows);
    found.total += part.total;
  }
  return found;
}

function matching(query: Query): Promise<Found> {
  const ungrouped = query.groupBy === "" && query.filter === "" ? query
    : { ...query, groupBy: "", flat: true };
  return fetchBareRows(ungrouped, undefined, { offset: 0, limit: SELECTION_MAX });
}

interface State {
  rows: Map<string, Row>;
  note: string;
}

function added(before: Map<string, Row>, { rows, total }: Found): State {
  const all = new Map([...before, ...rows.map((row): [string, Row] => [row.id, row])]);
  const wanted = Math.max(all.size, total);
  return { rows: new Map([...all].slice(0, SELECTION_MAX)), note: wanted <= SELECTION_MAX ? ""
    : `Only the first ${count(SELECTION_MAX, "run")} of ${wanted.toLocaleString("en-US")} are ` +
      "selected, which is the limit. Use a filter to reach the others." };
}

function removed(before: Map<string, Row>, { rows }: Found): State {
  const ids = new Set(rows.map((row) => row.id));
  return { rows: new Map([...before].filter(([id]) => !ids.has(id))), note: "" };
}

export function useSelection(tree: Tree): Selection {
  const [state, setState] = useState<State>({ rows: new Map(), note: "" });
  const last = useRef<{ subject: string; place: Place | undefined; position: number }>(undefined);
  const members = useRef(new Map<string, Row[]>());
  const update = (found: Promise<Found>, change: typeof added): void => {
    found.then((result) => {
      setState((before) => change(before.rows, result));
    }, (error: unknown) => {
      setState(({ rows }) => ({ rows, note: "Cannot select: " + (error as Error).message }));
    });
  };
  const has = (row: Row): boolean => (row.group === undefined ? state.rows.has(row.id)
    : members.current.get(tree.subject + row.id)?.every(({ id }) => state.rows.has(id)) ?? false);
  const toggle = (slot: Slot, extend: boolean): void => {
    const { row, position } = slot;
    const from = extend && last.current?.subject === tree.subject
      ? positionOf(tree.root, last.current.place) ?? last.current.position : position;
    if (row === undefined) {
      return;
    }
    const change = has(row) ? removed : added;
    last.current = { subject: tree.subject, place: placeOf(slot), position };
    if (row.group !== undefined) {
      update(childrenOf(tree.query, [row]).then((found) => {
        members.current.set(tree.subject + row.id, found.rows);
        return found;
      }), change);
    } else if (from === position) {
      setState((before) => change(before.rows, { rows: [row], total: 1 }));
    } else {
      update(runsBetween(tree, Math.min(from, position), Math.max(from, position) + 1), change);
    }
  };
  return {
    ...state, has, toggle,
    selectAll: () => {
      update(matching(tree.query), added);
    },
    selectChildren: () => {
      update(childrenOf(tree.query, [...state.rows.values()]),
        (_, found) => added(new Map(), found));
    },
    retain: (ids) => {
      const wanted = new Set(ids);
      setState(({ rows }) => ({ rows: new Map([...rows].filter(([id]) => wanted.has(id))),
        note: "" }));
    },
  };
}
