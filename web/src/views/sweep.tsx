// SPDX-License-Identifier: Apache-2.0
// One sweep: progress, best trial, parameter importance, failures and trials.
import type { JSX } from "preact";
import { useCallback, useEffect, useMemo, useState } from "preact/hooks";
import { address, choose, linkTo } from "../address";
import { useAnswer, useSteps } from "../answer";
import { Failure } from "../failure";
import { Header } from "../sweep/header";
import { Best } from "../sweep/best";
import { columnsOf, differs } from "../sweep/columns";
import type { Column, Columns, ColumnsAnswer } from "../sweep/columns";
import { Failures } from "../sweep/failures";
import { Filter } from "../sweep/filter";
import { Findings } from "../sweep/findings";
import { Front } from "../sweep/front";
import { History } from "../sweep/history";
import { Matters } from "../sweep/matters";
import { Parallel } from "../sweep/parallel";
import { fieldOf, filterOf, rangesOf } from "../sweep/selection";
import type { Ranges } from "../sweep/selection";
import { BEST_FIRST } from "../table/order";
import { Trials } from "../table/trials";
import type { Sweep } from "../types";

/** Axes beside each other that can still be read. */
const AXES_MAX = 12;
/** More points make plots slower, not clearer; the extremes are among them. */
const PLOT_ROWS = 4000;
const LOOK_MS = 500;

/** The same object until a range changes, so that sorting draws no plot again. */
function useRanges(): Ranges {
  const { fields } = address.value;
  const key = JSON.stringify([...fields].filter(([name]) => name.startsWith("range.")));
  return useMemo(() => rangesOf(fields), [key]);
}

/** Where a trial's first value alone does not judge it, all that does. */
function bestFirst(sweep: Sweep): string {
  return sweep.objectives !== undefined || sweep.constraints !== undefined ? BEST_FIRST
    : sweep.goal === "min" ? "value" : "value desc";
}

interface PartProps {
  sweep: Sweep;
  step: number;
  columns: Columns | undefined;
  params: Column[];
}

function Plots({ sweep, step, columns, params }: PartProps): JSX.Element {
  const ranges = useRanges();
  const axes = useMemo(() => params.slice(0, AXES_MAX), [params]);
  return columns === undefined ? <div class="plots waiting" /> : (
    <div class="plots">
      <Parallel columns={columns} params={axes} metric={sweep.metric} goal={sweep.goal}
        ranges={ranges} />
      <History columns={columns} metric={sweep.metric} goal={sweep.goal} ranges={ranges} />
      {sweep.objectives === undefined ? null : <Front sweep={sweep} step={step} />}
    </div>
  );
}

function Table({ sweep, columns, params, onStand }: Omit<PartProps, "step"> &
{ onStand: () => void }):
JSX.Element {
  const [chosen, setChosen] = useState(new Set<number>());
  const { fields } = address.value;
  const ranges = useRanges();
  const text = fields.get("filter") ?? "";
  const { trials } = sweep;
  const version = trials.finished + trials.pruned + trials.failed + trials.running;
  const step = useSteps(version, 0.02, sweep.state !== "running");
  const onChoose = (number: number): void => {
    const next = new Set(chosen);
    if (!next.delete(number)) {
      next.add(number);
    }
    setChosen(next);
  };
  return (
    <>
      <section class="tools">
        <Filter sweep={sweep} text={text} params={columns?.params ?? []} />
        {[...ranges.keys()].map((name) => (
          <button key={name} class="chip" onClick={() => {
            choose(fieldOf(name, undefined));
          }}>{name} {fields.get("range." + name)} ✕</button>
        ))}
        {chosen.size < 2 ? null
          : <a class="button" href={linkTo(["compare", sweep.id, [...chosen].join(",")])}>
              Compare {chosen.size}</a>}
      </section>
      <Trials sweep={sweep} params={params.map((param) => param.name)} version={version}
        step={step} filter={filterOf(text, ranges, columns)}
        sort={fields.get("sort") ?? bestFirst(sweep)}
        chosen={chosen} onChoose={onChoose} onStand={onStand} />
    </>
  );
}

export function SweepView({ path }: { path: string[] }): JSX.Element {
  const id = path[0] ?? "last";
  const [live, setLive] = useState(true);
  // What takes long to find out is asked once the table is there.
  const [stands, setStands] = useState(false);
  const onStand = useCallback(() => {
    setStands(true);
  }, []);
  const { data: sweep, error } = useAnswer<Sweep>(`sweeps/${id}/summary`, {},
    live ? LOOK_MS : 10 * LOOK_MS);
  useEffect(() => {
    setLive(sweep === undefined || sweep.state === "running");
  }, [sweep?.state]);
  const ended = sweep === undefined ? undefined : sweep.trials.finished + sweep.trials.pruned;
  const step = useSteps(ended, 0.02, sweep?.state !== "running");
  const { data: answer } = useAnswer<ColumnsAnswer>(`sweeps/${id}/columns`, { limit: PLOT_ROWS },
    0, step);
  const columns = useMemo(() => (answer === undefined ? undefined : columnsOf(answer)), [answer]);
  const params = useMemo(() => (columns?.params ?? []).filter(differs), [columns]);
  if (sweep === undefined) {
    return error === undefined ? <p class="quiet">…</p> : <Failure error={error} />;
  }
  return (
    <>
      <Header sweep={sweep} />
      <Best sweep={sweep} />
      {stands ? <Findings sweep={sweep} /> : null}
      {stands ? <Matters sweep={sweep} /> : <div class="matters">&nbsp;</div>}
      <Plots {...{ sweep, step, columns, params }} />
      {stands ? <Failures sweep={sweep} /> : null}
      <Table {...{ sweep, columns, params, onStand }} />
    </>
  );
}
