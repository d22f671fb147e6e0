// SPDX-License-Identifier: Apache-2.0
// The lines of code in which runs differ from the first.
import { structuredPatch } from "diff";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { get } from "../api";
import { own } from "../experiments/keys";
import { Failure } from "../failure";
import { ONCE, useLoad } from "../load";
import { Card, Loading, useListing } from "../ui";
import type { ComparedRun } from "./runs";

const FILES = 5;
/** Finding a diff takes time in proportion to its square. */
const CHANGED_LINES_MAX = 5000;

interface Change {
  path: string;
  from: ComparedRun;
  to: ComparedRun;
}

const versionOf = (run: ComparedRun, path: string): string | undefined => own(run.setup.code, path);

/** Each version of a file once, with the first run that has it. */
function changesOf(runs: ComparedRun[]): Change[] {
  const [from, ...others] = runs.filter(({ setup }) => Object.keys(setup.code ?? {}).length > 0);
  const paths = [...new Set(runs.flatMap(({ setup }) => Object.keys(setup.code ?? {})))];
  return from === undefined ? [] : paths.flatMap((path) => others
    .filter((to, i) => [from, ...others.slice(0, i)].every((earlier) =>
      versionOf(earlier, path) !== versionOf(to, path)))
    .map((to) => ({ path, from, to })));
}

function Lines({ path, from, to }: Change): JSX.Element {
  const { data, error } = useLoad(async (signal) => {
    const [was, is] = await Promise.all([from, to].map(async (run) =>
      (versionOf(run, path) === undefined ? ""
        : (await get<{ text?: string }>(`runs/${run.run_id}/code`, { path }, signal)).text)));
    if (was === undefined || is === undefined) {
      return ["Its text is not stored. That needs project.freeze, and a file of at most 1 MiB."];
    }
    return structuredPatch(path, path, was, is, "", "", { maxEditLength: CHANGED_LINES_MAX })
      ?.hunks.flatMap((hunk) => [`@@ line ${hunk.oldStart}`, ...hunk.lines]) ??
      [`More than ${CHANGED_LINES_MAX} lines differ.`];
  }, [path, from.run_id, to.run_id], ONCE);
  const kinds = { "+": "added", "-": "removed", "@": "quiet" };
  return data === undefined ? (error === undefined ? <Loading /> : <Failure error={error} />) : (
    <pre class="output diff" tabIndex={0} aria-label={`changes in ${path}`}>
      {data.map((line, i) => <div key={i} class={own(kinds, line.charAt(0))}>{line}</div>)}</pre>
  );
}

function File(change: Change): JSX.Element {
  const [open, setOpen] = useState(false);
  return (
    <details onToggle={(event) => {
      setOpen(event.currentTarget.open);
    }}>
      <summary>{change.path}, from {change.from.label} to {change.to.label}</summary>
      {open ? <Lines {...change} /> : null}
    </details>
  );
}

export function CodeChanges({ runs }: { runs: ComparedRun[] }): JSX.Element | null {
  const changes = changesOf(runs);
  const { shown, search, footer } = useListing(changes, ({ path }) => path, "files", FILES);
  return changes.length === 0 ? null : (
    <Card title="Code changes" actions={search}>
      {shown.map((change) => <File key={change.path + change.to.run_id} {...change} />)}
      {footer}
    </Card>
  );
}
