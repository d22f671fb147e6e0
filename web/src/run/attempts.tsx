// SPDX-License-Identifier: Apache-2.0
// The executions of a trial.
import type { JSX } from "preact";
import { now } from "../connection";
import { span } from "../format";
import { Scroll } from "../scroll";
import type { Attempt } from "../types";
import { Card, Prose, stateOf } from "../ui";

export function Attempts({ attempts, interrupted }: { attempts: Attempt[]; interrupted: boolean }):
JSX.Element | null {
  const open = stateOf({ state: "running", interrupted });
  return attempts.length === 0 ? null : (
    <Card flush title="Attempts" note={attempts.length}>
      <Scroll low label="attempts"><table class="rows">
        <thead><tr><th class="number">#</th><th>Agent</th><th>Outcome</th>
          <th class="number">Duration</th><th class="number">Exit</th><th>Cause</th></tr></thead>
        <tbody>{attempts.map((attempt) => (
          <tr key={attempt.number}>
            <td class="number">{attempt.number}</td><td>{attempt.agent}</td>
            <td>{attempt.end ?? open}</td>
            <td class="number">{attempt.start_time === undefined ||
              (attempt.end ?? open) === "interrupted" ? ""
              : span((attempt.end_time ?? now()) - attempt.start_time)}</td>
            <td class="number">{attempt.signal ?? attempt.exit_status}</td>
            <td class="words"><Prose text={attempt.cause} /></td>
          </tr>
        ))}</tbody>
      </table></Scroll>
    </Card>
  );
}
