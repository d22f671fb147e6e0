// SPDX-License-Identifier: Apache-2.0
// Decides which parameters, metrics and tags the table shows: those in the URL, else the default.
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

export function chosenColumns(defaults: string[] | undefined): ChosenColumns {
  return {
    keys: parse(field("columns")) ?? defaults,
    set: (keys) => {
      choose({ columns: keys === undefined ? "" : JSON.stringify(keys) });
    },
  };
}
