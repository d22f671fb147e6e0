// SPDX-License-Identifier: Apache-2.0
// A sweep's progress and its action buttons.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useAct } from "../act";
import { post } from "../api";
import { span } from "../format";
import { Heading } from "../heading";
import type { Sweep } from "../types";
import { Edit } from "./edit";

interface Action {
  verb: string;
  label: string;
  question: string;
}

function actionsOf(sweep: Sweep): Action[] {
  const { name, trials, state } = sweep;
  const actions: Action[] = [];
  if (state === "running") {
    actions.push({ verb: "pause", label: "Pause",
      question: `Pause ${name}? Running trials continue.` });
  }
  if (state === "paused") {
    actions.push({ verb: "resume", label: "Resume", question: `Resume ${name}?` });
  }
  if (state === "running" || state === "paused") {
    actions.push({ verb: "stop", label: "Stop", question: `Stop ${name} and its trials?` });
  }
  if (trials.failed > 0) {
    actions.push({ verb: "retry", label: `Retry ${trials.failed} failed`,
      question: `Retry ${trials.failed} failed trials of ${name}?` });
  }
  return actions;
}

export function Header({ sweep }: { sweep: Sweep }): JSX.Element {
  const { act, said } = useAct();
  const [edits, setEdits] = useState(false);
  const { trials, start_time: start } = sweep;
  const ended = trials.finished + trials.pruned;
  const state = sweep.interrupted === true ? "interrupted" : sweep.state;
  return (
    <header class="sweep">
      <Heading text={sweep.name} />
      <span class={"state " + state}>{state}</span>
      <span>{ended} ended{trials.running > 0 ? `, ${trials.running} running` : ""}
        {trials.pruned > 0 ? `, ${trials.pruned} pruned` : ""}
        {trials.failed > 0 ? `, ${trials.failed} failed` : ""}</span>
      {start === undefined ? null
        : <span class="quiet">{span((sweep.end_time ?? Date.now()) - start)}</span>}
      <span class="actions">
        {window.winnowReport !== undefined ? null : actionsOf(sweep).map((action) => (
          <button key={action.verb} onClick={() => void act(action.question, async () => {
            await post(`sweeps/${sweep.id}/${action.verb}`);
            return undefined;
          })}>{action.label}</button>
        ))}
        {window.winnowReport !== undefined ? null : <button aria-expanded={edits} onClick={() => {
          setEdits(!edits);
        }}>Edit</button>}
      </span>
      {said}
      {sweep.cause === undefined || state === "running" ? null : <p class="quiet">{sweep.cause}</p>}
      {edits ? <Edit sweep={sweep} onClose={() => {
        setEdits(false);
      }} /> : null}
    </header>
  );
}
