// SPDX-License-Identifier: Apache-2.0
// Edits a run's notes and tags, which MLflow clients also see.
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { useAct } from "../act";
import { change } from "../api";
import { availability } from "../session";
import { Card } from "../ui";
import { getRun, tagOf } from "./tracked";

const NOTE = "mlflow.note.content";
/** Made by winnow or by MLflow's clients: shown elsewhere, and not for people to write. */
const MADE = /^(mlflow|winnow)\./;

interface Props {
  run: string;
  tags: Record<string, string>;
  /** In a report, of a deleted run, and without permission to edit. */
  fixed: boolean;
  onChange: () => void;
}

/** `bare`: without a card, for a header. */
export function Notes({ run, tags, fixed, onChange, bare = false }: Props & { bare?: boolean }):
JSX.Element | null {
  const [text, setText] = useState<string>();
  const { act, said } = useAct();
  const note = tags[NOTE] ?? "";
  const base = useRef(""); // the note that the text is meant to replace
  const save = (): void => void act("", async () => {
    const stored = tagOf((await getRun(run)).data.tags, NOTE) ?? "";
    if (stored !== base.current && stored !== text) {
      base.current = stored;
      throw new Error(`The note was changed in the meantime, to “${stored}”. ` +
        "Your text is not saved yet. Save again to replace that note.");
    }
    await change("runs/set-tag", { run_id: run, key: NOTE, value: text ?? "" });
    setText(undefined);
    onChange();
    return undefined;
  });
  if (fixed && note === "") {
    return null;
  }
  const edit = text !== undefined || fixed ? undefined : (
    <button {...availability("track")} onClick={() => {
      base.current = note;
      setText(note);
    }}>{note === "" ? "Add note" : "Edit note"}</button>
  );
  const body = text === undefined ? (note === "" ? undefined : <p class="note">{note}</p>) : (
    <form onSubmit={(event) => {
      event.preventDefault();
      save();
    }}>
      <textarea class="wide" rows={5} aria-label="notes" value={text} autofocus
        onInput={(event) => {
          setText(event.currentTarget.value);
        }} />
      <button class="primary">Save</button> <button type="button" onClick={() => {
        setText(undefined);
      }}>Cancel</button>
    </form>
  );
  return bare ? <div class="head-note">{body}{edit}{said}</div> : (
    <Card title="Notes" actions={edit}>
      {body ?? <p class="quiet">Add a note to record what this run showed. MLflow's clients see it
        as the description.</p>}
      {said}
    </Card>
  );
}

export function Tags({ run, tags, fixed, onChange }: Props): JSX.Element | null {
  const { act, said } = useAct();
  const own = Object.entries(tags).filter(([name]) => !MADE.test(name));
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
    <Card title="Tags">
      <dl class="chips">{own.map(([name, value]) => (
        <div key={name}><dt>{name}</dt><dd>{value}{" "}
          {fixed ? null : <button class="plain" {...availability("track")}
            aria-label={`remove tag ${name}`} onClick={() => {
            void act(`Remove the tag ${name}?`, async () => {
              await change("runs/delete-tag", { run_id: run, key: name });
              onChange();
              return undefined;
            });
          }}>✕</button>}</dd></div>
      ))}</dl>
      {fixed ? null : (
        <form class="toolbar" onSubmit={add}>
          <input name="key" required placeholder="Name" aria-label="tag name" />
          <input name="value" placeholder="Value" aria-label="tag value" />
          <button {...availability("track")}>Add tag</button>
        </form>
      )}
      {said}
    </Card>
  );
}
