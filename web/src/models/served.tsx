// SPDX-License-Identifier: Apache-2.0
// The models being served. `winnow serve` logs their statistics to the sweep of its workers.
import type { JSX } from "preact";
import { linkTo } from "../address";
import { searchRuns } from "../api";
import { cell, time } from "../format";
import { useLoad } from "../load";
import { Scroll } from "../scroll";
import { Card, StateBadge, Value } from "../ui";

interface Note {
  key: string;
  value: string | number;
}

interface Run {
  info: { run_id: string; run_name: string; status: string; start_time: number };
  data: { metrics?: Note[]; tags?: Note[] };
}

const COLUMNS = ["Requests", "Errors", "Rejected", "Rows"];

function valueOf(notes: Note[] | undefined, key: string): string | number {
  return notes?.find((note) => note.key === key)?.value ?? "";
}

function Row({ run: { info, data } }: { run: Run }): JSX.Element {
  const tag = (name: string): string => String(valueOf(data.tags, `winnow.serve.${name}`));
  const rejected = tag("rejected");
  return (
    <tr>
      <th scope="row"><a href={linkTo(["sweeps", info.run_id.slice(0, 8)])}>{tag("model")}</a></th>
      <td><StateBadge state={info.status === "RUNNING" ? tag("state") : "ended"} /></td>
      <td class="quiet">{time(info.start_time)}</td>
      {COLUMNS.map((name) => (
        <td key={name} class="number">{cell(valueOf(data.metrics, name.toLowerCase()))}</td>
      ))}
      <td class="number"><Value value={valueOf(data.metrics, "latency_ms")} /></td>
      <td class="words">{tag("trouble")}
        {rejected === "" ? null : (
          <details><summary>latest rejections</summary>
            {rejected.split("\n").map((reason, i) => <div key={i}>{reason}</div>)}
          </details>
        )}</td>
    </tr>
  );
}

export function Served(): JSX.Element | null {
  const { data: runs = [] } = useLoad(() =>
    searchRuns<Run>("metrics.requests >= 0 and tags.`winnow.serve.state` LIKE '%'", 10), []);
  return runs.length === 0 ? null : (
    <Card flush title="Model serving">
      <Scroll label="served models"><table class="rows">
        <thead><tr><th>Model</th><th>State</th><th>Since</th>
          {COLUMNS.map((name) => <th key={name} class="number">{name}</th>)}
          <th class="number">Latency (ms)</th><th>Error</th></tr></thead>
        <tbody>{runs.map((run) => <Row key={run.info.run_id} run={run} />)}</tbody>
      </table></Scroll>
    </Card>
  );
}
