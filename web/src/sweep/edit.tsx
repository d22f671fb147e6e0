// SPDX-License-Identifier: Apache-2.0
// Edits the file of a sweep. A dry run shows the changes before they are applied.
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { commandFor, useAct } from "../act";
import { get, post } from "../api";
import { time } from "../format";
import type { Sweep } from "../types";

interface Revision {
  revision: number;
  time: number;
  changed?: string;
  text: string;
}

interface Outcome {
  revision: number;
  queued: number;
  cancelled: number;
  changed?: string;
}

/** Where in the file an error is: "sweep.yaml:3:1: …". */
const PLACE = /^[^:\s]+:(\d+):(\d+): /;

function goTo(field: HTMLTextAreaElement, line: number, column: number): void {
  const lines = field.value.split("\n");
  const start = lines.slice(0, line - 1).reduce((sum, text) => sum + text.length + 1, 0);
  const end = start + (lines[line - 1]?.length ?? 0);
  field.focus();
  field.setSelectionRange(Math.min(start + column - 1, end), end);
  field.scrollTop = field.scrollHeight * (line - 3) / lines.length;
}

function inWords({ changed, cancelled, queued }: Outcome): string {
  const trials = cancelled > 0 ? `; cancels ${cancelled} queued trials outside the new space`
    : queued > 0 ? `; ${queued} trials are queued` : "";
  return changed === undefined || changed === "" ? "No changes."
    : `Changes ${changed}${trials}.`;
}

function useRevisions(sweep: string, onText: (text: string) => void): Revision[] {
  const [revisions, setRevisions] = useState<Revision[]>([]);
  useEffect(() => {
    get<Revision[]>(`sweeps/${sweep}/revisions`).then((found) => {
      setRevisions(found);
      onText(found.at(-1)?.text ?? "");
    }, () => undefined);
  }, [sweep]);
  return revisions;
}

interface Props {
  sweep: Sweep;
  onClose: () => void;
}

export function Edit({ sweep, onClose }: Props): JSX.Element {
  const [text, setText] = useState("");
  const revisions = useRevisions(sweep.id, setText);
  const resumes = sweep.state === "stopped" || sweep.state === "failed" || sweep.state === "paused";
  const [resume, setResume] = useState(sweep.state !== "paused");
  const field = useRef<HTMLTextAreaElement>(null);
  const { act, said } = useAct();
  const command = commandFor(`resume ${sweep.id.slice(0, 8)}`);
  const send = async (dry: boolean): Promise<Outcome> => {
    const newest = revisions.at(-1)?.revision;
    try {
      return await post<Outcome>(`sweeps/${sweep.id}/edit`, { text, dry_run: dry,
        ...(resumes ? { resume } : {}), ...(newest === undefined ? {} : { revision: newest }) });
    } catch (error) {
      const place = PLACE.exec((error as Error).message);
      if (place !== null && field.current !== null) {
        goTo(field.current, Number(place[1]), Number(place[2]));
      }
      throw error;
    }
  };
  const save = (): Promise<void> => act("", async () => {
    const words = inWords(await send(true));
    if (confirm(`${words} Apply to ${sweep.name}?`)) {
      await send(false);
      onClose();
    }
    return words;
  });
  return (
    <form class="card edit" aria-label="sweep file" onSubmit={(event) => {
      event.preventDefault();
      void save();
    }}>
      <div class="toolbar">
        <label>Revision <select onChange={(event) => {
          setText(revisions[Number(event.currentTarget.value)]?.text ?? "");
        }}>{revisions.map((revision, i) => (
          <option key={i} value={i} selected={i === revisions.length - 1}>
            {revision.revision}, {time(revision.time)}
            {revision.changed === undefined ? "" : `: ${revision.changed}`}</option>
        ))}</select></label>
        {resumes ? <label><input type="checkbox" checked={resume} onChange={() => {
          setResume(!resume);
        }} /> resume the sweep</label> : null}
      </div>
      <textarea ref={field} class="wide code" rows={18} spellcheck={false} value={text}
        aria-label={`file of ${sweep.name}`} onInput={(event) => {
          setText(event.currentTarget.value);
        }} />
      <div class="toolbar">
        <button type="button" onClick={() => void act("", async () => inWords(await send(true)))}>
          Check</button>
        <button class="primary">Save</button>
        <button type="button" onClick={onClose}>Close</button>
      </div>
      {command === undefined ? null : <p class="quiet">This page cannot start trials. After saving,
        run <code>{command}</code></p>}
      {said}
    </form>
  );
}
