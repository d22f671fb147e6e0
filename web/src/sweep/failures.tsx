// SPDX-License-Identifier: Apache-2.0
// Failed trials grouped by cause, with their common parameter values.
import type { JSX } from "preact";
import { useAnswer, useSteps } from "../answer";
import { choose } from "../address";
import { shortened } from "../format";
import type { Sweep } from "../types";

interface Cause {
  cause: string;
  words?: string;
  count: number;
  trials: number[];
  rule?: { text: string; trials: number; failed: number };
}

const SHOWN = 4;

export function Failures({ sweep }: { sweep: Sweep }): JSX.Element | null {
  const failed = sweep.trials.failed;
  const step = useSteps(failed, 0.1, sweep.state !== "running");
  const { data } = useAnswer<{ causes: Cause[] }>(`sweeps/${sweep.id}/failures`, {}, 0, step);
  if (failed === 0) {
    return null;
  }
  return (
    <section class="failures" aria-label="why trials failed">
      {(data?.causes ?? []).slice(0, SHOWN).map(({ cause, words, count, rule }) => (
        <div key={cause + (words ?? "")}>
          <strong class="state failed">{count} ×</strong> {words ?? cause}
          {rule === undefined ? null
            : <span class="quiet"> – {shortened(rule.text)} ({rule.failed} of {rule.trials}{" "}
                such)</span>}
        </div>
      ))}
      <button onClick={() => {
        choose({ filter: "state = 'failed'" });
      }}>Show {failed} failed trials</button>
    </section>
  );
}
