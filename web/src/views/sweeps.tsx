// SPDX-License-Identifier: Apache-2.0
// All sweeps, newest first.
import type { JSX } from "preact";
import { linkTo } from "../address";
import { useAnswer } from "../answer";
import { Failure } from "../failure";
import { digits, time } from "../format";
import { Heading } from "../heading";
import { Scroll } from "../scroll";
import type { Sweep } from "../types";

export function Sweeps(): JSX.Element {
  const { data, error } = useAnswer<Sweep[]>("sweeps", {}, 2000);
  if (error !== undefined && data === undefined) {
    return <Failure error={error} />;
  }
  if (data?.length === 0) {
    return <p class="quiet">No sweep yet. Start one with <code>winnow run sweep.yaml</code>.</p>;
  }
  return (
    <><Heading text="Sweeps" /><Scroll label="sweeps"><table class="rows">
      <thead><tr>
        <th>sweep</th><th>state</th><th class="number">best</th><th class="number">ended</th>
        <th class="number">failed</th><th>started</th><th>cause</th>
      </tr></thead>
      <tbody>
        {(data ?? []).map((sweep) => (
          <tr key={sweep.id}>
            <td><a href={linkTo(["sweeps", sweep.id])}>{sweep.name}</a></td>
            <td class={"state " + sweep.state}>
              {sweep.interrupted === true ? "interrupted" : sweep.state}</td>
            <td class="number">{digits(sweep.best)}</td>
            <td class="number">{sweep.trials.finished + sweep.trials.pruned}</td>
            <td class="number">{sweep.trials.failed === 0 ? "" : sweep.trials.failed}</td>
            <td>{time(sweep.start_time)}</td>
            <td class="line">{sweep.failure?.reason ?? sweep.cause ?? ""}</td>
          </tr>
        ))}
      </tbody>
    </table></Scroll></>
  );
}
