// SPDX-License-Identifier: Apache-2.0
// Controls that set one field of the URL.
import type { JSX } from "preact";
import { choose, field } from "../address";

interface Props {
  label: string;
  name: string;
  value: string;
  /** Each value with its label. */
  choices: [string, string][];
  disabled?: boolean;
}

export function Segments({ label, name, value, choices, disabled = false }: Props): JSX.Element {
  return (
    <div class="segments" role="group" aria-label={label}>
      {choices.map(([choice, text]) => (
        <button key={choice} aria-pressed={choice === value} disabled={disabled} onClick={() => {
          choose({ [name]: choice });
        }}>{text}</button>
      ))}
    </div>
  );
}

/** The field is "1" while the box is ticked. */
export function Toggle({ name, label }: { name: string; label: string }): JSX.Element {
  const on = field(name) === "1";
  return (
    <label><input type="checkbox" checked={on} onChange={() => {
      choose({ [name]: on ? "" : "1" });
    }} /> {label}</label>
  );
}
