// SPDX-License-Identifier: Apache-2.0
// A copy in a population: the parameters and curves of the trials that trained its model.
import type { JSX } from "preact";
import { linkTo } from "../address";
import { varyingParams } from "../charts/runs";
import type { ChartRun } from "../charts/runs";
import { Workspace } from "../charts/workspace";
import { Scroll } from "../scroll";
import type { Member, RunDetails } from "../types";
import { Card, Value } from "../ui";

export function Schedule({ run, members, live }:
{ run: RunDetails; members: Member[]; live: boolean }): JSX.Element {
  const runs = members.map(({ trial, run_id, params }): ChartRun => ({ run_id, params,
    name: `trial ${trial}`, configuration: { run_id }, shown: true,
    outcome: live && run_id === run.run_id ? "unfinished" : "result" }));
  const names = varyingParams(runs);
  return (
    <>
      <Card flush title="Schedule" note="the trials that trained this model">
        <Scroll low label="schedule"><table class="rows">
          <thead><tr><th>Trial</th><th class="number">From step</th>
            {names.map((name) => <th key={name} class="number">{name}</th>)}</tr></thead>
          <tbody>{members.map(({ trial, run_id, first_step, params }) => (
            <tr key={run_id}>
              <th scope="row"><a href={linkTo(["runs", run_id])}>trial {trial}</a></th>
              <td class="number">{first_step}</td>
              {names.map((name) =>
                <td key={name} class="number"><Value value={params[name]} /></td>)}
            </tr>
          ))}</tbody>
        </table></Scroll>
      </Card>
      <Workspace source={{ runs, metric: run.objective }} order={() =>
        <p class="quiet">This trial and its ancestors</p>} />
    </>
  );
}
