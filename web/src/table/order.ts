// SPDX-License-Identifier: Apache-2.0
// Fetches the order of a table's trials: the first screen immediately, then the rest.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { SLOW_MS } from "../live";
import { useReloads } from "../load";
import { query } from "../sweep/subject";
import type { Subject } from "../sweep/subject";
import type { Trial } from "../types";

export interface Order {
  numbers: number[];
  whole: boolean;
  /** The trials are not yet those of the filter, or not yet sorted. */
  busy: boolean;
  error?: Error;
}

/** An order for `useOrder`: as `winnow best` ranks the trials. */
export const BEST_FIRST = "best";

const RUNNING = "state = 'running'";
const FIRST = 200;
const SCREEN = 21;

interface OrderAnswer {
  number: number[];
  rows?: Trial[];
}

/** New ones on the first screen, the others as they were. */
function join(first: number[], before: number[]): number[] {
  const shown = new Set(first);
  return [...first, ...before.filter((number) => !shown.has(number))];
}

interface Request {
  filter: string;
  sort: string;
  runningFirst: boolean;
  /** Changes when the first rows may have changed. */
  version: number;
  /** Changes when many rows may have changed. */
  step: number;
}

/** `keep` receives the first rows. */
export function useOrder(subject: Subject, request: Request, keep: (trials: Trial[]) => void):
Order {
  const { filter, sort, runningFirst, version, step } = request;
  const [order, setOrder] = useState<Order & { of: string }>(
    { numbers: [], whole: false, busy: true, of: "" });
  const of = JSON.stringify([filter, sort, runningFirst, step]);
  const reloads = useReloads(SLOW_MS);
  const latest = useRef(order);
  latest.current = order;
  useLayoutEffect(() => { // the server looks while the plots are drawn
    const end = new AbortController();
    const fields: Record<string, string | number> = {
      ...(filter === "" ? {} : { filter }),
      ...(sort === "" ? {} : sort === BEST_FIRST ? { best: 1 } : { order_by: sort }),
    };
    const ask = async (max: Record<string, string | number>): Promise<number[]> => {
      const answer = await query<OrderAnswer>(subject, "order", { ...fields, ...max },
        end.signal);
      keep(answer.rows ?? []);
      return answer.number;
    };
    const look = async (): Promise<void> => {
      try {
        const screen = { max_results: FIRST, limit: SCREEN };
        const [running, sorted] = await Promise.all([runningFirst
          ? ask({ ...screen, filter: [filter, RUNNING].filter(Boolean).join(" AND ") }) : [],
        ask(screen)]);
        const first = join(running, sorted);
        const whole = sorted.length < FIRST;
        const again = latest.current.of === of && latest.current.whole;
        const numbers = whole || !again ? first : join(first, latest.current.numbers);
        setOrder({ numbers, whole: whole || again, busy: false, of });
        if (!whole && !again) {
          setOrder({ numbers: join(running, await ask({})), whole: true, busy: false, of });
        }
      } catch (error) {
        if (!end.signal.aborted) {
          setOrder((before) => ({ ...before, error: error as Error, busy: false, of }));
        }
      }
    };
    void look();
    return () => {
      end.abort();
    };
  }, [of, version, reloads]);
  return { ...order, busy: order.busy || order.of !== of };
}
