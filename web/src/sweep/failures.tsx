// SPDX-License-Identifier: Apache-2.0
// Failed trials grouped by cause, with their common parameter values.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useSteps } from "../answer";
import { choose } from "../address";
import { count, shortened } from "../format";
import { Card, Loading, Prose } from "../ui";
import { useQuery } from "./subject";
import type { Subject } from "./subject";

interface Cause {
  cause: string;
  words?: string;
  count: number;
  trials: number[];
  rule?: { text: string; trials: number; failed: number };
}

const SHOWN = 3;

/** `ready`: the request may be sent. */
export function Failures({ subject, ready }: { subject: Subject; ready: boolean }): JSX.Element {
  const { noun, trials: { failed } } = subject;
  const step = useSteps(failed, 0.1, !subject.live);
  const { data, error } = useQuery<{ causes: Cause[] }>(subject, ready ? "failures" : undefined, {},
    step);
  const [all, setAll] = useState(false);
  const causes = data?.causes ?? [];
  return (
    <Card title="Failures" label={`why ${noun}s failed`} actions={<button onClick={() => {
      choose({ filter: "state = 'failed'" });
    }}>Show {count(failed, `failed ${noun}`)}</button>}>
      {data !== undefined ? null
        : error === undefined ? <Loading /> : <p class="quiet">{error.message}</p>}
      <div class="causes">
        {causes.slice(0, all ? undefined : SHOWN).map(({ cause, words, count: times, rule }) => (
          <div key={cause + (words ?? "")}>
            <span class="badge bad">{times} ×</span>
            <span>{cause === "FAILED" ? words ?? "No cause was logged"
              : [cause, words].filter(Boolean).join(": ")}
              {rule === undefined ? null : <span class="quiet footnote">
                {rule.failed} of {count(rule.trials, noun)} with{" "}
                <Prose text={shortened(rule.text)} /></span>}
            </span>
          </div>
        ))}
      </div>
      {all || causes.length <= SHOWN ? null : <p class="footnote"><button onClick={() => {
        setAll(true);
      }}>Show {count(causes.length - SHOWN, "more cause")}</button></p>}
    </Card>
  );
}
