// SPDX-License-Identifier: Apache-2.0
// The responses of the routes for browsing (docs/reference/http.md).
import type { FoldMean } from "../types";

/** NaN and the infinities are strings. */
export type Metric = number | string;

export interface Experiment {
  id: string;
  name: string;
  lifecycle_stage: "active" | "deleted";
  runs: number;
  last_time?: number;
}

export interface BestChild extends FoldMean {
  metric: string;
  goal: "min" | "max";
  value: Metric;
  run_id: string;
  name?: string;
  guessed: boolean;
}

export interface Run {
  run_id: string;
  name?: string;
  kind: string;
  status: string;
  state?: string;
  interrupted?: boolean;
  excluded?: boolean;
  starred?: boolean;
  experiment_id: string;
  lifecycle_stage: "active" | "deleted";
  parent_id?: string;
  parent_name?: string;
  start_time?: number;
  end_time?: number;
  params: Record<string, unknown>;
  metrics: Record<string, Metric>;
  tags: Record<string, string>;
  children: number;
  /** It is a trial whose children are its further runs. */
  repeated?: boolean;
  /** 1: the row has the id of such a trial, but the results of its first run. */
  repeat?: number;
  best?: BestChild;
  /** Only in a filtered tree. */
  matches?: boolean;
  matches_below?: boolean;
}

export interface RunPage {
  total: number;
  /** In a filtered tree: the matches of all levels. */
  matches?: number;
  rows: Run[];
}

export interface Statistics {
  count: number;
  mean?: Metric | null;
  deviation?: Metric | null;
  min?: Metric | null;
  max?: Metric | null;
}

export interface Group {
  /** null: the runs that lack the key. */
  value: string | null;
  runs: number;
  /** If the group also lists parents of its runs. */
  rows?: number;
  metrics: Record<string, Statistics>;
}

export interface Keys {
  params: { name: string; varies: boolean }[];
  metrics: { name: string }[];
  tags: { name: string }[];
  truncated: boolean;
}
