// SPDX-License-Identifier: Apache-2.0
// The fields of API responses (docs/reference/json.md) that the page uses.

export type TrialState = "queued" | "running" | "finished" | "pruned" | "failed" | "cancelled";
export type SweepState = "created" | "running" | "paused" | "finished" | "stopped" | "failed";

export interface Sweep {
  id: string;
  name: string;
  state: SweepState;
  interrupted?: boolean;
  deleted?: boolean;
  /** Why nothing of it is running. */
  waiting?: string;
  /** With `gpus: auto`: how many trials share a GPU, and what limits that. */
  gpu_sharing?: string;
  cause?: string;
  /** What continues it, if it is neither running nor finished. */
  next?: string | undefined;
  goal: "min" | "max";
  metric: string;
  best?: number;
  /** Only of a sweep with several. */
  objectives?: { metric: string; goal: "min" | "max" }[];
  front?: number;
  constraints?: string[];
  fidelity?: { parameter: string; full: number };
  forecast?: { trials: number; chance: number; reach: number; percent: number };
  start_time?: number;
  end_time?: number;
  trials: Record<TrialState, number>;
  /** Only of a matrix: the number of its cells, and the id of the first. */
  cells?: number;
  first_cell?: string;
  /** How many of the finished and pruned trials are. */
  excluded?: number;
  failure?: { trial: number; reason: string; advice?: string };
}

export type ChoiceSource = "file" | "given" | "remembered" | "guessed" | "unknown";

/** The `summary` of a sweep, a run with children or an experiment. */
export interface Summary extends Omit<Sweep, "metric" | "goal">, FoldMean {
  /** Names the configuration with the best mean, if the best trial is one seed or fold. */
  best_mean?: string;
  kind?: "sweep" | "matrix" | "run" | "experiment";
  experiment_id?: string;
  /** Absent if no run has a metric. */
  metric?: string;
  goal?: "min" | "max";
  metric_source?: ChoiceSource;
  goal_source?: ChoiceSource;
  /** Candidates for `metric`, the most useful first. */
  metrics?: string[];
  notes?: string[];
  /** Changes with the runs, their states and their values, unless a sweep file ranks them. */
  version?: string;
  /** The finished and pruned trials at which a sweep ends, and the estimated time until then. */
  total?: number;
  left_ms?: number;
}

export interface Trial {
  number: number;
  /** Its number in an Optuna study, if that differs. */
  study_number?: number;
  /** The name of the trial that it started from. */
  continues?: string;
  /** Only of logged runs. */
  name?: string;
  /** What a user has renamed a trial to. */
  title?: string;
  starred?: boolean;
  state: TrialState;
  interrupted?: boolean;
  /** Of a repeated trial: its finished runs, and their standard deviation. */
  runs?: number;
  spread?: number | string;
  excluded?: boolean;
  exclusion_reason?: string;
  params: Record<string, unknown>;
  /** How the booleans and nulls among the parameters were logged. */
  param_texts?: Record<string, string>;
  value?: number;
  /** Of a running trial: what it has reported last. */
  latest?: { value: number; step: number; metrics?: Record<string, number> };
  /** Results besides it. */
  values?: Record<string, number>;
  /** Of several objectives: no other trial beats it. */
  front?: boolean;
  /** Constraints that it misses, or the full fidelity. */
  missed?: string[];
  /** The value of the fidelity, if it is below the full one. */
  level?: number;
  step?: number;
  attempts: number;
  run_id: string;
  agent?: string;
  cause?: string;
  phase?: string;
  start_time?: number;
  end_time?: number;
  duration_ms?: number;
  cpu_ms?: number;
  memory_bytes?: number;
  last_line?: string;
  children?: number;
}

export interface Attempt {
  number: number;
  agent?: string;
  end?: string;
  cause?: string;
  start_time?: number;
  end_time?: number;
  exit_status?: number;
  signal?: string;
}

/** A step of a workflow's run. */
export interface Step {
  name: string;
  needs: string[];
  state: string;
  reused: boolean;
  run?: string;
  /** The present state of that run. */
  run_state?: string;
  reason?: string;
  model?: string;
}

/** Only of a run whose children repeat one configuration, as folds do. */
export interface FoldMean {
  mean?: number | string;
  spread?: number | string;
  folds?: number;
  mean_of?: string;
  failed_folds?: number;
}

/** What `show` gives of a trial or of a run that a client made. */
/** A trial in a population that trained the model from `first_step` on. */
export interface Member {
  trial: number;
  run_id: string;
  first_step?: number;
  params: Record<string, unknown>;
}

export interface RunDetails extends FoldMean {
  /** Of a copy in a population: its ancestors, then itself. */
  schedule?: Member[];
  run_id: string;
  name?: string;
  kind?: string;
  lifecycle_stage?: string;
  /** The metric by which a trial is ranked. */
  objective?: string;
  number?: number;
  /** Only of a repeat of a trial. */
  repeat?: number;
  sweep_id?: string;
  parent_id?: string;
  state?: TrialState;
  status?: string;
  interrupted?: boolean;
  excluded?: boolean;
  exclusion_reason?: string;
  cause?: string;
  value?: number;
  start_time?: number;
  end_time?: number;
  duration_ms?: number;
  params: Record<string, unknown>;
  metrics?: Record<string, number>;
  /** How its metrics are read, unless they are last values. */
  read?: string;
  /** It has the mean of several runs, with these standard deviations. */
  repeated?: boolean;
  spreads?: Record<string, number>;
  /** Of its runs, instead of their mean. */
  median?: boolean;
  /** The metrics that only repeat a parameter. */
  repeated_params?: string[];
  tags?: Record<string, string>;
  command?: string;
  no_command?: string;
  /** The save that belongs to its result, or else the one that is left. */
  model?: TrialModel;
  fetch_config?: string;
  attempts_list?: Attempt[];
  steps?: Step[];
}

export interface TrialModel {
  path: string;
  is_directory: boolean;
  /** Of the report that it belongs to, if the times show that. */
  step?: number;
  value?: number;
  is_result?: boolean;
}

export interface Agent {
  id: string;
  host: string;
  connected: boolean;
  leaving: boolean;
  draining?: boolean;
  slots: number;
  running: number;
  cpus: number;
  used_cpus: number;
  memory: number;
  used_memory: number;
  gpus: number;
  used_gpus: number;
}
