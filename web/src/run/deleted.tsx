// SPDX-License-Identifier: Apache-2.0
// The notice on the page of a deleted run or sweep.
import type { JSX } from "preact";
import type { useAct } from "../act";
import { change } from "../api";
import { availability } from "../session";

interface Props extends Pick<ReturnType<typeof useAct>, "act"> {
  run: string;
  mayRestore: boolean;
  onChange: () => void;
}

export function DeletedNotice({ run, mayRestore, act, onChange }: Props): JSX.Element {
  const restore = (): Promise<void> => act("", async () => {
    await change("runs/restore", { run_id: run });
    onChange();
    return undefined;
  });
  return (
    <p class="notice warn">This run is deleted: searches and analyses leave it out,
      and <code>winnow gc --deleted</code> can remove it permanently.{" "}
      {mayRestore && <button {...availability("track")}
        onClick={() => void restore()}>Restore</button>}
    </p>
  );
}
