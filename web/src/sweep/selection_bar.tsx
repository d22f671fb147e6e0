// SPDX-License-Identifier: Apache-2.0
// Shows the parts of the selection, each with a button that removes it.
import type { JSX } from "preact";
import { address, choose } from "../address";
import { count } from "../format";
import { Prose } from "../ui";
import { describeRange, RANGE_PREFIX } from "./selection";
import type { Ranges } from "./selection";
import { trialCount } from "./subject";
import type { Subject } from "./subject";

export function clearSelection(): void {
  const ranges = [...address.value.fields.keys()].filter((name) => name.startsWith(RANGE_PREFIX));
  choose(Object.fromEntries(["filter", "trials", ...ranges].map((name) => [name, ""])));
}

interface Props {
  subject: Subject;
  ranges: Ranges;
  selected: Set<number> | undefined;
}

export function SelectionBar({ subject, ranges, selected }: Props): JSX.Element {
  const chips = [...ranges].map(([key, range]): [string, string] =>
    [RANGE_PREFIX + key, describeRange(key, range, subject.metric)]);
  if (address.value.fields.has("trials")) {
    chips.push(["trials", `${subject.noun}s picked in a plot`]);
  }
  const all = count(trialCount(subject), subject.noun);
  return (
    <div class="selection-bar">
      <span role="status">
        {selected && `${selected.size.toLocaleString("en-US")} of ${all} selected`}</span>
      {chips.map(([field, text]) => (
        <button key={field} class="selection-chip" title="Remove this condition" onClick={() => {
          choose({ [field]: "" });
        }}><Prose text={text} /> ✕</button>
      ))}
      {selected && <button class="plain" onClick={clearSelection}>Clear</button>}
    </div>
  );
}
