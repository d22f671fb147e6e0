// SPDX-License-Identifier: Apache-2.0
// The objective's estimated mean over one or two parameters, and drags along their axes.
import type { Point } from "../../plots/figure";
import type { Column } from "../columns";
import { keyOf, rangeField } from "../selection";
import { useQuery } from "../subject";
import { JITTER } from "./trials";
import type { PlotData } from "./trials";

export interface Effects {
  axes: { parameter: string; values: unknown[] }[];
  /** For each cell; those of the last axis are adjacent. Empty if there is no estimate. */
  mean: number[];
  /** Of the trials in each cell. */
  count: number[];
  /** Why there is no estimate, or why it should not be trusted. */
  reason?: string;
}

interface Estimate {
  effects: Effects | undefined;
  busy: boolean;
  /** Why there are no effects. */
  reason: string | undefined;
}

export function useEffects(data: PlotData, first: Column, second?: Column): Estimate {
  const fields = { parameter: first.name, ...(second === undefined ? {} : { with: second.name }) };
  const { data: effects, error } = useQuery<Effects>(data.subject, "effects", fields, data.step);
  const usable = effects !== undefined && effects.reason === undefined && effects.mean.length > 0;
  return { effects: usable ? effects : undefined, busy: (effects ?? error) === undefined,
    reason: effects?.reason ?? error?.message };
}

/** The position of each cell on the parameter's axis. */
export function cellPositions({ axis }: Column, values: unknown[] = []): number[] {
  const index = new Map(axis.items?.map((item, i) => [JSON.stringify(item), i]));
  return values.map((value) =>
    (axis.kind === "choice" ? index.get(JSON.stringify(value)) ?? NaN : Number(value)));
}

/** A drag that touches the dots of a choice selects that choice. */
export function paramField(param: Column, ends: Point | undefined): Record<string, string> {
  const reach = param.axis.kind === "choice" ? JITTER : 0;
  return rangeField(keyOf(param), param.axis, ends && [ends[0] - reach, ends[1] + reach]);
}
