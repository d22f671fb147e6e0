// SPDX-License-Identifier: Apache-2.0
// Adds to sweeps why nothing of them is running.
import { useAnswer } from "../answer";
import type { Sweep } from "../types";

const POLL_MS = 2000;

/** Returns a function that completes any of these sweeps. One that waits needs no command. */
export function useWaiting(sweeps: Pick<Sweep, "state">[]): <T extends Sweep>(sweep: T) => T {
  const asks = window.winnowReport === undefined && sweeps.some(({ state }) => state === "running");
  const { data } = useAnswer<Record<string, string>>(asks ? "waiting" : undefined, {},
    { every: POLL_MS });
  return (sweep) => (data?.[sweep.id] === undefined || sweep.state !== "running" ? sweep
    : { ...sweep, waiting: data[sweep.id], next: undefined });
}
