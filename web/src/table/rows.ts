// SPDX-License-Identifier: Apache-2.0
// Fetches and caches table rows as they scroll into view.
import { useCallback, useRef, useState } from "preact/hooks";
import { NORMAL_MS } from "../live";
import { useReloads } from "../load";
import { query } from "../sweep/subject";
import type { Subject } from "../sweep/subject";
import type { Trial } from "../types";

const AT_ONCE = 200;

interface Kept {
  trial: Trial;
  version: number;
}

export interface Rows {
  row: (number: number) => Trial | undefined;
  show: (numbers: number[]) => void;
  /** Takes rows that came with something else. */
  keep: (trials: Trial[]) => void;
}

export function useRows(subject: Subject, ofSubject: number): Rows {
  const version = ofSubject + useReloads(NORMAL_MS);
  const kept = useRef(new Map<number, Kept>());
  /** The version for which each row was last requested. */
  const asked = useRef(new Map<number, number>());
  const [, redraw] = useState(0);
  const keep = useCallback((trials: Trial[]): void => {
    for (const trial of trials) {
      if (version >= (kept.current.get(trial.number)?.version ?? 0)) {
        kept.current.set(trial.number, { trial, version });
      }
    }
  }, [version]);
  const show = useCallback((numbers: number[]): void => {
    const missing = numbers.filter((number) => asked.current.get(number) !== version &&
      kept.current.get(number)?.version !== version).slice(0, AT_ONCE);
    if (missing.length === 0) {
      return;
    }
    missing.forEach((number) => asked.current.set(number, version));
    query<Trial[]>(subject, "rows", { numbers: missing.join(",") }).then((trials) => {
      keep(trials);
      redraw((count) => count + 1);
    }, () => { // the rows stay blank, and the summary reports the failure
      missing.forEach((number) => asked.current.delete(number));
    });
  }, [version]);
  const row = useCallback((number: number) => kept.current.get(number)?.trial, []);
  return { row, show, keep };
}
