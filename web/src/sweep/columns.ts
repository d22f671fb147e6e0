// SPDX-License-Identifier: Apache-2.0
// A sweep's trials as column arrays, for the plots and the selection.
import type { TrialState } from "../types";

/** More points make plots slower, not clearer; the extremes are among them. */
export const PLOT_ROWS = 4000;

export interface Axis {
  kind: "float" | "int" | "choice";
  low?: number;
  high?: number;
  log?: boolean;
  items?: unknown[];
}

/** The answer of `columns`. */
export interface ColumnsAnswer {
  rows: number;
  trials: number;
  /** Of `trials`; they have no rows. */
  excluded?: number;
  number: number[];
  /** Only of logged runs. */
  name?: (string | null)[];
  /** From 1; null if the trial cannot be the best. */
  rank: (number | null)[];
  state: TrialState[];
  value: (number | null)[];
  /** Only where constraints or several objectives judge. */
  missed?: boolean[];
  /** Only of a fidelity, as "epochs < 50". */
  missed_label?: string;
  /** Only of several objectives. */
  front?: boolean[];
  params: string[];
  about: Axis[];
  x: unknown[][];
}

export interface Column {
  name: string;
  axis: Axis;
  /** The number itself, or the index of the choice; NaN where the parameter was not active. */
  values: Float64Array;
}

export interface Columns
  extends Pick<ColumnsAnswer, "rows" | "number" | "state"> {
  /** Without excluded ones. More than `rows` if these are a sample. */
  trials: number;
  name: (string | null)[];
  /** The row of each trial number. */
  rowOf: Map<number, number>;
  value: Float64Array;
  /** From 1; NaN if the row cannot be the best. */
  rank: Float64Array;
  /** Whether a row can be the best. */
  ranked: (row: number) => boolean;
  /** Whether a row misses a constraint. */
  missed: (row: number) => boolean;
  missedLabel: string;
  /** Whether no other row beats it; undefined: there is one objective. */
  front: ((row: number) => boolean) | undefined;
  params: Column[];
}

function numbers(column: unknown[], axis: Axis): Float64Array {
  if (axis.kind !== "choice") {
    return Float64Array.from(column, (cell) => (typeof cell === "number" ? cell : NaN));
  }
  const index = new Map((axis.items ?? []).map((choice, i) => [JSON.stringify(choice), i]));
  return Float64Array.from(column, (cell) => index.get(JSON.stringify(cell)) ?? NaN);
}

export function columnsOf(answer: ColumnsAnswer): Columns {
  const { missed, front, rank, value: values } = answer;
  return {
    ...answer,
    trials: answer.trials - (answer.excluded ?? 0),
    name: answer.name ?? [],
    rowOf: new Map(answer.number.map((number, row) => [number, row])),
    rank: Float64Array.from(rank, (own) => own ?? NaN),
    ranked: (row) => typeof rank[row] === "number" && typeof values[row] === "number",
    missed: (row) => missed?.[row] === true,
    missedLabel: answer.missed_label ?? "infeasible",
    front: front === undefined ? undefined : (row) => front[row] === true,
    value: Float64Array.from(values, (value) => value ?? NaN),
    params: answer.params.map((name, i) => {
      const axis = answer.about[i] ?? { kind: "float" };
      return { name, axis, values: numbers(answer.x[i] ?? [], axis) };
    }),
  };
}

/** Whether the parameter had more than one value. */
export function differs(column: Column): boolean {
  let seen = NaN;
  for (const value of column.values) {
    if (!Number.isNaN(value)) {
      if (!Number.isNaN(seen) && value !== seen) {
        return true;
      }
      seen = value;
    }
  }
  return false;
}

/** Rows of the best tenth; at least one that has a value. Of several objectives those
 * that no other beats. */
export function bestTenth(columns: Columns): Set<number> {
  const { front } = columns;
  const ended = Array.from(columns.value.keys()).filter(columns.ranked);
  if (front !== undefined) {
    return new Set(ended.filter(front));
  }
  ended.sort((a, b) => (columns.rank[a] ?? 0) - (columns.rank[b] ?? 0));
  return new Set(ended.slice(0, Math.max(1, Math.ceil(ended.length / 10))));
}
