// SPDX-License-Identifier: Apache-2.0
// The star of a run, sweep or matrix, which is a tag.
import type { JSX } from "preact";
import type { useAct } from "../act";
import { change } from "../api";
import { availability } from "../session";

export const STAR = "winnow.starred";

export function StarMark(): JSX.Element {
  return <span class="star" role="img" aria-label="starred">★</span>;
}

interface Props extends Pick<ReturnType<typeof useAct>, "act"> {
  run: string;
  starred: boolean;
  /** In a report, of a deleted run, and without permission to edit. */
  fixed: boolean;
  onChange: () => void;
}

export function Star({ run, starred, fixed, act, onChange }: Props): JSX.Element | null {
  const toggle = (): void => void act("", async () => {
    await (starred ? change("runs/delete-tag", { run_id: run, key: STAR })
      : change("runs/set-tag", { run_id: run, key: STAR, value: "true" }));
    onChange();
    return undefined;
  });
  return fixed ? (starred ? <StarMark /> : null) : (
    <button class="plain star" aria-label="Star" aria-pressed={starred} onClick={toggle}
      title={starred ? "Remove the star" : "Add a star"} {...availability("track")}>
      {starred ? "★" : "☆"}</button>
  );
}
