// SPDX-License-Identifier: Apache-2.0
// Decides which parameters, metrics and tags the table shows: those in the URL, else those last
// chosen for this table in this browser, else the default.
import { useEffect } from "preact/hooks";
import { choose, field } from "../address";
import { isKey } from "./keys";
import type { Keys } from "./types";

export const COLUMNS_MAX = 100;
const DEFAULT_METRICS = 5;
const DEFAULT_PARAMS = 12;

export interface ChosenColumns {
  /** undefined until the default is known. */
  keys: string[] | undefined;
  /** undefined returns to the default. */
  set: (keys: string[] | undefined) => void;
}

function parse(text: string): string[] | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return Array.isArray(value) ? [...new Set(value.filter(isKey))].slice(0, COLUMNS_MAX)
      : undefined;
  } catch {
    return undefined;
  }
}

export function defaultsOf({ metrics, params }: Keys): string[] {
  const varying = params.filter(({ varies }) => varies);
  return [
    ...metrics.filter(({ name }) => !name.startsWith("system/")).slice(0, DEFAULT_METRICS)
      .map(({ name }) => "metrics." + name),
    ...(varying.length > 0 ? varying : params).slice(0, DEFAULT_PARAMS)
      .map(({ name }) => "params." + name),
  ];
}

function recall(name: string): string {
  try {
    return localStorage.getItem(name) ?? "";
  } catch { // The browser blocks storage.
    return "";
  }
}

function remember(name: string, text: string): void {
  try {
    localStorage.setItem(name, text);
  } catch {
    // The URL still has the choice.
  }
}

/** `table`: the ids of its experiments, or that of its sweep. */
export function useChosenColumns(table: string, defaults: string[] | undefined): ChosenColumns {
  const name = `winnow-columns ${location.pathname} ${table}`;
  const given = field("columns");
  const text = given === "" ? recall(name) : given;
  useEffect(() => {
    if (text !== given) { // Whoever gets the link then sees the same columns.
      choose({ columns: text });
    }
  }, [text, given]);
  return {
    keys: parse(text) ?? defaults,
    set: (keys) => {
      const columns = keys === undefined ? "" : JSON.stringify(keys);
      remember(name, columns);
      choose({ columns });
    },
  };
}
