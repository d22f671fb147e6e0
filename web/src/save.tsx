// SPDX-License-Identifier: Apache-2.0
// "Save as": tables and plots as files.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { isOffline } from "./connection";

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

/** Browsers offer the clipboard only to HTTPS and localhost, so elsewhere this saves a file. */
export async function copy(name: string, text: string): Promise<string> {
  try {
    await navigator.clipboard.writeText(text);
    return "Copied";
  } catch {
    download(name, new Blob([text]));
    return "Saved as a file";
  }
}

/** A format's name, and its action, which may return a message. */
export type Choice = [string, () => Promise<unknown>];

export function Save({ choices, verb = "Save" }: { choices: Choice[]; verb?: string }):
JSX.Element {
  const [said, say] = useState("");
  const act = async (save: Choice[1]): Promise<void> => {
    try {
      say(isOffline() ? "Waiting for the server…" : "…");
      const message = await save();
      say(typeof message === "string" ? message : "");
    } catch (error) {
      say((error as Error).message);
    }
  };
  return (
    <span class="save">
      <span class="quiet">{verb} as</span>
      {choices.map(([name, save]) => (
        <button key={name} class="plain" onClick={() => void act(save)}
          aria-label={verb === "Save" ? undefined : `${verb} as ${name}`}>{name}</button>
      ))}
      {said === "" ? null : <span role="status">{said}</span>}
    </span>
  );
}
