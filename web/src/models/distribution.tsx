// SPDX-License-Identifier: Apache-2.0
// One column over time: its bins against the reference, and its gap against its limit.
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { choose } from "../address";
import { Failure } from "../failure";
import { apart, count, percent, time } from "../format";
import { ONCE, useLoad } from "../load";
import { colors } from "../plots/colors";
import type { Figure, Layer } from "../plots/figure";
import { Plot } from "../plots/plot";
import { categoryScale, scaleOver } from "../plots/scale";
import { Card, Loading, Prose, Swatch, useDarkMode } from "../ui";
import { reportOf, verdictOf } from "./windows";
import type { DriftColumn, Report, Window } from "./windows";

/** Each window's report has all columns, at about 1 kB each. This many are loaded unasked. */
const COLUMN_REPORTS_MAX = 12_000;
/** A value with this share of the reference is shown apart from the range next to it. */
const TIE_SHARE = 0.02;
const CHANGES = ["−10 or less", "−5", "−2", "about equal", "+2", "+5", "+10 or more"];

interface Point { window: Window; column: DriftColumn; reference: string; end: number }
/** The report's bins from `from` up to, but not including, `to`. */
interface Bin { label: string; from: number; to: number }

function shareOf(counts: number[], { from, to }: Omit<Bin, "label">): number {
  const sum = (numbers: number[]): number => numbers.reduce((a, b) => a + b, 0);
  return sum(counts.slice(from, to)) / sum(counts);
}

/** A numeric column has a bin for each edge, and for the ranges below, between and above them. */
function binsOf({ edges, categories = [], reference_counts: counts }: DriftColumn): Bin[] {
  const texts = apart(edges ?? [], 3);
  const ranges = texts.flatMap((text, i) =>
    [i === 0 ? `below ${text}` : `${texts[i - 1] ?? ""} to ${text}`, text]);
  const labels = texts.length === 0 ? [...categories, "(other)", "(missing)"]
    : [...ranges, `above ${texts.at(-1) ?? ""}`, "(missing or text)"];
  const joins = (i: number): boolean => texts.length > 1 && i % 2 === 1 && i < ranges.length &&
    (counts[i] === 1 || shareOf(counts, { from: i, to: i + 1 }) < TIE_SHARE);
  return labels.flatMap((label, i) => (joins(i) ? []
    : { label, from: i === 2 && joins(1) ? 1 : i, to: i > 0 && joins(i + 1) ? i + 2 : i + 1 }));
}

function figuresOf(points: Point[], comparable: Point[], bins: Bin[]): [Figure, Figure] {
  const { finished: blue, best: gold, failed: red, quiet } = colors();
  const x = scaleOver("", "time", points.map(({ window, end }) => [window.start, end]));
  const cells = comparable.flatMap((point) => bins.toReversed().map((bin, y) => {
    const share = shareOf(point.column.counts, bin);
    const expected = shareOf(point.column.reference_counts, bin);
    const size = [0.02, 0.05, 0.1].filter((step) => Math.abs(share - expected) >= step).length;
    return { x: [point.window.start, point.end], y: [y - 0.47, y + 0.47],
      trial: points.indexOf(point), level: 3 + Math.sign(share - expected) * size,
      detail: `${bin.label}: ${percent(share)}, reference ${percent(expected)}` };
  }));
  const fills = [blue, blue + "aa", blue + "55", quiet + "18", gold + "55", gold + "aa", gold];
  const gaps = (label: string, shape: Layer["shape"], color: string): Layer => ({ label, shape,
    color, size: 7, marks: points.flatMap(({ window, column, end }, trial) =>
      (verdictOf(column, window) !== label ? []
        : { x: [(window.start + end) / 2], y: [column.gap ?? 0], trial })) });
  const limits = points.map(({ window, column: { limit }, end }) =>
    ({ x: [window.start, end], y: [limit ?? NaN, limit ?? NaN] }));
  return [{ x, y: categoryScale("value", bins.map(({ label }) => label).reverse()),
    layers: CHANGES.map((label, i) => ({ label, shape: "bar", color: fills[i] ?? "",
      marks: cells.filter(({ level }) => level === i) })) },
  { x, y: scaleOver("gap", "linear", points.map(({ column: c }) => [0, c.gap ?? 0, c.limit ?? 0])),
    layers: [{ label: "limit", shape: "line", color: quiet, size: 1.5, marks: limits },
      gaps("too few rows", "cross", gold), gaps("no drift so far", "cross", quiet),
      gaps("partly compared so far", "cross", quiet), gaps("partly compared", "dot", quiet),
      gaps("no drift", "dot", blue), gaps("drift so far", "cross", red),
      gaps("drift", "dot", red)] }];
}

