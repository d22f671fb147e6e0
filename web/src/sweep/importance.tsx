// SPDX-License-Identifier: Apache-2.0
// The most important parameters for each objective. The server decides which are significant.
import type { ComponentChildren, JSX } from "preact";
import { linkWith } from "../address";
import type { Answer } from "../answer";
import { count } from "../format";
import { Card, Empty, Loading } from "../ui";
import type { Column } from "./columns";
import type { Subject } from "./subject";

interface Share {
  parameter: string;
  /** null: see `reason`. */
  importance: number | null;
  reason?: string;
  low?: number;
  high?: number;
  when?: string;
  /** Its rank among the significant ones, from 1. */
  headline?: number;
  /** It hardly changes the good results either. */
  negligible?: boolean;
  /** The share of its interaction with each other parameter. */
  with?: Record<string, number>;
}

export interface ImportanceResult {
  metric: string;
  trials: number;
  counted: number;
  stopped: number;
  parameters: Share[];
  /** Of a complete grid in which no effect is significant: the exact shares of its variance. */
  grid?: Record<string, number>;
  /** Only of several objectives: the result for each. */
  objectives?: ImportanceResult[];
}

const LISTED = 5;
/** As in the terminal: a smaller share that is not significant is not worth a mention. */
const UNCERTAIN_SHARE_MIN = 0.1;
const INTERACTION_SHARE_MIN = 0.1;
/** A wider interval is shown beside the share. */
const INTERVAL_WIDTH_MAX = 0.3;

/** The significant parameters first, then the others by their share. */
function ranking({ parameters, grid }: ImportanceResult): Share[] {
  const rank = ({ headline }: Share): number => headline ?? parameters.length + 1;
  const exact = new Map(Object.entries(grid ?? {}));
  return parameters
    .map((share) => ({ ...share, importance: exact.get(share.parameter) ?? share.importance }))
    .sort((a, b) => rank(a) - rank(b) || (b.importance ?? 0) - (a.importance ?? 0));
}

export function byImportance(params: Column[], result: ImportanceResult | undefined): Column[] {
  const ranks = new Map(result && ranking(result).map(({ parameter }, i) => [parameter, i]));
  const rank = ({ name }: Column): number => ranks.get(name) ?? ranks.size;
  return params.toSorted((a, b) => rank(a) - rank(b));
}

function percent(share: number | null | undefined): number {
  return Math.round((share ?? 0) * 100);
}

/** The response lists an interaction under both parameters. */
function largeInteractions(shares: Share[]): { names: string[]; importance: number }[] {
  return shares.flatMap(({ parameter, with: others = {} }) => Object.entries(others)
    .filter(([other, share]) => parameter < other && share >= INTERACTION_SHARE_MIN)
    .map(([other, importance]) => ({ names: [parameter, other], importance })))
    .sort((a, b) => b.importance - a.importance);
}

function Bar({ share: { importance, low = 0, high = 0 }, children }: {
  share: Pick<Share, "importance" | "low" | "high">; children: ComponentChildren; }): JSX.Element {
  const interval = `${percent(low)} to ${percent(high)} %`;
  return (
    <div title={high > 0 ? interval : undefined}>
      <span>{children}</span>
      <span class="share"><span style={{ width: `${percent(importance)}%` }} /></span>
      <span class="number">
        {high - low > INTERVAL_WIDTH_MAX ? `${percent(importance)} % (${interval})`
          : `${percent(importance)} %`}
      </span>
    </div>
  );
}

function Others({ label, shares }: { label: string; shares: Share[] }): JSX.Element | null {
  return shares.length === 0 ? null : <p class="quiet footnote">
    {label}: {shares.length > LISTED ? count(shares.length, "other parameter")
      : shares.map(({ parameter }) => parameter).join(", ")}</p>;
}

function Shares({ result, noun }: { result: ImportanceResult; noun: string }): JSX.Element {
  const all = ranking(result);
  const significant = all.some(({ headline }) => headline !== undefined);
  const shares = all.filter(({ headline, importance }) => (significant ? headline !== undefined
    : (importance ?? 0) >= UNCERTAIN_SHARE_MIN)).slice(0, LISTED);
  const pairs = largeInteractions(all);
  if (shares.length === 0 && pairs.length === 0) {
    const only = (reason: string): boolean => all.every((share) => share.reason === reason);
    return (
      <Empty title="No parameter stands out">
        {only("one value only") ? `No parameter varies between the ${noun}s.`
          : only("all results are equal") ? `All ${noun}s have the same ${result.metric}.`
            : `More finished ${noun}s may show which parameters affect ${result.metric}.`}
      </Empty>
    );
  }
  const others = all.slice(shares.length).filter(({ parameter, reason }) =>
    reason !== "one value only" && !pairs.some(({ names }) => names.includes(parameter)));
  return (
    <>
      {significant ? null : <p class="quiet"><strong>Uncertain.</strong> {result.grid === undefined
        ? `More finished ${noun}s may change this order, or show that there is no effect.`
        : "These shares are exact for this grid, but it is too small to rule out noise."}</p>}
      <div class="importances">
        {shares.map(({ parameter, when, ...share }) => (
          <Bar key={parameter} share={share}>
            <a href={linkWith({ plot: "parameters", x: parameter })}>{parameter}</a>
            {when === undefined ? null : <span class="quiet"> when {when}</span>}
          </Bar>
        ))}
        {pairs.map(({ names, ...share }) => (
          <Bar key={names.join()} share={share}>
            {names.join(" with ")}<span class="quiet"> (interaction)</span>
          </Bar>
        ))}
      </div>
      <Others label="Smaller or unclear effect"
        shares={others.filter(({ negligible }) => negligible !== true)} />
      <Others label="Little or no effect seen"
        shares={others.filter(({ negligible }) => negligible === true)} />
    </>
  );
}

export function Importance({ subject, response: { data, error } }: { subject: Subject;
  response: Answer<ImportanceResult>; }): JSX.Element {
  const { noun } = subject;
  const pruned = data && data.stopped > 0 ? `${data.stopped} of them were pruned` : undefined;
  return (
    <Card title="Parameter importance" label="parameter importance"
      note={data && data.counted > 0 ? <span title={pruned}>
        from {count(data.counted, noun)}</span> : undefined}>
      {data === undefined
        ? (error === undefined ? <Loading /> : <p class="quiet">{error.message}</p>)
        : data.objectives?.map((result, i) => (
          <section key={i} aria-label={`importance for ${result.metric}`}>
            <h3>{result.metric}</h3><Shares result={result} noun={noun} />
          </section>
        )) ?? <Shares result={data} noun={noun} />}
    </Card>
  );
}
