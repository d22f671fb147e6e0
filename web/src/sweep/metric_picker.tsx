// SPDX-License-Identifier: Apache-2.0
// Chooses one of a subject's metrics: from a list if there are few, and otherwise by searching.
import type { JSX } from "preact";
import { useId, useState } from "preact/hooks";
import { useAnswer } from "../answer";
import { useEscape } from "../ui";
import type { Subject } from "./subject";

const LIST_MAX = 30;
const MATCHES_MAX = 50;

interface Props {
  subject: Subject;
  label: string;
  value: string;
  onChoose: (metric: string) => void;
}

/** The summary lists only the most useful names, so the server searches the rest. */
function useMatches(subject: Subject, text: string): string[] {
  const scope = subject.kind === "experiment" ? { experiments: subject.experiment_id ?? "" }
    : { parent: subject.id, internal: 1 };
  const { data } = useAnswer<{ metrics: { name: string }[] }>(text === "" ? undefined : "keys",
    { ...scope, q: text, limit: MATCHES_MAX });
  const names = new Set([...subject.metrics ?? [], ...data?.metrics.map(({ name }) => name) ?? []]);
  return [...names].filter((name) => name.toLowerCase().includes(text.toLowerCase()))
    .sort((a, b) => Number(b === text) - Number(a === text)).slice(0, MATCHES_MAX);
}

function MetricSearch({ subject, label, value, onChoose }: Props): JSX.Element {
  const id = useId();
  const [typed, setTyped] = useState<string>(); // undefined while the list is closed
  const [active, setActive] = useState(0);
  const matches = useMatches(subject, typed ?? "");
  const open = typed !== undefined;
  const search = (text: string | undefined): void => {
    setTyped(text);
    setActive(0);
  };
  useEscape(open, () => {
    search(undefined);
  });
  const take = (metric: string): void => {
    search(undefined);
    onChoose(metric);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = event.key === "ArrowDown" ? 1 : event.key === "ArrowUp" ? -1 : 0;
    const match = matches[active];
    if (step !== 0) {
      const next = open ? Math.min(matches.length - 1, Math.max(0, active + step)) : 0;
      event.preventDefault();
      setTyped(typed ?? "");
      setActive(next);
      document.getElementById(`${id}-${next}`)?.scrollIntoView({ block: "nearest" });
    } else if (event.key === "Enter" && open && match !== undefined) {
      take(match);
    }
  };
  return (
    <span class="completing">
      <input role="combobox" aria-label={label} aria-expanded={open} aria-controls={id}
        aria-activedescendant={open && matches.length > 0 ? `${id}-${active}` : undefined}
        value={typed ?? value} placeholder="Search metrics" autocomplete="off" spellcheck={false}
        onKeyDown={onKeyDown} onClick={() => {
          setTyped(typed ?? "");
        }} onFocus={(event) => {
          event.currentTarget.select();
        }} onInput={(event) => {
          search(event.currentTarget.value);
        }} onBlur={() => {
          search(undefined);
        }} />
      <ul id={id} class="popup" role="listbox" aria-label="metrics" hidden={!open}
        onMouseDown={(event) => {
          event.preventDefault(); // keeps the focus in the input
        }}>
        {open && matches.length === 0 ? <li role="option" aria-disabled>No such metric</li> : null}
        {(open ? matches : []).map((name, i) => (
          <li key={name} id={`${id}-${i}`} role="option" aria-selected={i === active}
            onClick={() => {
              take(name);
            }}>{name}</li>
        ))}
      </ul>
    </span>
  );
}

export function MetricPicker(props: Props): JSX.Element {
  const { subject, label, value, onChoose } = props;
  const names = [...new Set([...subject.metrics ?? [], subject.metric, value])]
    .filter((name) => name !== "");
  return names.length > LIST_MAX ? <MetricSearch {...props} /> : (
    <select aria-label={label} value={value} onChange={(event) => {
      onChoose(event.currentTarget.value);
    }}>{names.map((name) => <option key={name} value={name}>{name}</option>)}</select>
  );
}
