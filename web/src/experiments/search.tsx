// SPDX-License-Identifier: Apache-2.0
// A search box for names.
import type { JSX } from "preact";

interface Props {
  label: string;
  value: string;
  onInput: (text: string) => void;
}

export function Search({ label, value, onInput }: Props): JSX.Element {
  return (
    <input type="search" class="search" aria-label={label} placeholder={label} value={value}
      autocomplete="off" spellcheck={false} onInput={(event) => {
        onInput(event.currentTarget.value);
      }} />
  );
}

export function contains(name: string, search: string): boolean {
  return name.toLowerCase().includes(search.trim().toLowerCase());
}
