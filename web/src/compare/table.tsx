// SPDX-License-Identifier: Apache-2.0
// The parameters, metrics and tags of runs side by side.
import type { ComponentChildren, JSX } from "preact";
import { field, linkTo } from "../address";
import { lineColor } from "../charts/colors";
import { lineId } from "../charts/runs";
import { own } from "../experiments/keys";
import { contains } from "../experiments/search";
import { apart, byName, exact, rounded, span, time } from "../format";
import { readingOf, SYSTEM } from "../run/metrics";
import { Scroll } from "../scroll";
import { StateBadge, stateOf, Swatch, useListing, Value } from "../ui";
import { BaselinePin, changeOf, Difference, goalOf, sameLevel } from "./baseline";
import type { ComparedRun } from "./runs";

const ROWS = 100;
/** The head of the table shows these already. */
const SHOWN_TAGS = new Set(["mlflow.runName", "mlflow.parentRunId", "winnow.state"]);

const SETUP_PARTS = [["arguments", "Arguments"], ["config", "Config file"], ["code", "Code"],
  ["libraries", "Libraries"]] as const;

interface Row {
  name: string;
  values: unknown[];
  texts: string[];
}

/** For each run, its values by name. */
type Columns = (Record<string, unknown> | undefined)[];

function rowsOf(columns: Columns, format: (values: unknown[]) => string[]): Row[] {
  return [...new Set(columns.flatMap((column) => Object.keys(column ?? {})))].map((name) => {
    const values = columns.map((column) => own(column, name));
    return { name, values, texts: format(values) };
  });
}

/** Logged parameters have Python's spelling, and those of trials have JSON's. */
const JSON_SPELLING = new Map([["True", "true"], ["False", "false"], ["None", "null"]]);
const normalized = (text = ""): string => JSON_SPELLING.get(text) ?? text;

/** An empty string differs from a missing value. */
function differsAt({ values, texts }: Row, i: number, reference: number): boolean {
  return normalized(texts[i]) !== normalized(texts[reference]) ||
    (values[i] === undefined) !== (values[reference] === undefined);
}

const differs = (row: Row): boolean => row.values.some((_, i) => differsAt(row, i, 0));

const isBaseline = (run: ComparedRun): boolean => run.run_id === field("baseline");

/** The difference of column `i` to the baseline's column. */
function MetricDifference({ runs, row: { name, values }, i }:
{ runs: ComparedRun[]; row: Omit<Row, "texts">; i: number }): JSX.Element | null {
  const at = runs.findIndex(isBaseline);
  const goal = runs.map(({ parent }) => goalOf(parent, name)).find((one) => one !== undefined);
  const comparable = [runs[i], runs[at]].every((run) =>
    sameLevel(run?.parent, runs[i]?.params, runs[at]?.params));
  return i === at || !comparable ? null
    : <Difference change={changeOf(values[i], values[at], goal)} />;
}

export interface TableProps {
  runs: ComparedRun[];
  search: string;
  /** Also the rows that are equal. */
  all: boolean;
  /** The link to a run, and to the comparison without it. */
  linkOf: (run: ComparedRun) => string;
  without: (run: ComparedRun) => string;
}

interface SectionProps extends Pick<TableProps, "runs" | "search" | "all"> {
  title: string;
  columns: Columns;
  format?: (values: unknown[]) => string[];
  /** Its values get their differences to the baseline. */
  areMetrics?: boolean;
}

export function Section(props: SectionProps): JSX.Element | null {
  const { runs, columns, search, all, title, format = apart, areMetrics = false } = props;
  const reference = Math.max(0, runs.findIndex(isBaseline));
  const rows = rowsOf(columns, areMetrics ? (values) => format(values.map(rounded)) : format)
    .filter(({ name }) => contains(name, search));
  const different = rows.filter(differs);
  const { shown, footer } = useListing(all ? rows : different, ({ name }) => name,
    title.toLowerCase(), ROWS);
  return rows.length === 0 ? null : (
    <tbody>
      <tr class="section"><th scope="rowgroup" colSpan={columns.length + 1}>
        <span class="title">{title}{" "}
        {columns.length < 2 ? null
          : <span class="quiet">{different.length} of {rows.length} differ</span>}</span></th></tr>
      {shown.map((row) => (
        <tr key={row.name}><th scope="row" class="words">{row.name}</th>
          {row.values.map((value, i) => {
            const content = value === undefined ? <span title="not logged">–</span>
              : <Value value={value} text={row.texts[i]} />;
            return (
              <td key={i} class="words">
                {differsAt(row, i, reference) ? <mark>{content}</mark> : content}
                {areMetrics ? <MetricDifference {...{ runs, row, i }} /> : null}</td>
            );
          })}
        </tr>
      ))}
      {footer === null ? null : <tr><td colSpan={columns.length + 1}>{footer}</td></tr>}
    </tbody>
  );
}

