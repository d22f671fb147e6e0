// SPDX-License-Identifier: Apache-2.0
// A trial's model: a link to its files, and its value if that is not the trial's.
import type { JSX } from "preact";
import { linkTo } from "../address";
import type { TrialModel } from "../types";
import { Value } from "../ui";

export function Model({ run, model }: { run: string; model: TrialModel }): JSX.Element {
  const { path, step, value } = model;
  const name = path.replace(/^winnow-(files|checkpoint)\//, "") + (model.is_directory ? "/" : "");
  const link = linkTo(["runs", run], { at: "files", file: path });
  return (
    <span>
      {path.startsWith("/") ? name : <a href={link}>{name}</a>}
      {model.is_result === false
        ? <>, saved at step {step}, where the value was <Value value={value} /></> : null}
    </span>
  );
}
