// SPDX-License-Identifier: Apache-2.0
// Links to experiments and their order, which several views share.
import { linkTo } from "../address";
import type { Crumb } from "../ui";
import type { Experiment } from "./types";

export const ALL_EXPERIMENTS: Crumb = { label: "Experiments", href: linkTo(["experiments"]) };

export function analysisLink({ id }: Experiment): string {
  return linkTo(["sweeps", "experiment:" + id]);
}

/** Those with the latest runs come first, and those without runs last. */
export function byLastUse(experiments: Experiment[]): Experiment[] {
  const used = ({ runs, last_time: last = 0 }: Experiment): number => (runs === 0 ? 0 : last);
  return experiments.toSorted((a, b) => used(b) - used(a));
}
