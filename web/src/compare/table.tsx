// SPDX-License-Identifier: Apache-2.0
// The parameters, metrics and tags of runs side by side.
import type { ComponentChildren, JSX } from "preact";
import { linkTo } from "../address";
import { own } from "../experiments/keys";
import type { Kind } from "../experiments/keys";
import { contains } from "../experiments/search";
import { apart, exact, span, time } from "../format";
import { Scroll } from "../scroll";
import { seriesColor, StateBadge, stateOf, Swatch, useListing, Value } from "../ui";
import type { ComparedRun } from "./runs";

const ROWS = 100;
/** The head of the table shows these already. */
const SHOWN_TAGS = new Set(["mlflow.runName", "mlflow.parentRunId", "winnow.state"]);

interface Row {
  name: string;
  values: unknown[];
  texts: string[];
}

function rowsOf(runs: ComparedRun[], kind: Kind): Row[] {
  const names = new Set(runs.flatMap((run) => Object.keys(run[kind] ?? {})
    .filter((name) => kind !== "metrics" || run.repeated_params?.includes(name) !== true)));
  return [...names].filter((name) => kind !== "tags" || !SHOWN_TAGS.has(name)).map((name) => {
    const values = runs.map((run) => own<unknown>(run[kind], name));
    return { name, values, texts: kind === "tags" ? values.map(exact) : apart(values) };
  });
}

/** An empty string differs from a missing value. */
function differsAt({ values, texts }: Row, i: number): boolean {
  return texts[i] !== texts[0] || (values[i] === undefined) !== (values[0] === undefined);
}

const differs = (row: Row): boolean => row.values.some((_, i) => differsAt(row, i));

interface Props {
  runs: ComparedRun[];
  search: string;
  /** Also the rows that are equal. */
  all: boolean;
  /** The link to a run, and to the comparison without it. */
  linkOf: (run: ComparedRun) => string;
  without: (run: ComparedRun) => string;
}

function Section({ runs, search, all, kind, title }: Pick<Props, "runs" | "search" | "all"> &
{ kind: Kind; title: string }): JSX.Element | null {
  const rows = rowsOf(runs, kind).filter(({ name }) => contains(name, search));
  const different = rows.filter(differs);
  const { shown, footer } = useListing(all ? rows : different, ({ name }) => name,
    title.toLowerCase(), ROWS);
  return rows.length === 0 ? null : (
    <tbody>
      <tr class="section"><th scope="rowgroup" colSpan={runs.length + 1}>{title}{" "}
        {runs.length < 2 ? null
          : <span class="quiet">{different.length} of {rows.length} differ</span>}</th></tr>
      {shown.map((row) => (
        <tr key={row.name}><th scope="row" class="words">{row.name}</th>
          {row.values.map((value, i) => {
            const content = value === undefined ? <span title="not logged">–</span>
              : <Value value={value} text={row.texts[i]} />;
            return (
              <td key={i} class="words">{differsAt(row, i) ? <mark>{content}</mark> : content}</td>
            );
          })}
        </tr>
      ))}
      {footer === null ? null : <tr><td colSpan={runs.length + 1}>{footer}</td></tr>}
    </tbody>
  );
}

function Overview({ runs }: Pick<Props, "runs">): JSX.Element {
  const row = (label: string, content: (run: ComparedRun) => ComponentChildren): JSX.Element => (
    <tr><th scope="row">{label}</th>
      {runs.map((run) => <td key={run.reference} class="words">{content(run)}</td>)}</tr>
  );
  return (
    <tbody>
      {runs.every(({ parent }) => parent === undefined) ? null : row("Parent", ({ parent }) =>
        parent && <a href={linkTo(["sweeps", parent.id])}>{parent.name}</a>)}
      {row("State", (run) => <StateBadge
        state={run.lifecycle_stage === "deleted" ? "deleted" : stateOf(run)} />)}
      {row("Started", (run) => time(run.start_time))}
      {row("Duration", ({ start_time: start, end_time: end }) =>
        (start === undefined || end === undefined ? "" : span(end - start)))}
    </tbody>
  );
}

export function ComparisonTable({ runs, search, all, linkOf, without }: Props): JSX.Element {
  return (
    <Scroll label="comparison"><table class="rows comparison"
      style={{ "--columns": runs.length + 1 }}>
      <thead><tr><td />{runs.map((run, i) => (
        <th key={run.reference} scope="col" class="words">
          <Swatch color={seriesColor(i)} /><a href={linkOf(run)}>{run.label}</a>{" "}
          <a class="remove" href={without(run)} title="Remove from the comparison"
            aria-label={`Remove ${run.label}`}>✕</a>
        </th>
      ))}</tr></thead>
      <Overview runs={runs} />
      <Section kind="metrics" title="Metrics" {...{ runs, search, all }} />
      <Section kind="params" title="Parameters" {...{ runs, search, all }} />
      <Section kind="tags" title="Tags" {...{ runs, search, all }} />
    </table></Scroll>
  );
}
