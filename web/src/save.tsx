// SPDX-License-Identifier: Apache-2.0
// "Save as": tables and plots as files.
import type { JSX } from "preact";
import { useState } from "preact/hooks";

export function download(name: string, content: Blob): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(content);
  link.download = name.replace(/[^\p{L}\p{N}._-]+/gu, "-");
  link.click();
  setTimeout(() => {
    URL.revokeObjectURL(link.href);
  }, 60_000);
}

/** What spreadsheets would run, whatever stands before it that some of them drop. */
const FORMULA = /^[\0-\u0020'"]*[=+\-@\t\r\n\uff1d\uff0b\uff0d\uff20]/;

function isNumber(text: string): boolean {
  return /^[+-]?((\d+\.?\d*|\.\d+)(e[+-]?\d+)?|inf(inity)?|nan)$/i.test(text);
}

/** As the command line writes it: an apostrophe marks a text that is no formula. */
function csvCell(value: unknown): string {
  const text = value === undefined || value === null ? ""
    : typeof value === "string" ? value : JSON.stringify(value);
  const marked = FORMULA.test(text) && !isNumber(text) ? "'" + text : text;
  return /[",\r\n]/.test(marked) ? '"' + marked.replaceAll('"', '""') + '"' : marked;
}

export function csv(lines: unknown[][]): Blob {
  return new Blob(lines.map((line) => line.map(csvCell).join(",") + "\n"), { type: "text/csv" });
}

interface Props {
  choices: [string, () => Promise<void>][];
}

export function Save({ choices }: Props): JSX.Element {
  const [said, say] = useState("");
  const act = async (save: () => Promise<void>): Promise<void> => {
    try {
      say("…");
      await save();
      say("");
    } catch (error) {
      say((error as Error).message);
    }
  };
  return (
    <span class="save">
      <span class="quiet">Save as</span>
      {choices.map(([name, save]) => (
        <button key={name} class="plain" onClick={() => void act(save)}>{name}</button>
      ))}
      {said === "" ? null : <span role="status">{said}</span>}
    </span>
  );
}
