// SPDX-License-Identifier: Apache-2.0
// Compares sweeps and logged parents by their children: best trials, fold means and search spaces.
import type { ComponentChildren, JSX } from "preact";
import { field, linkTo } from "../address";
import { get } from "../api";
import { Failure } from "../failure";
import { apart, cell, digits, meanText } from "../format";
import { useLoad } from "../load";
import { paramsOf, query, subjectOf, trialLink, trialName } from "../sweep/subject";
import type { Subject } from "../sweep/subject";
import type { Summary, Trial } from "../types";
import { Card, Loading, Prose, Value } from "../ui";
import { changeOf, Difference } from "./baseline";
import { Histories } from "./histories";
import { Section, Table } from "./table";
import type { TableProps } from "./table";

interface Domain {
  low?: number;
  high?: number;
  log?: boolean;
  items?: unknown[];
}

interface Parent {
  subject: Subject;
  /** Absent for folds, of which the best is only the luckiest. */
  best: Trial | undefined;
  space: Record<string, string>;
}

function domainText({ low, high, log, items }: Domain): string {
  return items?.map(cell).join(", ") ??
    `${digits(low)} to ${digits(high)}${log === true ? ", log scale" : ""}`;
}

async function loadParent(id: string, signal: AbortSignal): Promise<Parent> {
  const subject = subjectOf(await get<Summary>(`sweeps/${id}/summary`, {}, signal));
  const hasBest = subject.ranked && subject.best !== undefined && subject.mean === undefined;
  const [best, { params, about }] = await Promise.all([
    hasBest ? query<Trial | Trial[]>(subject, "best", {}, signal) : [],
    query<{ params: string[]; about: Domain[] }>(subject, "columns", { limit: 1 }, signal)]);
  return { subject, best: [best].flat()[0],
    space: Object.fromEntries(params.map((name, i) => [name, domainText(about[i] ?? {})])) };
}

function objectiveText(subject: Subject): string {
  return !subject.ranked ? subject.metric : (subject.objectives ?? [subject])
    .map(({ goal, metric }) => `${goal}imize ${metric}`).join(", ");
}

function countText(subject: Subject): string {
  return Object.entries(subject.trials).filter(([, number]) => number > 0)
    .map(([state, number]) => `${number.toLocaleString("en-US")} ${state}`).join(", ") || "none";
}

/** All have a best trial by the same objective. */
function areComparable(parents: Parent[]): boolean {
  return parents.every(({ best }) => best !== undefined) &&
    new Set(parents.map(({ subject }) => objectiveText(subject))).size === 1;
}

function Results({ parents }: { parents: Parent[] }): JSX.Element {
  const losses = parents.map(({ subject, best }) =>
    (subject.goal === "min" ? 1 : -1) * Number(best?.value));
  const isBest = (i: number): boolean => parents.length > 1 && areComparable(parents) &&
    parents[i]?.subject.objectives === undefined && losses[i] === Math.min(...losses);
  const texts = apart(parents.map(({ best }) => best?.value));
  const baseline = areComparable(parents)
    ? parents.find(({ subject }) => subject.id === field("baseline"))?.best : undefined;
  const objectives = parents.map(({ subject }) => objectiveText(subject));
  const row = (label: string, content: (parent: Parent, i: number) => ComponentChildren):
  JSX.Element | null => {
    const cells = parents.map(content);
    return cells.every((one) => one === undefined) ? null : (
      <tr><th scope="row">{label}</th>
        {cells.map((one, i) => <td key={i} class="words">
          {typeof one === "string" ? <Prose text={one} /> : one ?? "–"}</td>)}</tr>
    );
  };
  return (
    <tbody>
      {row("Objective", ({ subject }, i) => (
        <>{objectives[i] === objectives[0] ? objectives[i] : <mark>{objectives[i]}</mark>}
          {subject.metric_source === "guessed" || subject.goal_source === "guessed"
            ? <span class="quiet"> (guessed)</span> : null}</>
      ))}
      {row("Best mean", ({ subject, best }) => best && subject.best_mean)}
      {row("Best value", ({ subject, best }, i) =>
        best && <><strong><Value value={best.value} text={texts[i]} /></strong>
          {best === baseline ? null
            : <Difference change={changeOf(best.value, baseline?.value, subject.goal)} />}
          {isBest(i) ? <> <span class="badge highlight">best</span></> : null}</>)}
      {row("Mean of folds", ({ subject }) =>
        (subject.mean === undefined ? undefined : <strong>{meanText(subject)}</strong>))}
      {row("Best trial", ({ subject, best }) => best && (
        <a href={trialLink(subject, best)}>{trialName(subject, best.number, best.name)}</a>
      ))}
      {row("Trials on the Pareto front", ({ subject }) => subject.front)}
      {row("Trials", ({ subject }) =>
        <a href={linkTo(["sweeps", subject.id])}>{countText(subject)}</a>)}
    </tbody>
  );
}

/** `ids` are those of `runs`. */
export function ComparedParents({ ids, ...table }: TableProps & { ids: string[] }): JSX.Element {
  const { data, error } = useLoad((signal) =>
    Promise.all(ids.map((id) => loadParent(id, signal))), [ids.join()]);
  const parents = data?.map(({ subject }) => subject.id).join() === ids.join() ? data : undefined;
  return (
    <>
      <Card flush title="Results" label="results">
        {error !== undefined ? <Failure error={error} /> : parents === undefined ? <Loading /> : (
          <Table {...table} label="comparison of results">
            <Results parents={parents} />
            <Section {...table} title="Parameters of the best trial"
              columns={parents.map(({ best }) => best && paramsOf(best))} />
            <Section {...table} title="Search space" columns={parents.map(({ space }) => space)} />
          </Table>
        )}
      </Card>
      {parents !== undefined && areComparable(parents) ? <Histories ids={ids} /> : null}
    </>
  );
}
