// SPDX-License-Identifier: Apache-2.0
// The state of the run table: its loaded rows, which of them are expanded, and live updates.
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { choose, field, itemsOf } from "../address";
import { connection } from "../connection";
import { follow, NORMAL_MS, sleep } from "../live";
import { layOut } from "./layout";
import type { Branch, Slot } from "./layout";
import { PageCache, subjectOf } from "./pages";
import type { Query, Row } from "./source";

/** Reloading takes at most this share of a server thread. */
const RELOAD_LOAD = 0.1;
/** The rows stay in place for this long after the pointer moved, because it may be aiming. */
const AIM_MS = 1500;

export interface Tree {
  query: Query;
  /** Changes when the rows or their order do. */
  subject: string;
  root: Branch;
  error: Error | undefined;
  /** The rows of this query have not arrived yet. */
  pending: boolean;
  show: (slots: Slot[]) => void;
  toggle: (row: Row) => void;
  reload: () => void;
  /** Postpones the next live update. */
  hold: () => void;
}

export function useTree(query: Query): Tree {
  const [version, setVersion] = useState(0);
  const redraw = (): void => {
    setVersion((before) => before + 1);
  };
  const cache = useMemo(() => new PageCache(redraw), []);
  const heldUntil = useRef(0);
  const reload = (): void => {
    cache.invalidate();
    redraw();
  };
  cache.setQuery(query);
  useEffect(() => {
    const end = new AbortController();
    let isFirst = true;
    void follow(async () => {
      while (!isFirst && connection.peek() === "live" && !end.signal.aborted &&
          (cache.loading || Date.now() < heldUntil.current)) {
        await sleep(AIM_MS / 6);
      }
      if (!isFirst) {
        reload();
      }
      isFirst = false;
    }, end.signal, () => ({ pause: Math.max(NORMAL_MS, cache.latencyMs / RELOAD_LOAD) }));
    return () => {
      end.abort();
      cache.invalidate();
    };
  }, []);
  const openList = field("open");
  const open = useMemo(() => new Set(itemsOf(openList)), [openList]);
  const root = useMemo(() => layOut(cache.levels, open), [version, open, query.groupBy]);
  return {
    query, root, reload, subject: subjectOf(query), error: cache.error,
    pending: cache.superseded || (root.level === undefined && cache.error === undefined),
    show: (slots) => {
      cache.show(slots, open);
    },
    toggle: ({ id }) => {
      const others = [...open].filter((other) => other !== id);
      choose({ open: (open.has(id) ? others : [...others, id]).join(",") });
    },
    hold: () => {
      heldUntil.current = Date.now() + AIM_MS;
    },
  };
}