function Overview({ runs }: Pick<TableProps, "runs">): JSX.Element {
  const row = (label: string, content: (run: ComparedRun, i: number) => ComponentChildren):
  JSX.Element => (
    <tr><th scope="row">{label}</th>
      {runs.map((run, i) => <td key={run.reference} class="words">{content(run, i)}</td>)}</tr>
  );
  return (
    <tbody>
      {runs.every(({ parent }) => parent === undefined) ? null : row("Parent", ({ parent }) =>
        parent && <a href={linkTo(["sweeps", parent.id])}>{parent.name}</a>)}
      {row("State", (run) => <StateBadge
        state={run.lifecycle_stage === "deleted" ? "deleted" : stateOf(run)} />)}
      {runs.every(({ objective }) => objective === undefined) ? null : row("Objective",
        ({ objective: name, value }, i) => name !== undefined && <>{name} <Value value={value} />
          <MetricDifference runs={runs} i={i} row={{ name,
            values: runs.map((run) => (run.objective === name ? run.value : undefined)) }} /></>)}
      {runs.every((run) => readingOf(run) === "") ? null
        : row("Metrics are", (run) => readingOf(run) || "last values")}
      {row("Started", (run) => time(run.start_time))}
      {row("Duration", ({ start_time: start, end_time: end, duration_ms: ms }) =>
        (start === undefined || end === undefined ? "" : span(ms ?? end - start)))}
    </tbody>
  );
}

/** A column for each run; `children` are its bodies. */
export function Table({ runs, linkOf, without, label, children }: TableProps &
{ label: string; children: ComponentChildren }): JSX.Element {
  return (
    <Scroll label={label}><table class="rows comparison"
      style={{ "--columns": runs.length + 1 }}>
      <thead><tr><td />{runs.map((run) => (
        <th key={run.reference} scope="col" class={isBaseline(run) ? "words baseline" : "words"}>
          <Swatch color={lineColor(lineId(run.run_id))} /><a href={linkOf(run)}>{run.label}</a>{" "}
          {run.isVersion === true ? null : <BaselinePin id={run.run_id} name={run.label} />}
          <a class="remove" href={without(run)} title="Remove from the comparison"
            aria-label={`Remove ${run.label}`}>✕</a>
        </th>
      ))}</tr></thead>
      {children}
    </table></Scroll>
  );
}

export function ComparisonTable(props: TableProps): JSX.Element {
  const { runs } = props;
  const tags = runs.map((run) => Object.fromEntries(
    Object.entries(run.tags ?? {}).filter(([name]) => !SHOWN_TAGS.has(name))));
  const measured = new Set(runs.flatMap((run) => Object.keys(run.results)
    .filter((name) => run.repeated_params?.includes(name) !== true)));
  const isObjective = (name: string): number => Number(runs.some((run) => run.objective === name));
  const names = [...measured].sort((a, b) => isObjective(b) - isObjective(a) ||
    Number(SYSTEM.test(a)) - Number(SYSTEM.test(b)) || byName(a, b));
  const metrics = runs.map((run) =>
    Object.fromEntries(names.map((name) => [name, own(run.results, name)])));
  return (
    <Table {...props} label="comparison">
      <Overview runs={runs} />
      <Section {...props} title="Parameters" columns={runs.map(({ params }) => params)} />
      {runs.some(({ setup }) => setup.arguments === undefined) ? null
        : SETUP_PARTS.map(([part, title]) => (
          <Section {...props} key={part} title={title} format={(values) => values.map(exact)}
            columns={runs.map(({ setup }) => setup[part])} />
        ))}
      <Section {...props} title="Metrics" columns={metrics} areMetrics />
      <Section {...props} title="Tags" columns={tags} format={(values) => values.map(exact)} />
    </Table>
  );
}
