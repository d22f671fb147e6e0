// SPDX-License-Identifier: Apache-2.0
// The numbers of a chart: the values under the cursor, and bars for metrics with one value.
import type { JSX } from "preact";
import { apart, digits, exact, spread } from "../format";
import { Swatch } from "../ui";
import type { Drawn } from "./plot";
import { nearest } from "./traces";

function valueText({ y, high, runs }: Drawn, i: number, plain: string | undefined): string {
  return runs > 1 ? spread(y[i], (high[i] ?? NaN) - (y[i] ?? NaN)) : plain ?? "";
}

interface Props {
  traces: Drawn[];
  at: { x: number; right: boolean };
  xTitle: string;
  smoothed: boolean;
}

/** Each trace with its nearest point, and that point's position if it is another one. */
export function Readout({ traces, at, xTitle, smoothed }: Props): JSX.Element | null {
  const rows = traces.map((trace) => ({ trace, i: nearest(trace, at.x) }))
    .filter(({ i }) => i >= 0)
    .map(({ trace, i }) => ({ trace, i, x: trace.x[i] ?? NaN, y: trace.y[i] ?? NaN }))
    .sort((a, b) => b.y - a.y);
  const [closest] = rows.toSorted((a, b) => Math.abs(a.x - at.x) - Math.abs(b.x - at.x));
  const texts = apart(rows.map(({ y }) => y));
  const remark = smoothed ? ", smoothed"
    : traces.some(({ thinned }) => thinned) ? ", mean of nearby points" : "";
  return closest === undefined ? null : (
    <div class={at.right ? "popup readout" : "popup readout right"} role="tooltip">
      <span class="quiet">{xTitle} {digits(closest.x)}{remark}</span>
      <table><tbody>{rows.map(({ trace, i, x }, row) => (
        <tr key={row}>
          <td><Swatch color={trace.color} shape={trace.dash.length > 0 ? "dash" : "line"} />
            {trace.label}</td>
          <td class="number"><strong>{valueText(trace, i, texts[row])}</strong></td>
          <td class="quiet">{x === closest.x ? "" : `at ${digits(x)}`}</td>
        </tr>
      ))}</tbody></table>
    </div>
  );
}

/** All bars start at zero. */
export function Bars({ traces, label }: { traces: Drawn[]; label: string }): JSX.Element {
  const values = traces.map(({ y }) => y[0] ?? NaN);
  const finite = [0, ...values.filter(Number.isFinite)];
  const [low, high] = [Math.min(...finite), Math.max(...finite)];
  const share = (length: number): string => `${100 * length / (high - low || 1) || 0}%`;
  const texts = apart(values);
  return (
    <div class="bars" role="region" aria-label={label} tabIndex={0}>
      <table><tbody>{traces.map((trace, i) => (
        <tr key={i} class={trace.dimmed ? "dimmed" : ""}>
          <th scope="row">{trace.label}</th>
          <td><span style={{ background: trace.color, width: share(Math.abs(values[i] ?? 0)),
            marginLeft: share(Math.min(values[i] ?? 0, 0) - low) }} /></td>
          <td class="number" title={exact(values[i])}>{valueText(trace, 0, texts[i])}</td>
        </tr>
      ))}</tbody></table>
    </div>
  );
}
