// SPDX-License-Identifier: Apache-2.0
// The filter input, with completions.
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { choose } from "../address";
import { useEscape } from "../ui";
import { complete } from "./complete";
import type { Completion, Words } from "./complete";

interface Props extends Words {
  text: string;
  example?: string;
  /** Called before the filter is submitted, so that names can be looked up. */
  onType?: (typed: string) => void;
}

const EXAMPLE = "value < 0.1 and lr > 0.01";
const NONE: Completion = { from: 0, items: [] };

export function Filter({ text, example = EXAMPLE, onType, ...words }: Props): JSX.Element {
  const field = useRef<HTMLInputElement>(null);
  const [typed, setTyped] = useState(text);
  const [open, setOpen] = useState(false);
  const [active, setActive] = useState(-1);
  useEffect(() => {
    setTyped(text);
  }, [text]);
  const { from, items } = open ? complete(typed, words) : NONE;
  useEscape(open, () => {
    setOpen(false);
  });
  const submit = (): void => {
    setOpen(false);
    if (field.current !== null && field.current.value !== text) {
      choose({ filter: field.current.value });
    }
  };
  const take = (item: string): void => {
    setTyped(typed.slice(0, from) + item + " ");
    setActive(-1);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const item = items[event.key === "Tab" ? Math.max(0, active) : active];
    if (event.key === "ArrowDown" || event.key === "ArrowUp") {
      const step = event.key === "ArrowDown" ? 1 : -1;
      setOpen(true);
      setActive(Math.min(items.length - 1, Math.max(-1, active + step)));
    } else if ((event.key === "Enter" || event.key === "Tab") && item !== undefined) {
      take(item);
    } else if (event.key === "Enter") {
      submit();
      return;
    } else {
      return;
    }
    event.preventDefault();
  };
  return (
    <label class="completing sweep-filter">Filter <input type="search" ref={field} value={typed}
      autocomplete="off" spellcheck={false} placeholder={example}
      aria-autocomplete="list" {...(items.length === 0 ? {} : { "aria-controls": "words" })}
      {...(active < 0 ? {} : { "aria-activedescendant": `word-${active}` })}
      onInput={(event) => {
        setTyped(event.currentTarget.value);
        onType?.(event.currentTarget.value);
        setOpen(true);
        setActive(-1);
      }} onKeyDown={onKeyDown} onChange={submit} onBlur={submit} />
      {items.length === 0 ? null : (
        <ul id="words" class="popup" role="listbox" aria-label="completions">
          {items.map((item, i) => (
            <li key={item} id={`word-${i}`} role="option" aria-selected={i === active}
              onMouseDown={(event) => {
                event.preventDefault();
                take(item);
              }}>{item}</li>
          ))}
        </ul>
      )}
    </label>
  );
}
