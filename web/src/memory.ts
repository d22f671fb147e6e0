// SPDX-License-Identifier: Apache-2.0
// Remembers the user's settings for each sweep, run or experiment in this browser. Views read only
// the URL; the memory fills it in when a link has none of these settings.
import { useLayoutEffect } from "preact/hooks";
import { address, choiceListeners, replaceFields } from "./address";

/** Without zoom and filters, which would hide data on the next visit. */
const FIELDS = ["pin", "smooth", "lines", "baseline", "log", "outliers", "trim", "axis", "grouped",
  "columns", "logscale"];
const SUBJECTS_MAX = 200;

type Table = "views" | "colors";
type Entry = [string, string];

/** A proxy can serve several homes from one origin. */
const itemOf = (table: Table): string => `winnow-${table} ${location.pathname}`;

const isEntry = (entry: unknown): entry is Entry =>
  Array.isArray(entry) && typeof entry[0] === "string" && typeof entry[1] === "string";

/** Empty if the storage is blocked or corrupt. */
export function recall(table: Table): Map<string, string> {
  try {
    const entries = JSON.parse(localStorage.getItem(itemOf(table)) ?? "[]") as unknown[];
    return new Map(entries.filter(isEntry));
  } catch {
    return new Map();
  }
}

/** Keeps the `limit` most recently written entries. */
export function remember(table: Table, entries: Entry[], limit: number): void {
  const all = recall(table);
  entries.forEach(([key]) => all.delete(key));
  try {
    localStorage.setItem(itemOf(table), JSON.stringify([...all, ...entries].slice(-limit)));
  } catch {
    // The storage is blocked or full, and the view works without it.
  }
}

const settingsIn = (fields: Iterable<Entry>): Record<string, string> =>
  Object.fromEntries([...fields].filter(([name]) => FIELDS.includes(name)));

const recallSettings = (subject: string): Record<string, string> =>
  settingsIn(new URLSearchParams(recall("views").get(subject)));

/** Saves only the changed fields, so that a colleague's link does not replace the others. */
function rememberSettings(subject: string, chosen: Record<string, string>): void {
  const changed = settingsIn(Object.entries(chosen));
  if (Object.keys(changed).length > 0) {
    const settings = new URLSearchParams({ ...recallSettings(subject), ...changed });
    remember("views", [[subject, settings.toString()]], SUBJECTS_MAX);
  }
}

/** `subject` is an id, since a name can be reused; undefined until it is known. */
export function useMemory(subject: string | undefined): void {
  useLayoutEffect(() => {
    if (subject === undefined) {
      return undefined;
    }
    const view = address.value.path.join("/");
    const restore = (): void => {
      const { path, fields } = address.value;
      const settings = recallSettings(subject);
      if (path.join("/") === view && !FIELDS.some((name) => fields.has(name)) &&
          Object.values(settings).some((value) => value !== "")) {
        replaceFields(settings);
      }
    };
    const save = rememberSettings.bind(null, subject);
    restore();
    addEventListener("hashchange", restore);
    choiceListeners.add(save);
    return () => {
      removeEventListener("hashchange", restore);
      choiceListeners.delete(save);
    };
  }, [subject]);
}
