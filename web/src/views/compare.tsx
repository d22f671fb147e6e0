// SPDX-License-Identifier: Apache-2.0
// Compares trials side by side and overlays their curves.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { linkTo } from "../address";
import { useAnswers } from "../answer";
import { Failure } from "../failure";
import { cell } from "../format";
import { Heading } from "../heading";
import { Curves } from "../run/curves";
import { Scroll } from "../scroll";
import type { RunDetails } from "../types";
import { seriesColor } from "../ui";

/** Numbers with as many digits as it takes to tell them apart. */
export function apart(values: unknown[]): string[] {
  const numbers = values.filter((value) => typeof value === "number");
  const different = new Set(numbers).size;
  for (let length = 4; length < 17; length++) {
    const texts = numbers.map((number) => number.toPrecision(length));
    if (new Set(texts).size === different) {
      return values.map((value) => (typeof value === "number"
        ? String(Number(value.toPrecision(length))) : cell(value)));
    }
  }
  return values.map((value) => (typeof value === "number" ? String(value) : cell(value)));
}

interface Row {
  name: string;
  values: unknown[];
}

function rowsOf(runs: RunDetails[], of: "params" | "metrics"): Row[] {
  const names = new Set(runs.flatMap((run) => Object.keys(run[of] ?? {})));
  return [...names].map((name) => ({ name, values: runs.map((run) => run[of]?.[name]) }));
}

function Rows({ rows, all }: { rows: Row[]; all: boolean }): JSX.Element {
  return (
    <>{rows.filter(({ values }) => all || new Set(values.map((value) => JSON.stringify(value)))
      .size > 1).map(({ name, values }) => (
      <tr key={name}><th scope="row">{name}</th>
        {apart(values).map((text, i) => <td key={i} class="number">{text}</td>)}</tr>
    ))}</>
  );
}

/** `path`: a sweep, and the numbers of trials with commas between. */
export function CompareView({ path }: { path: string[] }): JSX.Element {
  const sweep = path[0] ?? "last";
  const [all, setAll] = useState(false);
  const numbers = (path[1] ?? "").split(",").filter((number) => number !== "");
  const { data: runs = [], error } = useAnswers<RunDetails>(
    numbers.map((number) => `sweeps/${sweep}/trials/${number}`));
  if (error !== undefined) {
    return <Failure error={error} />;
  }
  const metrics = [...new Set(runs.flatMap((run) => Object.keys(run.metrics ?? {})))]
    .filter((name) => !name.startsWith("system/"));
  const without = (number: number | undefined): string => linkTo(["compare", sweep,
    runs.map((run) => run.number).filter((other) => other !== number).join(",")]);
  return (
    <>
      <div class="tools">
        <Heading text="Compare" /><a href={linkTo(["sweeps", sweep])}>add trials</a>
        <label><input type="checkbox" checked={!all} onChange={() => {
          setAll(!all);
        }} /> only differences</label>
      </div>
      <Scroll label="comparison"><table class="rows">
        <thead><tr><th />{runs.map((run, i) => (
          <th key={run.run_id} class="number">
            <span style={{ color: seriesColor(i) }}>● </span>
            <a href={linkTo(["sweeps", sweep, run.number ?? 0])}>{run.name}</a>{" "}
            <a href={without(run.number)} aria-label={`leave out ${run.name ?? ""}`}>✕</a>
          </th>
        ))}</tr></thead>
        <tbody><Rows rows={rowsOf(runs, "params")} all={all} />
          <Rows rows={rowsOf(runs, "metrics")} all={all} /></tbody>
      </table></Scroll>
      {runs.length === 0 ? null : <Curves metrics={metrics} live={false}
        runs={runs.map((run) => ({ run_id: run.run_id, label: run.name ?? run.run_id }))} />}
    </>
  );
}
