// SPDX-License-Identifier: Apache-2.0
// The drift of a model version: its alerts, and the report of one window.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { choose, field, linkTo, linkWith } from "../address";
import { Failure } from "../failure";
import { count, percent, span, spread, time } from "../format";
import { ONCE, useLoad } from "../load";
import { Scroll } from "../scroll";
import { Card, Facts, Loading, StateBadge, useListing } from "../ui";
import { Distribution } from "./distribution";
import { Warnings } from "./results";
import type { Importance } from "./results";
import { reportOf, verdictOf } from "./windows";
import type { Report, Window } from "./windows";

interface Props { windows: Window[]; importance: Importance | undefined }

function labelOf({ start, length, state, evaluated, drifting, alert }: Window): string {
  return [time(start), length > 0 ? span(length) : "scored file",
    evaluated ? state !== "ended" && state : "not evaluated",
    drifting > 0 && `${drifting} drifting`, alert && "alert"].filter(Boolean).join(" · ");
}

/** Served windows and scored files alert separately. */
function noticesOf(windows: Window[]): JSX.Element[] {
  return [false, true].flatMap((scored) => {
    const own = windows.filter(({ length }) => (length === 0) === scored);
    const last = own.find(({ state }) => state === "ended");
    const raised = own.find(({ alert }) => alert !== undefined);
    const link = (window: Window): JSX.Element =>
      <a href={linkWith({ window: window.run })}>{time(window.start)}</a>;
    return last !== undefined && last.alerting > 0 ? (
      <p class="notice bad"><strong>Drift alert: {count(last.alerting, "column")} not
        recovered.</strong> {raised && <>Raised by the {scored ? "file" : "window"} of{" "}
        {link(raised)}: {raised.alert}</>}</p>
    ) : own[0] !== undefined && own[0] !== last && own[0].drifting > 0 ? (
      <p class="notice warn">The {own[0].state} window of {link(own[0])} has drift
        in {count(own[0].drifting, "column")} so far.</p>
    ) : [];
  });
}

function Columns({ report, window, chosen, importance }: Pick<Props, "importance"> &
  { report: Report; window: Window; chosen: string | undefined }): JSX.Element {
  const { shown, search, footer } = useListing(report.columns, ({ name }) => name, "columns", 50);
  const entries = new Map(importance?.columns.flatMap((entry) =>
    entry.members.map((name) => [name, entry])));
  return (
    <>
      <div class="toolbar"><Facts items={[["rows", window.rows.toLocaleString("en-US")],
        ["compared", report.rows.toLocaleString("en-US")],
        ["reference rows", report.reference_rows.toLocaleString("en-US")],
        ["run", <a key="run" class="id" href={linkTo(["runs", window.run])}>
          {window.run.slice(0, 8)}</a>]]} /><span class="actions">{search}</span></div>
      <Warnings texts={[...report.warnings, ...report.verdict !== "too_few_rows" ? [] : [
        "Too few rows to tell if some columns drift: enlarge the window or the reference.",
      ]]} />
      <Scroll low label="columns by gap"><table class="rows drift">
        <thead><tr><th>Column</th><th>Verdict</th>{["Gap", "Limit", "Missing", "Unseen",
          "Out of range", ...importance ? ["Importance"] : []].map((title) =>
          <th key={title} class="number">{title}</th>)}<th>Notes</th></tr></thead>
        <tbody>{shown.map((column) => {
          const { name, gap, limit, missing, unseen, out_of_range: outside, failed = [] } = column;
          const entry = entries.get(name);
          return (
            <tr key={name}>
              <th scope="row" class="words"><a href={linkWith({ column: name })}
                aria-current={name === chosen}>{name}</a></th>
              <td><StateBadge state={verdictOf(column, window)} /></td>
              {[gap?.toFixed(3), limit?.toFixed(3), ...[missing, unseen, outside].map(percent)]
                .map((text, i) => <td key={i} class="number">{text ?? "–"}</td>)}
              {importance && <td class="number">
                {spread(entry?.importance, entry?.standard_error, 3) || "–"}</td>}
              <td class="words">{[...failed.map((text) => `fails ${text}`), column.note,
                entry && entry.members.length > 1 && `importance of the group ${entry.name}`]
                .filter(Boolean).join("; ")}</td></tr>
          );
        })}</tbody>
      </table></Scroll>
      {footer}
    </>
  );
}

export function Drift({ windows, importance }: Props): JSX.Element {
  const wanted = windows.find(({ run }) => run === field("window")) ??
    windows.find(({ state }, i) => state === "ended" && i < 2) ?? windows[0];
  const { data, error } = useLoad(async () =>
    wanted && { window: wanted, report: await reportOf(wanted) }, [wanted], ONCE);
  const { window, report } = data ?? {};
  const series = useMemo(() => windows.filter(({ length }) => length === window?.length),
    [windows, window?.length]);
  const column = report?.columns.find(({ name }) => name === field("column")) ?? report?.columns[0];
  return (
    <>
      {noticesOf(windows)}
      <Card flush label="drift" title={`Drift of version ${wanted?.version ?? ""}`}
        note={window && <StateBadge state={report ? verdictOf(report, window) : "not evaluated"} />}
        actions={<select aria-label="window" value={wanted?.run} onChange={(event) => {
          choose({ window: event.currentTarget.value });
        }}>{windows.map((one) => <option key={one.run} value={one.run}>{labelOf(one)}</option>)}
        </select>}>
        {window === undefined ? (error ? <Failure error={error} /> : <Loading />)
          : report ? <Columns {...{ report, window, importance }} chosen={column?.name} />
            : <p>The version had no reference when this window was saved. Once it has one,{" "}
                <code>winnow models drift</code> evaluates the window.</p>}
      </Card>
      {window && report && column &&
        <Distribution {...{ column, report }} windows={series} run={window.run} />}
    </>
  );
}
