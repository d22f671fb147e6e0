// SPDX-License-Identifier: Apache-2.0
// The state of a sweep, run or agent. An icon and a word carry it; the colour only helps.
import type { JSX } from "preact";

const CHECK = "M2.5 6.5l2.3 2.3 4.7-5.3";
const CROSS = "M3 3l6 6M9 3l-6 6";
const PLAY = "M3.8 2.8v6.4L9 6z";
const PAUSE = "M4.2 3v6M7.8 3v6";
const STOP = "M3 3h6v6H3z";
const CUT = "M1.5 6h6M5 3.5L7.5 6 5 8.5M10 2.5v7";
const RING = "M6 2.5a3.5 3.5 0 100 7 3.5 3.5 0 000-7";
const ALERT = "M6 2.3v4.2M6 9.4v.1";

/** The tone and the icon of each state. */
const STATES = new Map<string, [string, string]>([
  ["finished", ["good", CHECK]],
  ["ready", ["good", CHECK]],
  ["reused", ["good", CHECK]],
  ["refused", ["warn", CROSS]],
  ["running", ["active", PLAY]],
  ["answering", ["active", PLAY]],
  ["failed", ["bad", CROSS]],
  ["deleted", ["bad", CROSS]],
  ["pruned", ["", CUT]],
  ["excluded", ["warn", CROSS]],
  ["paused", ["warn", PAUSE]],
  ["draining", ["warn", PAUSE]],
  ["leaving", ["warn", PAUSE]],
  ["interrupted", ["warn", ALERT]],
  ["waiting", ["warn", RING]],
  ["away", ["warn", ALERT]],
  ["stopped", ["", STOP]],
  ["cancelled", ["", STOP]],
  ["ended", ["", STOP]],
  ["passed", ["good", CHECK]],
  ["no drift", ["good", CHECK]],
  ["drift", ["bad", ALERT]],
  ["drift so far", ["bad", ALERT]],
  ["too few rows", ["warn", RING]],
]);

const MLFLOW_STATES = new Map([["KILLED", "cancelled"], ["SCHEDULED", "queued"]]);

/** winnow's word for a state or for one of MLflow's statuses. */
function stateName(state: string): string {
  return MLFLOW_STATES.get(state) ?? state.toLowerCase();
}

/** The state to show for a sweep, trial or run. Being interrupted or excluded does not change the
 * stored one. For a sweep, `excluded` is a count. */
export function stateOf(run: { state?: string; status?: string; interrupted?: boolean | undefined;
                               excluded?: boolean | number; waiting?: string | undefined;
                               phase?: string }): string {
  const name = stateName(run.state ?? run.status ?? "");
  if (run.excluded === true || name !== "running") {
    return run.excluded === true ? "excluded" : name;
  }
  return run.waiting !== undefined ? "waiting" : run.interrupted === true ? "interrupted"
    : run.phase === "preparing" ? "waiting" : name;
}

/** `state` is one of winnow's states or one of MLflow's statuses. */
export function StateBadge({ state }: { state: string }): JSX.Element {
  const name = stateName(state);
  const [tone, icon] = STATES.get(name) ?? ["", RING];
  return (
    <span class={`badge status ${tone}`}>
      <svg viewBox="0 0 12 12" aria-hidden="true"><path d={icon} /></svg>{name}
    </span>
  );
}
