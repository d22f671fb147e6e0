// SPDX-License-Identifier: Apache-2.0
// The URL fragment holds the view and all its settings, so every view can be shared as a link:
// #/sweeps/digits?filter=…&sort=-value.
import { signal } from "@preact/signals";
import { fromMlflow } from "./mlflow_links";

export interface Address {
  /** Parts of the path: ["sweeps", "digits"]. */
  path: string[];
  fields: URLSearchParams;
}

/** A percent sign that starts no escape sequence is an ordinary character. */
function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

function read(): Address {
  const [path = "", query = ""] = location.hash.replace(/^#\/?/, "").split(/\?(.*)/s);
  return fromMlflow({
    path: path.split("/").filter((part) => part !== "").map(decode),
    fields: new URLSearchParams(query),
  });
}

export const address = signal<Address>(read());
addEventListener("hashchange", () => (address.value = read()));

/** The link to a view. Commas and colons are legal in a fragment, and easier to read unescaped. */
export function linkTo(path: (string | number)[], fields: Record<string, string> = {}): string {
  const query = new URLSearchParams(fields).toString();
  const link = "#/" + path.map((part) => encodeURIComponent(String(part))).join("/") +
    (query === "" ? "" : "?" + query);
  return link.replaceAll("%2C", ",").replaceAll("%3A", ":");
}

/** The link to the present view with other fields; "" removes one. */
export function linkWith(fields: Record<string, string>): string {
  const next = new URLSearchParams(address.value.fields);
  for (const [name, value] of Object.entries(fields)) {
    if (value === "") {
      next.delete(name);
    } else {
      next.set(name, value);
    }
  }
  return linkTo(address.value.path, Object.fromEntries(next));
}

/** Changes fields of the present view; "" removes one. Does not add to the history. */
export function replaceFields(fields: Record<string, string>): void {
  history.replaceState(history.state, "", linkWith(fields));
  address.value = read();
}

export const choiceListeners = new Set<(fields: Record<string, string>) => void>();

/** As `replaceFields`, for a change that the user makes. */
export function choose(fields: Record<string, string>): void {
  replaceFields(fields);
  for (const listener of choiceListeners) {
    listener(fields);
  }
}

/** A field of the present view; "" if it is absent. */
export function field(name: string): string {
  return address.value.fields.get(name) ?? "";
}

/** The distinct items of a comma-separated list. */
export function itemsOf(list: string): string[] {
  return [...new Set(list.split(",").filter((item) => item !== ""))];
}

/** Adds an item to the list in a field, or removes it. */
export function toggle(name: string, item: string): void {
  const items = itemsOf(field(name));
  const next = items.includes(item) ? items.filter((other) => other !== item) : [...items, item];
  choose({ [name]: next.join() });
}
