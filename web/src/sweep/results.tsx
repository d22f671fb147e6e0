// SPDX-License-Identifier: Apache-2.0
// The table of `winnow table`. The server averages, selects and formats it.
import type { ComponentChildren, JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { field, itemsOf, linkTo, linkWith, toggle } from "../address";
import { useAnswer } from "../answer";
import { get } from "../api";
import { Failure } from "../failure";
import { SLOW_MS } from "../live";
import { copy, Save } from "../save";
import type { Choice } from "../save";
import { Scroll } from "../scroll";
import { Card, Loading } from "../ui";
import { chooseObjective } from "./objective";
import { GroupPlots } from "./plots/groups";
import { compareLink, requestedObjective } from "./subject";
import type { Subject } from "./subject";

/** As many as fit a page of a paper. */
const UNSCROLLED_ROWS = 50;

const ROWS = 100;

const FORMATS = [["CSV", "csv"], ["Markdown", "md"], ["LaTeX", "tex"]] as const;

interface Table {
  caption: string;
  notes: string[];
  by: string[];
  params: string[];
  metrics: string[];
  cells: { run_ids: string[] }[];
  header: string[];
  /** If several columns belong to one label, these two rows replace the header. */
  groups?: { text: string; span: number }[];
  subheader?: string[];
  bold_caption?: string;
  /** The number of leading columns that hold parameter values. */
  labels: number;
  rows: { text: string; best?: true; cell?: number }[][];
  total: number;
}

/** Edits the list in a field of the URL. Its order is that of the choices. */
function Names({ name, label, known }: { name: string; label: string; known: string[] }):
JSX.Element {
  const chosen = itemsOf(field(name));
  const others = [...new Set(known)].filter((item) => !chosen.includes(item));
  return (
    <span>
      <span class="quiet">{label}</span>
      {chosen.map((item) => (
        <button key={item} class="selection-chip" aria-label={`remove ${item}`} onClick={() => {
          toggle(name, item);
        }}>{item} ×</button>
      ))}
      <select aria-label={label} value="" disabled={others.length === 0} onChange={(event) => {
        toggle(name, event.currentTarget.value);
      }}>
        <option value="">{chosen.length === 0 ? "Choose…" : "Add…"}</option>
        {others.map((item) => <option key={item} value={item}>{item}</option>)}
      </select>
    </span>
  );
}

/** A report has details of only a few runs, so there the link selects them in the trial list. */
function useRunsLink(): (runs: string[]) => string | undefined {
  const numbers = useMemo(() => window.winnowReport &&
    new Map(window.winnowReport.trials.map(({ run_id, number }) => [run_id, number])), []);
  return (runs) => {
    if (runs.length === 0 || runs.some((run) => numbers?.has(run) === false)) {
      return undefined;
    }
    if (numbers !== undefined) {
      return linkWith({ trials: runs.map((run) => numbers.get(run)).join() });
    }
    return runs.length === 1 ? linkTo(["runs", ...runs]) : compareLink(runs, { all: "1" });
  };
}

function Layout({ table }: { table: Table }): JSX.Element {
  const { header, groups, subheader = header, labels, rows, cells } = table;
  const linkOf = useRunsLink();
  return (
    <Scroll low={table.rows.length > UNSCROLLED_ROWS} label="results"><table class="rows">
      <caption>{table.caption}{table.bold_caption}</caption>
      <thead>
        {groups && <tr>{groups.map(({ text, span }, i) => (i === 0 ? <td key={i} colSpan={span} />
          : <th key={i} scope="colgroup" colSpan={span}>{text}</th>))}</tr>}
        <tr>{subheader.map((text, i) => <th key={i} scope="col">{text}</th>)}</tr>
      </thead>
      <tbody>{rows.map((row, r) => (
        <tr key={r}>{row.map(({ text, best, cell = -1 }, i) => {
          const link = linkOf(cells[cell]?.run_ids ?? []);
          const value = best === true ? <strong>{text}</strong> : text;
          return i < labels ? <th key={i} scope="row">{text}</th>
            : <td key={i}>{link === undefined ? value : <a href={link}>{value}</a>}</td>;
        })}</tr>
      ))}</tbody>
    </table></Scroll>
  );
}

interface Props {
  subject: Subject;
  step: number;
  filter: string;
  /** Offered while there is no table. */
  params: string[];
  /** Below the table and its plots. */
  children?: ComponentChildren;
}

export function Results({ subject, step, filter, params, children }: Props): JSX.Element {
  const served = window.winnowReport === undefined;
  const [limit, setLimit] = useState(ROWS);
  const choices = Object.entries({ by: field("by"), show: field("show"), filter })
    .filter(([, value]) => value !== "");
  // Not `subject.objective`, which includes guesses: selecting by one could leak test data.
  const fields = { of: subject.id, ...requestedObjective(), ...Object.fromEntries(choices) };
  const { data, error } = useAnswer<Table>("groups", { ...fields, limit },
    { pause: SLOW_MS }, step);
  const copies = FORMATS.map(([name, extension]): Choice => [name, async () => {
    const { text } = await get<{ text: string }>("groups",
      { ...fields, format: name.toLowerCase() });
    return copy(`${subject.name}.${extension}`, text);
  }]);
  const table = error === undefined ? data : undefined;
  const varying = data?.params ?? params;
  const unconfirmed = served && subject.metric_source === "guessed" && field("by") !== "";
  const card = (
    <Card label="table of results" class="results">
      {!served ? null : <div class="choices">
        <Names name="by" label="Compare by" known={varying} />
        <Names name="show" label="Show"
          known={[...data?.metrics ?? subject.metrics ?? [], ...varying]} />
        {table && <Save verb="Copy" choices={copies} />}
      </div>}
      {error === undefined ? null : <Failure error={error} />}
      {error === undefined || !unconfirmed ? null : <p>
        <button onClick={() => {
          chooseObjective(subject, subject.metric, "");
        }}>Select by {subject.metric}</button> or choose another metric at the top of the page.
      </p>}
      {(data ?? error) === undefined ? <Loading /> : null}
      {table && <Layout table={table} />}
      {table === undefined || table.rows.length === table.total ? null : (
        <p class="more quiet">{table.rows.length} of {table.total.toLocaleString("en-US")} rows
          {!served ? null : <button onClick={() => {
            setLimit(2 * limit);
          }}>Show more</button>}</p>
      )}
      {table?.notes.map((note) => <p key={note} class="footnote">{note}</p>)}
      {field("trials") === "" && (served || filter === "") ? null
        : <p class="footnote">This table is not limited to the selected {subject.noun}s.</p>}
    </Card>
  );
  const show = table?.metrics.find((name) => name === itemsOf(field("show"))[0]);
  return (
    <>
      {card}
      {table === undefined || (!served && table.by.length === 0) ? null
        : <GroupPlots subject={subject} filter={filter} by={table.by}
            {...(show === undefined ? {} : { show })} />}
      {children}
    </>
  );
}
