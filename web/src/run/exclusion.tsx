// SPDX-License-Identifier: Apache-2.0
// The buttons that take a trial out of its sweep: stop it, or exclude its result.
import type { JSX } from "preact";
import type { useAct } from "../act";
import { post } from "../api";
import { availability, useSweepRights } from "../session";
import type { RunDetails } from "../types";

interface Props extends Pick<ReturnType<typeof useAct>, "act"> {
  run: RunDetails;
  onChange: () => void;
}

export function StopButton({ run, act, onChange }: Props): JSX.Element | null {
  const { sweep_id: sweep, number = 0, state } = run;
  const rights = useSweepRights(sweep);
  const stop = async (): Promise<undefined> => {
    await post(`sweeps/${sweep ?? ""}/stop`, { trials: [[number, number]] });
    onChange();
  };
  return (state !== "running" && state !== "queued") || !rights.control ? null : (
    <button {...availability("stop")}
      onClick={() => void act(`Stop trial ${number}? The sweep goes on.`, stop)}>Stop</button>
  );
}

export function ExclusionButton({ run, act, onChange }: Props): JSX.Element | null {
  const { sweep_id: sweep, number = 0, state } = run;
  const rights = useSweepRights(sweep);
  const undo = run.excluded === true;
  const change = async (): Promise<undefined> => {
    const reason = undo ? "" : prompt("Ignore this trial's result? You can give a reason:");
    if (reason !== null) {
      await post(`sweeps/${sweep ?? ""}/exclude`,
        { trials: [[number, number]], undo, ...(reason === "" ? {} : { reason }) });
      onChange();
    }
  };
  const hasResult = (state === "finished" || state === "pruned") && run.repeat === undefined;
  return !hasResult || !rights.control || !rights.run ? null : (
    <button {...availability("exclude")} onClick={() => void act("", change)}>
      {undo ? "Include again" : "Exclude"}</button>
  );
}

export function ExclusionNotice({ run }: Pick<Props, "run">): JSX.Element | null {
  return run.excluded !== true ? null : (
    <p class="notice warn">This trial is excluded: the search, the best trial and the plots ignore
      it.{run.exclusion_reason === undefined ? "" : ` Reason: ${run.exclusion_reason}`}</p>
  );
}
