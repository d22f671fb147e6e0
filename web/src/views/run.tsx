// SPDX-License-Identifier: Apache-2.0
// One run: its parameters, curves, children, output, attempts, files and notes.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { copy, useAct } from "../act";
import { linkTo } from "../address";
import { useAnswer } from "../answer";
import { post } from "../api";
import { Failure } from "../failure";
import { digits, span, time } from "../format";
import { Heading } from "../heading";
import { Children } from "../run/children";
import { Curves } from "../run/curves";
import { Files } from "../run/files";
import { Notes } from "../run/notes";
import { Origin } from "../run/origin";
import { Output } from "../run/output";
import { Params } from "../run/params";
import { Why } from "../run/why";
import type { Explanation } from "../run/why";
import { Scroll } from "../scroll";
import type { Attempt, RunDetails } from "../types";

/** Measured by the agent, not said by the program. */
const SYSTEM = /^system\//;

function Attempts({ attempts }: { attempts: Attempt[] }): JSX.Element {
  return (
    <section>
      <h2>Attempts</h2>
      <Scroll low label="attempts"><table class="rows">
        <thead><tr><th class="number">#</th><th>agent</th><th>outcome</th>
          <th class="number">time</th><th class="number">exit</th><th>cause</th></tr></thead>
        <tbody>{attempts.map((attempt) => (
          <tr key={attempt.number}>
            <td class="number">{attempt.number}</td><td>{attempt.agent}</td>
            <td>{attempt.end ?? "running"}</td>
            <td class="number">{attempt.start_time === undefined ? ""
              : span((attempt.end_time ?? Date.now()) - attempt.start_time)}</td>
            <td class="number">{attempt.signal ?? attempt.exit_status}</td><td>{attempt.cause}</td>
          </tr>
        ))}</tbody>
      </table></Scroll>
    </section>
  );
}

function Around({ run }: { run: RunDetails }): JSX.Element | null {
  if (run.sweep_id === undefined || run.number === undefined) {
    return null;
  }
  const to = (number: number, text: string): JSX.Element | null => (number < 0 ? null
    : <a href={linkTo(["sweeps", run.sweep_id ?? "", number])}>{text}</a>);
  return (
    <span class="actions">{to(run.number - 1, `‹ ${run.number - 1}`)}
      <a href={linkTo(["sweeps", run.sweep_id])}>sweep</a>
      {to(run.number + 1, `${run.number + 1} ›`)}</span>
  );
}

/** What can be done with a run of a sweep. */
function Actions({ run, argv }: { run: RunDetails; argv: string[] | undefined }):
JSX.Element | null {
  const { act, said } = useAct();
  if (run.sweep_id === undefined || run.number === undefined || window.winnowReport !== undefined) {
    return null;
  }
  const place = `sweeps/${run.sweep_id}/trials/${run.number}`;
  const again = (): Promise<void> => act(
    `Rerun ${run.name ?? "this trial"} with its original files and parameters?`, async () => {
      const made = await post<{ id: string; name: string }>(`${place}/reproduce`);
      location.hash = linkTo(["sweeps", made.id]);
      return undefined;
    });
  return (
    <>
      <div class="tools">
        <button onClick={() => void again()}>Reproduce</button>
        {argv === undefined ? null : <button onClick={() => {
          void act("", () => copy(argv.map(quoted).join(" ")));
        }}>Copy command</button>}
        <a class="button" href={linkTo(["compare", run.sweep_id, run.number])}>Compare</a>
      </div>
      {said}
    </>
  );
}

/** A word as a shell reads it. */
function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : "'" + word.replaceAll("'", "'\\''") + "'";
}

function Head({ run, state }: { run: RunDetails; state: string }): JSX.Element {
  return (
    <header class="sweep">
      <Heading text={run.name ?? run.run_id.slice(0, 8)} />
      <span class={"state " + state}>{state}</span>
      {run.value === undefined ? null : <strong>{digits(run.value)}</strong>}
      <span class="quiet">{time(run.start_time)}</span>
      <Around run={run} />
      {run.cause === undefined ? null : <p>{run.cause}</p>}
    </header>
  );
}

/** `path` is a run's id, or a sweep and the number of a trial. */
export function RunView({ path }: { path: string[] }): JSX.Element {
  const place = path.length === 2 ? `sweeps/${path[0] ?? ""}/trials/${path[1] ?? ""}`
    : `runs/${path[0] ?? ""}`;
  const [version, setVersion] = useState(0);
  const { data: run, error } = useAnswer<RunDetails>(place, {}, 2000, version);
  const trial = run?.sweep_id === undefined || run.number === undefined ? undefined
    : `sweeps/${run.sweep_id}/trials/${run.number}`;
  const { data: explanation } = useAnswer<Explanation>(
    trial === undefined ? undefined : `${trial}/explain`, {}, 0, run?.state);
  if (run === undefined) {
    return error === undefined ? <p class="quiet">…</p> : <Failure error={error} />;
  }
  const state = run.state ?? run.status?.toLowerCase() ?? "";
  const live = state === "running" || state === "queued";
  const metrics = Object.keys(run.metrics ?? {}).filter((name) => !SYSTEM.test(name));
  return (
    <>
      <Head run={run} state={state} />
      <Actions run={run} argv={explanation?.trial?.argv} />
      <div class="columns">
        <Params run={run} />
        {trial === undefined ? null : <Why place={trial} live={live} explanation={explanation} />}
      </div>
      <Curves runs={[{ run_id: run.run_id, label: run.name ?? "" }]} metrics={metrics}
        live={state === "running"} />
      <Children run={run.run_id} live={live} />
      <Output run={run.run_id} attempts={run.attempts_list?.length ?? 0} />
      {run.attempts_list === undefined ? null : <Attempts attempts={run.attempts_list} />}
      <Files run={run.run_id} />
      <Notes run={run.run_id} tags={run.tags ?? {}} onChange={() => {
        setVersion(version + 1);
      }} />
      <Origin run={run} />
    </>
  );
}
