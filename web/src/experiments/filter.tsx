// SPDX-License-Identifier: Apache-2.0
// The run table's filter.
import type { JSX } from "preact";
import { choose } from "../address";

export function RunFilter({ text }: { text: string }): JSX.Element {
  return (
    <label class="completing">Filter <input key={text} type="search" defaultValue={text}
      onChange={(event) => {
        choose({ filter: event.currentTarget.value });
      }} /></label>
  );
}