function Bins({ column, bins }: { column: DriftColumn; bins: Bin[] }): JSX.Element {
  const rows = bins.map((bin) => [column.counts, column.reference_counts].map((counts) =>
    shareOf(counts, bin)));
  const most = Math.max(...rows.flat().map((share) => share || 0));
  return (
    <table class="rows bins" aria-label="distribution">
      <thead><tr><th colSpan={2}>Value</th>
        <th class="number"><Swatch color="var(--finished)" shape="square" />Window</th>
        <th class="number"><Swatch color="var(--faint)" shape="square" />Reference</th></tr></thead>
      <tbody>{rows.map((shares, row) => (
        <tr key={row}><th scope="row" class="words"><Prose text={bins[row]?.label} /></th>
          <td>{shares.map((share, i) => <div key={i} style={{ "--share": share / most || 0 }} />)}
          </td>{shares.map((share, i) => <td key={i} class="number">{percent(share)}</td>)}</tr>
      ))}</tbody>
    </table>
  );
}

interface Props { column: DriftColumn; report: Report; windows: Window[]; run: string }

export function Distribution({ column, report, windows, run }: Props): JSX.Element {
  const batch = Math.ceil(COLUMN_REPORTS_MAX / report.columns.length);
  const [limit, setLimit] = useState(batch);
  const { data, error } = useLoad(() => Promise.all(windows.slice(0, limit).map(async (window) =>
    ({ window, found: await reportOf(window) }))), [windows, limit], ONCE);
  const { points, bins, figures, others } = useMemo(() => {
    const points = (data ?? []).flatMap(({ window, found }, i): Point[] => {
      const own = found?.columns.find(({ name }) => name === column.name);
      // A scored file lasts until the next one.
      const usual = (window.start - (data?.at(-1)?.window.start ?? 0)) / (data?.length ?? 1);
      const end = window.length > 0 ? window.start + window.length
        : data?.[i - 1]?.window.start ?? window.start + Math.max(1000, usual);
      return found && own ? [{ window, column: own, reference: found.reference, end }] : [];
    });
    const comparable = points.filter(({ reference }) => reference === report.reference);
    const all = [column.reference_counts, column.counts, ...comparable.map((p) => p.column.counts)];
    const bins = binsOf(column).filter((bin) => all.some((counts) => shareOf(counts, bin) > 0));
    return { points, bins, figures: figuresOf(points, comparable, bins),
      others: points.length - comparable.length };
  }, [data, column, useDarkMode()]);
  const plot = (name: string, figure: Figure, height: number, note?: string): JSX.Element => (
    <Plot name={`${name}.${column.name}`} label={`${name} of ${column.name} over time`}
      brushes={points.filter(({ window }) => window.run === run)
        .map(({ window, end }) => ({ x: [window.start, end] }))}
      {...{ figure, height, note }} onOpen={(i) => {
        choose({ window: points[i]?.window.run ?? "" });
      }} describe={({ mark }) => points.slice(mark.trial).slice(0, 1).map(({ window, column }) => (
        <><strong>{time(window.start)}</strong> {verdictOf(column, window)}<div>{mark.detail ??
          `gap ${column.gap?.toFixed(3) ?? ""}, limit ${column.limit?.toFixed(3) ?? ""}`}</div></>
      ))} />
  );
  return (
    <Card label="column over time" title={column.name}
      note={data && `over the latest ${count(data.length, "window")}`}
      actions={limit >= windows.length ? undefined : <button onClick={() => {
        setLimit(limit + 2 * batch);
      }}>Show earlier windows</button>}>
      <div class="grid column-history"><Bins {...{ column, bins }} />
        {data === undefined ? (error ? <Failure error={error} /> : <Loading />) : <div>
          {plot("distribution", figures[0], Math.max(120, 15 * bins.length + 30),
            "percentage points from the reference" +
            (others > 0 ? `; without ${count(others, "window")} of another reference` : ""))}
          {plot("gap", figures[1], 180)}</div>}
      </div>
    </Card>
  );
}
