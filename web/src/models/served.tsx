// SPDX-License-Identifier: Apache-2.0
// The models being served. `winnow serve` logs their statistics to the sweep of its workers.
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { linkTo } from "../address";
import { searchRuns } from "../api";
import { cell, digits, time } from "../format";
import { Scroll } from "../scroll";

interface Note {
  key: string;
  value: string | number;
}

interface Run {
  info: { run_id: string; run_name: string; status: string; start_time: number };
  data: { metrics?: Note[]; tags?: Note[] };
}

const EVERY_MS = 5000;
const COLUMNS = ["requests", "errors", "rejected", "rows"];

/** The latest servers, polled while the view is open. */
function useServed(): Run[] {
  const [runs, setRuns] = useState<Run[]>([]);
  useEffect(() => {
    const look = (): void => {
      searchRuns<Run>("metrics.requests >= 0 and tags.`winnow.serve.state` LIKE '%'", 10)
        .then(setRuns, () => undefined);
    };
    look();
    const timer = setInterval(look, EVERY_MS);
    return () => {
      clearInterval(timer);
    };
  }, []);
  return runs;
}

function valueOf(notes: Note[] | undefined, key: string): string | number {
  return notes?.find((note) => note.key === key)?.value ?? "";
}

function Row({ run: { info, data } }: { run: Run }): JSX.Element {
  const tag = (name: string): string => String(valueOf(data.tags, `winnow.serve.${name}`));
  const rejected = tag("rejected");
  return (
    <tr>
      <th scope="row"><a href={linkTo(["sweeps", info.run_id.slice(0, 8)])}>{tag("model")}</a></th>
      <td>{info.status === "RUNNING" ? tag("state") : "ended"}</td>
      <td>{time(info.start_time)}</td>
      {COLUMNS.map((name) => (
        <td key={name} class="number">{cell(valueOf(data.metrics, name))}</td>
      ))}
      <td class="number">{digits(Number(valueOf(data.metrics, "latency_ms")))}</td>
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
  const runs = useServed();
  return runs.length === 0 ? null : (
    <section>
      <h2>Model serving</h2>
      <Scroll label="served models"><table class="rows">
        <thead><tr><th>model</th><th>state</th><th>since</th>
          {COLUMNS.map((name) => <th key={name} class="number">{name}</th>)}
          <th class="number">latency, ms</th><th>error</th></tr></thead>
        <tbody>{runs.map((run) => <Row key={run.info.run_id} run={run} />)}</tbody>
      </table></Scroll>
    </section>
  );
}
