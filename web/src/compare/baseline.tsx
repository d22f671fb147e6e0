// SPDX-License-Identifier: Apache-2.0
// The baseline: the run in the field `baseline`, to which tables show the differences of metrics.
import type { JSX } from "preact";
import { choose, field, linkTo } from "../address";
import { nameOf } from "../experiments/columns";
import { difference, rounded } from "../format";
import type { Sweep } from "../types";

export const PIN_ICON = "M6 2h4M6.5 2v4.5L4 9.5h8L9.5 6.5V2M8 9.5V14";

/** A sweep, or a parent that may have no objective. */
export type Objectives = Partial<Pick<Sweep, "metric" | "goal" | "objectives" | "fidelity">>;

/** Results of different levels of a fidelity are not compared, nor those of an unknown one. */
export function sameLevel(parent: Objectives | undefined,
                          ...params: (Record<string, unknown> | undefined)[]): boolean {
  const name = parent?.fidelity?.parameter;
  return name === undefined ||
    params.every((one) => one?.[name] !== undefined && one[name] === params[0]?.[name]);
}

export function goalOf(parent: Objectives | undefined, metric: string): Sweep["goal"] | undefined {
  return (parent?.objectives ?? [parent]).find((one) => one?.metric === metric)?.goal;
}

export interface Change {
  text: string;
  /** Only if the goal is known. */
  verdict?: "better" | "worse";
}

/** undefined unless both are finite numbers. */
export function changeOf(value: unknown, baseline: unknown, goal: Sweep["goal"] | undefined):
Change | undefined {
  if (typeof value !== "number" || typeof baseline !== "number") {
    return undefined;
  }
  const same = rounded(value) === rounded(baseline);
  const text = `(${difference(same ? 0 : value - baseline)})`;
  return goal === undefined || same ? { text }
    : { text, verdict: (value < baseline) === (goal === "min") ? "better" : "worse" };
}

export function Difference({ change }: { change: Change | undefined }): JSX.Element | null {
  return change === undefined ? null : (
    <> <span class={`difference ${change.verdict ?? ""}`} title={change.verdict === undefined
      ? "difference to the baseline" : `${change.verdict} than the baseline`}>
      {change.text}</span></>
  );
}

export function BaselinePin({ id, name, tabIndex }:
{ id: string; name: string; tabIndex?: number }): JSX.Element {
  const pinned = field("baseline") === id;
  return (
    <button class="plain baseline-pin" aria-pressed={pinned} aria-label={`Baseline: ${name}`}
      title={pinned ? "Unpin the baseline" : "Pin as the baseline"} tabIndex={tabIndex}
      onClick={() => {
        choose({ baseline: pinned ? "" : id });
      }}><svg viewBox="0 0 16 16" aria-hidden="true"><path d={PIN_ICON} /></svg></button>
  );
}

/** Names the baseline above a table, in which its row may be out of sight. */
export function BaselineChip({ name }: { name: string | undefined }): JSX.Element | null {
  const id = field("baseline");
  return id === "" ? null : (
    <span class="badge active parent-chip">
      Baseline <a href={linkTo(["runs", id])}>{nameOf({ run_id: id, name })}</a>{" "}
      <button class="plain" aria-label="Unpin the baseline" title="Unpin the baseline"
        onClick={() => {
          choose({ baseline: "" });
        }}>✕</button>
    </span>
  );
}
