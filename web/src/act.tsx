// SPDX-License-Identifier: Apache-2.0
// Runs a user action after asking for confirmation, and shows its result or error.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { me } from "./session";

type Act = (question: string, change: () => Promise<string | undefined>) => Promise<void>;

/** `act` asks the question ("" asks none) and makes the change, which may give words to show.
 * `said` shows them, or why it went wrong. */
export function useAct(): { act: Act; said: JSX.Element | null } {
  const [words, say] = useState<{ text: string; bad: boolean }>();
  const act: Act = async (question, change) => {
    if (question !== "" && !confirm(question)) {
      return;
    }
    try {
      const text = await change();
      say(text === undefined ? undefined : { text, bad: false });
    } catch (error) {
      say({ text: error instanceof TypeError ? "The server is not reachable. Try again later."
        : (error as Error).message, bad: true });
    }
  };
  const said = words === undefined ? null
    : <p class={words.bad ? "failure" : "quiet"} role={words.bad ? "alert" : "status"}>
        {words.text}</p>;
  return { act, said };
}

/** Copies text, also where pages may not: a site without https. */
export async function copy(text: string): Promise<string> {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    const field = document.createElement("textarea");
    field.value = text;
    document.body.append(field);
    field.select();
    // eslint-disable-next-line @typescript-eslint/no-deprecated -- the only way left
    const copied = document.execCommand("copy");
    field.remove();
    if (!copied) {
      return text;
    }
  }
  return "Copied: " + text;
}

/** A word as a shell reads it. */
export function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : "'" + word.replaceAll("'", "'\\''") + "'";
}

/** The page starts no trials. While no command does, this is the line that runs these commands,
 * such as "resume last"; otherwise undefined. */
export function commandFor(...commands: string[]): string | undefined {
  const home = me.value?.idle_home;
  return home && commands.map((words) => `winnow ${words} --home ${quoted(home)}`).join(" && ");
}

export async function offer(command: string): Promise<string> {
  return "This page cannot start trials, so run this command in a terminal. " + await copy(command);
}
