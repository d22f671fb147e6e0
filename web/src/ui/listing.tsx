// SPDX-License-Identifier: Apache-2.0
// Search and "Show more" for lists that can have thousands of entries.
import type { JSX } from "preact";
import { useState } from "preact/hooks";

interface Listing<T> {
  shown: T[];
  /** The search field; undefined while the list is short. */
  search: JSX.Element | undefined;
  /** For below the list: how much of it is shown, and the button that shows more. */
  footer: JSX.Element | null;
}

/** Shows `size` items at first. `noun` is their plural, as in "Search metrics". */
export function useListing<T>(items: T[], nameOf: (item: T) => string, noun: string,
                              size: number): Listing<T> {
  const [text, setText] = useState("");
  const [limit, setLimit] = useState(size);
  const wanted = text.trim().toLowerCase();
  const found = wanted === "" ? items
    : items.filter((item) => nameOf(item).toLowerCase().includes(wanted));
  const search = items.length <= Math.min(size, 12) && text === "" ? undefined : (
    <input type="search" aria-label={`search ${noun}`} placeholder={`Search ${noun}`} value={text}
      onInput={(event) => {
        setText(event.currentTarget.value);
        setLimit(size);
      }} />
  );
  let footer = null;
  if (found.length > limit) {
    footer = (
      <p class="more quiet">{limit} of {found.length.toLocaleString("en-US")} {noun}
        <button onClick={() => {
          setLimit(limit + size);
        }}>Show more</button></p>
    );
  } else if (found.length === 0 && wanted !== "") {
    footer = <p class="more quiet">No {noun} match “{text}”. Shorten or clear the search.</p>;
  }
  return { shown: found.slice(0, limit), search, footer };
}
