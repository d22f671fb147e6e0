// SPDX-License-Identifier: Apache-2.0
// Agents with their resources and usage.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useAnswer } from "../answer";
import { post } from "../api";
import { Failure } from "../failure";
import { Heading } from "../heading";
import { Scroll } from "../scroll";
import type { Agent } from "../types";

const GIB = 2 ** 30;

function share(used: number, all: number): string {
  return all === 0 ? "" : `${Number(used.toFixed(1))} of ${Number(all.toFixed(1))}`;
}

function stateOf(agent: Agent): string {
  return !agent.connected ? "away" : agent.draining === true ? "draining"
    : agent.leaving ? "leaving" : agent.running > 0 ? "running" : "idle";
}

export function Agents(): JSX.Element {
  const { data, error } = useAnswer<Agent[]>("agents", {}, 1000);
  const [said, say] = useState("");
  if (data === undefined) {
    return error === undefined ? <p class="quiet">…</p> : <Failure error={error} />;
  }
  const drain = async (agent: Agent): Promise<void> => {
    const undo = agent.draining === true;
    if (undo || confirm(`Drain ${agent.id}? Running trials will finish.`)) {
      try {
        await post(`agents/${encodeURIComponent(agent.id)}/drain`, undo ? { undo } : {});
        say("");
      } catch (failure) {
        say((failure as Error).message);
      }
    }
  };
  return (
    <>
      <Heading text="Agents" />
      {said === "" ? null : <p class="failure" role="alert">{said}</p>}
      {data.length === 0 ? <p class="quiet">No agent has connected yet.</p> : null}
      <Scroll label="agents"><table class="rows">
        <thead><tr><th>agent</th><th>host</th><th>state</th><th class="number">trials</th>
          <th class="number">CPUs</th><th class="number">memory, GiB</th>
          <th class="number">GPUs</th><td /></tr></thead>
        <tbody>{data.map((agent) => (
          <tr key={agent.id}>
            <td>{agent.id}</td><td>{agent.host}</td>
            <td class={"state " + stateOf(agent)}>{stateOf(agent)}</td>
            <td class="number">{share(agent.running, agent.slots)}</td>
            <td class="number">{share(agent.used_cpus, agent.cpus)}</td>
            <td class="number">{share(agent.used_memory / GIB, agent.memory / GIB)}</td>
            <td class="number">{share(agent.used_gpus, agent.gpus)}</td>
            <td>{agent.connected ? <button onClick={() => void drain(agent)}>
              {agent.draining === true ? "Undrain" : "Drain"}</button> : null}</td>
          </tr>
        ))}</tbody>
      </table></Scroll>
    </>
  );
}
