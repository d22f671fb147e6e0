// SPDX-License-Identifier: Apache-2.0
// The page of a matrix: its table, its charts and its cells.
import type { JSX } from "preact";
import { linkTo } from "../address";
import { useAnswer, useChanges } from "../answer";
import { SubjectCharts } from "../charts/sources";
import { Failure } from "../failure";
import { digits } from "../format";
import { Scroll } from "../scroll";
import type { Sweep } from "../types";
import { Card, StateBadge, stateOf, useListing } from "../ui";
import { Results } from "./results";
import { requestedObjective, useVersions } from "./subject";
import type { Subject } from "./subject";

const ROWS = 25;

function Line({ cell }: { cell: Sweep }): JSX.Element {
  const { id, name, trials, best } = cell;
  const cause = cell.failure?.reason ?? (cell.state === "finished" ? undefined : cell.cause);
  return (
    <tr>
      <th scope="row" class="words">
        {window.winnowReport === undefined ? <a href={linkTo(["sweeps", id])}>{name}</a> : name}
        {cause === undefined ? null : <div class="cause quiet">{cause}</div>}
      </th>
      <td><StateBadge state={stateOf(cell)} /></td>
      {[trials.finished, trials.pruned, trials.failed].map((number, i) =>
        <td key={i} class="number">{number}</td>)}
      <td>{best === undefined ? "" : `${cell.metric} ${digits(best)}`}</td>
    </tr>
  );
}

export function Matrix({ subject }: { subject: Subject }): JSX.Element {
  const step = useVersions(subject).step + useChanges([stateOf(subject), subject.cells].join(), 0);
  const { data = [], error } = useAnswer<Sweep[]>(`sweeps/${subject.id}/cells`, {}, {}, step);
  const { shown, search, footer } = useListing(data, ({ name }) => name, "cells", ROWS);
  return (
    <Results subject={subject} step={step} filter="" params={[]}>
      <SubjectCharts of={subject.id} fields={requestedObjective()} />
      <Card flush title="Cells" actions={search}>
        {error === undefined ? null : <Failure error={error} />}
        <Scroll label="list of cells"><table class="rows">
          <thead><tr><th>Name</th><th>State</th>
            {["Finished", "Pruned", "Failed"].map((title) =>
              <th key={title} class="number">{title}</th>)}
            <th>Best</th></tr></thead>
          <tbody>{shown.map((cell) => <Line key={cell.id} cell={cell} />)}</tbody>
        </table></Scroll>
        {footer}
      </Card>
    </Results>
  );
}
