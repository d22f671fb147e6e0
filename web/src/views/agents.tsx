// SPDX-License-Identifier: Apache-2.0
// Agents with their resources and usage.
import type { JSX } from "preact";
import { useAct } from "../act";
import { useAnswer } from "../answer";
import { post } from "../api";
import { Failure } from "../failure";
import { Scroll } from "../scroll";
import type { Agent } from "../types";
import { me, whyUnavailable } from "../session";
import { Card, Empty, Facts, Loading, PageHeader, StateBadge } from "../ui";

const GIB = 2 ** 30;

function share(used: number, all: number): string {
  return all === 0 ? "" : `${Number(used.toFixed(1))} of ${Number(all.toFixed(1))}`;
}

function Usage({ used, all }: { used: number; all: number }): JSX.Element {
  return all === 0 ? <td class="quiet">–</td> : (
    <td><span class="bar" aria-hidden="true">
      <span style={{ width: `${Math.min(100, 100 * used / all)}%` }} /></span>
    {share(used, all)}</td>
  );
}

function stateOf(agent: Agent): string {
  return !agent.connected ? "away" : agent.draining === true ? "draining"
    : agent.leaving ? "leaving" : agent.running > 0 ? "running" : "idle";
}

function Table({ agents, onDrain }: { agents: Agent[]; onDrain: (agent: Agent) => void }):
JSX.Element {
  const operates = me.value?.can.operate === true;
  return (
    <Scroll label="agents"><table class="rows">
      <thead><tr><th>Agent</th><th>Host</th><th>State</th><th>Trials</th><th>CPUs reserved</th>
        <th>Memory reserved (GiB)</th><th>GPUs reserved</th><td /></tr></thead>
      <tbody>{agents.map((agent) => (
        <tr key={agent.id}>
          <th scope="row">{agent.id}</th><td>{agent.host}</td>
          <td><StateBadge state={stateOf(agent)} /></td>
          <Usage used={agent.running} all={agent.slots} />
          <Usage used={agent.used_cpus} all={agent.cpus} />
          <Usage used={agent.used_memory / GIB} all={agent.memory / GIB} />
          <Usage used={agent.used_gpus} all={agent.gpus} />
          <td class="number">{agent.connected && operates ? <button onClick={() => {
            onDrain(agent);
          }}>{agent.draining === true ? "Undrain" : "Drain"}</button> : null}</td>
        </tr>
      ))}</tbody>
    </table></Scroll>
  );
}

function ConnectedAgents(): JSX.Element {
  const { data, error } = useAnswer<Agent[]>("agents", {}, { every: 1000 });
  const { act, said } = useAct();
  const drain = (agent: Agent): void => {
    const undo = agent.draining === true;
    void act(undo ? "" : `Drain ${agent.id}? Running trials will finish.`, async () => {
      await post(`agents/${encodeURIComponent(agent.id)}/drain`, undo ? { undo } : {});
      return undefined;
    });
  };
  const connected = (data ?? []).filter((agent) => agent.connected);
  const sum = (key: "running" | "slots" | "used_gpus" | "gpus"): number =>
    connected.reduce((total, agent) => total + agent[key], 0);
  return (
    <>
      <PageHeader title="Agents">
        {data === undefined || data.length === 0 ? null : <Facts items={[
          ["Connected", share(connected.length, data.length)],
          ["Slots in use", share(sum("running"), sum("slots"))],
          ["GPUs in use", share(sum("used_gpus"), sum("gpus"))]]} />}
        {said}
      </PageHeader>
      {error === undefined ? null : <Failure error={error} />}
      {data === undefined ? (error === undefined ? <Loading /> : null) : (
        <Card flush>{data.length > 0 ? <Table agents={data} onDrain={drain} /> : (
          <Empty title="No agent has connected yet" command="winnow agent">
            Agents run the trials. Start one in the coordinator's directory. For other
            machines, <code>winnow coordinator --invite</code> prints the command to run there.
          </Empty>
        )}</Card>
      )}
    </>
  );
}

export function Agents(): JSX.Element {
  const reason = whyUnavailable("agents");
  return reason === undefined ? <ConnectedAgents /> : (
    <>
      <PageHeader title="Agents" />
      <Card flush><Empty title="No agents">There are none, because {reason}.</Empty></Card>
    </>
  );
}
