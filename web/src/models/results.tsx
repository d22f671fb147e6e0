// SPDX-License-Identifier: Apache-2.0
// The latest results of `winnow models importance` and `winnow models check --served`.
import type { JSX } from "preact";
import { linkTo } from "../address";
import { count, digits, percent, spread, time } from "../format";
import { Card, Facts, StateBadge, useListing } from "../ui";

export interface Importance { metric: string; baseline: number; data: string; rows: number;
  repeats: number; warnings?: string[]; columns: { name: string; importance: number | null;
    standard_error: number | null; note: string | null; members: string[]; }[]; }
interface Measured { name: string; version: number; metrics: Record<string, number | null> }
export interface Labels extends Measured { data: string; warnings?: string[]; against?: Measured;
  measured_rows: number; required?: { text: string; holds: boolean }[]; served: { since: number }; }

export function Warnings({ texts = [] }: { texts: string[] | undefined }): JSX.Element {
  return <>{texts.map((text, i) => <p key={i} class="notice warn">{text}</p>)}</>;
}

export function ImportanceCard({ result, run }: { result: Importance; run: string }): JSX.Element {
  const { shown, search, footer } = useListing(result.columns, ({ name }) => name, "features", 10);
  const most = Math.max(Number.MIN_VALUE, result.columns[0]?.importance ?? 0);
  return (
    <Card flush label="feature importance" actions={search}
      title={<a href={linkTo(["runs", run])}>Feature importance</a>}>
      <p class="quiet">How much worse {result.metric} gets from {digits(result.baseline)} when a
        column is shuffled, ± its standard error. From {count(result.repeats, "shuffle")} of{" "}
      {count(result.rows, "row")} of {result.data}.</p>
      <Warnings texts={result.warnings} />
      <table class="rows bins"><tbody>{shown.map(({ name, importance, standard_error, note }) => (
        <tr key={name}><th scope="row" class="words">{name} <span class="quiet">{note}</span></th>
          <td><div style={{ "--share": Math.max(0, importance ?? 0) / most }} /></td>
          <td class="number">{spread(importance, standard_error, 3) || "–"}</td></tr>
      ))}</tbody></table>
      {footer}
    </Card>
  );
}

export function LabelsCard({ result, run }: { result: Labels; run: string }): JSX.Element {
  const { against, metrics: { label_coverage: coverage } } = result;
  const facts = ({ metrics }: Measured): [string, string][] => Object.entries(metrics)
    .filter(([name]) => name !== "label_coverage").map(([name, value]) => [name, digits(value)]);
  return (
    <Card flush label="late labels" title={<a href={linkTo(["runs", run])}>Late labels</a>}>
      <p><strong>{percent(coverage)} of the rows have labels</strong> in {result.data}. They were
        served since {time(result.served.since)}.</p>
      <div class="padded"><Facts items={facts(result)} /></div>
      {against && <>
        <p>Compared with <strong>{against.name}/{against.version}</strong>:</p>
        <div class="padded"><Facts items={facts(against)} /></div>
      </>}
      {result.measured_rows !== result.metrics["rows"] && <p class="quiet">The metrics are those of
        the {count(result.measured_rows, "row")} that no version rejected.</p>}
      {result.required?.map(({ text, holds }, i) =>
        <p key={i}><StateBadge state={holds ? "passed" : "failed"} /> <code>{text}</code></p>)}
      <Warnings texts={result.warnings} />
    </Card>
  );
}
