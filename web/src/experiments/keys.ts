// SPDX-License-Identifier: Apache-2.0
// A key names a parameter, metric or tag: `params.NAME`, with the name unquoted. The search
// language needs the name in backquotes.

export type Kind = "params" | "metrics" | "tags";

export const NOUNS: Record<Kind, string> = { metrics: "metric", params: "parameter", tags: "tag" };

export function isKey(text: unknown): text is string {
  return typeof text === "string" && /^(params|metrics|tags)\../s.test(text);
}

export function splitKey(key: string): [Kind, string] {
  const dot = key.indexOf(".");
  return [key.slice(0, dot) as Kind, key.slice(dot + 1)];
}

/** A key or an attribute in the search language. */
export function searchKey(key: string): string {
  const [kind, name] = splitKey(key);
  return !isKey(key) || /^[\w.]+$/.test(name) ? key : `${kind}.\`${name.replaceAll("`", "``")}\``;
}

export function searchString(text: string): string {
  return "'" + text.replaceAll("'", "''") + "'";
}

export interface Order {
  /** A key or an attribute. */
  key: string;
  descending: boolean;
}

/** The first criterion of a sort order in the search language. */
export function parseOrder(text: string): Order | undefined {
  const found = /^(?:attributes\.)?([^\s`,]+)(?:`((?:[^`]|``)+)`)?(\s+desc\b)?/i.exec(text);
  if (found === null) {
    return undefined;
  }
  const [, bare = "", quoted = "", descending] = found;
  return { key: bare + quoted.replaceAll("``", "`"), descending: descending !== undefined };
}

/** Looks up a name that a user chose, which may be `constructor`. */
export function own<T>(values: Record<string, T> | undefined, name: string): T | undefined {
  return values !== undefined && Object.hasOwn(values, name) ? values[name] : undefined;
}
