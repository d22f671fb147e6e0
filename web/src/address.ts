// SPDX-License-Identifier: Apache-2.0
// The URL fragment holds the view and all its settings, so every view can be shared as a link:
// #/sweeps/digits?filter=…&sort=-value.
import { signal } from "@preact/signals";

export interface Address {
  /** Parts of the path: ["sweeps", "digits"]. */
  path: string[];
  fields: URLSearchParams;
}

function read(): Address {
  const [path = "", query = ""] = location.hash.replace(/^#\/?/, "").split(/\?(.*)/s);
  return {
    path: path.split("/").filter((part) => part !== "").map(decodeURIComponent),
    fields: new URLSearchParams(query),
  };
}

export const address = signal<Address>(read());
addEventListener("hashchange", () => (address.value = read()));

/** The link to a view. */
export function linkTo(path: (string | number)[], fields: Record<string, string> = {}): string {
  const query = new URLSearchParams(fields).toString();
  return "#/" + path.map((part) => encodeURIComponent(String(part))).join("/") +
    (query === "" ? "" : "?" + query);
}

/** Changes fields of the present view; "" removes one. Does not add to the history. */
export function choose(fields: Record<string, string>): void {
  const next = new URLSearchParams(address.value.fields);
  for (const [name, value] of Object.entries(fields)) {
    if (value === "") {
      next.delete(name);
    } else {
      next.set(name, value);
    }
  }
  history.replaceState(null, "", linkTo(address.value.path, Object.fromEntries(next)));
  address.value = read();
}
