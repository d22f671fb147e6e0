// SPDX-License-Identifier: Apache-2.0
// Edits a run's notes and tags, which MLflow clients also see.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useAct } from "../act";
import { change } from "../api";

const NOTE = "mlflow.note.content";
/** Made by winnow or by MLflow's clients: shown elsewhere, and not for people to write. */
const MADE = /^(mlflow|winnow)\./;

interface Props {
  run: string;
  tags: Record<string, string>;
  onChange: () => void;
}

function Note({ run, tags, onChange }: Props): JSX.Element {
  const [text, setText] = useState<string>();
  const { act, said } = useAct();
  const note = tags[NOTE] ?? "";
  const save = (): void => void act("", async () => {
    await change("runs/set-tag", { run_id: run, key: NOTE, value: text ?? "" });
    setText(undefined);
    onChange();
    return undefined;
  });
  const fixed = window.winnowReport !== undefined;
  return (
    <section>
      <div class="tools"><h2>Notes</h2>
        {text !== undefined || fixed ? null : <button onClick={() => {
          setText(note);
        }}>{note === "" ? "Add note" : "Edit note"}</button>}</div>
      {text === undefined ? (note === "" ? null : <p class="note">{note}</p>) : (
        <form onSubmit={(event) => {
          event.preventDefault();
          save();
        }}>
          <textarea class="wide" rows={5} aria-label="notes" value={text} autofocus
            onInput={(event) => {
              setText(event.currentTarget.value);
            }} />
          <button>Save</button> <button type="button" onClick={() => {
            setText(undefined);
          }}>Cancel</button>
        </form>
      )}
      {said}
    </section>
  );
}

function Tags({ run, tags, onChange }: Props): JSX.Element | null {
  const { act, said } = useAct();
  const own = Object.entries(tags).filter(([name]) => !MADE.test(name));
  const fixed = window.winnowReport !== undefined;
  const add = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const given = new FormData(form);
    void act("", async () => {
      await change("runs/set-tag", { run_id: run, key: given.get("key") as string,
        value: given.get("value") as string });
      form.reset();
      onChange();
      return undefined;
    });
  };
  if (fixed && own.length === 0) {
    return null;
  }
  return (
    <section>
      <h2>Tags</h2>
      <dl class="tags">{own.map(([name, value]) => (
        <div key={name}><dt>{name}</dt><dd>{value}{" "}
          {fixed ? null : <button class="open" aria-label={`remove tag ${name}`} onClick={() => {
            void act(`Remove the tag ${name}?`, async () => {
              await change("runs/delete-tag", { run_id: run, key: name });
              onChange();
              return undefined;
            });
          }}>✕</button>}</dd></div>
      ))}</dl>
      {fixed ? null : (
        <form class="tools" onSubmit={add}>
          <input name="key" required placeholder="name" aria-label="tag name" />
          <input name="value" placeholder="value" aria-label="tag value" />
          <button>Add tag</button>
        </form>
      )}
      {said}
    </section>
  );
}

export function Notes(props: Props): JSX.Element {
  return <div class="columns"><Note {...props} /><Tags {...props} /></div>;
}
