// SPDX-License-Identifier: Apache-2.0
// The colours of runs and groups, which are remembered in this browser. A run gets another colour
// only when it appears next to one that has the same, and a free colour is left.
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { field, itemsOf, replaceFields } from "../address";
import { recall, remember } from "../memory";
import { SERIES, seriesColor } from "../ui";

const REMEMBERED_MAX = 1000;
const LINKED_MAX = 50;

/** The index of each line's colour, by the line's id. */
const assigned = new Map<string, number>();
/** The ids that each mounted component shows. */
const visible = new Map<object, string[]>();

/** Starting from it, different browsers mostly arrive at the same colours. */
function hashOf(id: string): number {
  return id.split("").reduce((hash, one) => (31 * hash + one.charCodeAt(0)) % 65_521, 0);
}

/** `taken` are on the screen already. `wish` is the colour that a line has had, if any. */
function choose(newcomers: string[], taken: (number | undefined)[],
                wish: (id: string) => unknown): Map<string, number> {
  const chosen = new Map<string, number>();
  const uses = (index: number): number => taken.filter((other) => other === index).length;
  const take = (id: string, index: number): void => {
    chosen.set(id, index);
    taken.push(index);
  };
  const unplaced: [string, number | undefined][] = [];
  for (const id of newcomers) {
    const index = Number(wish(id));
    const former = Number.isInteger(index) && index >= 0 && index < SERIES ? index : undefined;
    if (former !== undefined && uses(former) === 0) {
      take(id, former);
    } else {
      unplaced.push([id, former]);
    }
  }
  for (const [id, former] of unplaced) {
    const rarest = Array.from({ length: SERIES }, (_, i) => (hashOf(id) + i) % SERIES)
      .reduce((best, index) => (uses(index) < uses(best) ? index : best));
    take(id, uses(rarest) === 0 ? rarest : former ?? rarest);
  }
  return chosen;
}

const keyOf = (id: string): string => hashOf(id).toString(36);

function assign(newcomers: string[], fixed: Set<string>): void {
  const stored = recall("colors");
  const linked = new Map(itemsOf(field("colors"))
    .map((item) => item.split(".") as [string, string]));
  choose(newcomers, [...fixed].map((id) => assigned.get(id)), (id) =>
    linked.get(keyOf(id)) ?? stored.get(id) ?? assigned.get(id))
    .forEach((index, id) => assigned.set(id, index));
  remember("colors", newcomers.map((id) => [id, String(assigned.get(id))]), REMEMBERED_MAX);
}

/** The URL has the colours if another browser would choose others. */
function updateLink(): void {
  const ids = [...new Set([...visible.values()].flat())];
  const differ = [...choose(ids, [], () => undefined)].some(([id, i]) => assigned.get(id) !== i);
  const colors = ids.slice(0, differ ? LINKED_MAX : 0)
    .map((id) => `${keyOf(id)}.${assigned.get(id) ?? 0}`).join();
  if (colors !== field("colors")) {
    replaceFields({ colors });
  }
}

/** Gives colours to the lines that a component and its children show; see `lineId`. */
export function useColors(ids: string[]): void {
  const owner = useRef(undefined);
  useMemo(() => {
    const before = new Set([...visible.values()].flat());
    visible.set(owner, ids);
    const newcomers = [...new Set(ids)].filter((id) => !before.has(id));
    if (newcomers.length > 0) {
      assign(newcomers, new Set([...visible.values()].flat().filter((id) => before.has(id))));
    }
  }, [ids.join()]);
  useLayoutEffect(() => {
    if (ids.length > 0) {
      updateLink();
    }
  }, [ids.join()]);
  useLayoutEffect(() => () => visible.delete(owner), []);
}

export function lineColor(id: string): string {
  return seriesColor(assigned.get(id) ?? hashOf(id));
}
