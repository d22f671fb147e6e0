// SPDX-License-Identifier: Apache-2.0
// Ticking the rows of a list to compare them. The URL holds their ids.
import type { JSX } from "preact";
import { field, itemsOf, toggle } from "../address";
import { compareLink } from "../sweep/subject";

export function CompareBox({ id, name }: { id: string; name: string }): JSX.Element {
  return <input type="checkbox" aria-label={`compare ${name}`}
    checked={itemsOf(field("compare")).includes(id)} onChange={() => {
      toggle("compare", id);
    }} />;
}

export function CompareButton({ noun }: { noun: string }): JSX.Element {
  const ids = itemsOf(field("compare"));
  return ids.length < 2 ? <span class="quiet">Tick {noun}s to compare them</span>
    : <a class="button primary" href={compareLink(ids)}>Compare {ids.length}</a>;
}
