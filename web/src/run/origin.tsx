// SPDX-License-Identifier: Apache-2.0
// A run's source code and environment, and the changes since the previous sweep.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useAct } from "../act";
import { get } from "../api";
import type { RunDetails, Sweep } from "../types";
import { Card } from "../ui";

/** Of tags that winnow and MLflow's clients make, in this order. */
const KNOWN: [string, string][] = [
  ["mlflow.source.name", "source"],
  ["mlflow.source.git.repoURL", "repository"],
  ["mlflow.source.git.branch", "branch"],
  ["mlflow.source.git.commit", "commit"],
  ["winnow.source.dirty", "uncommitted files"],
  ["mlflow.user", "user"],
  ["winnow.project.hash", "project"],
  ["winnow.project.not_packed", "project not stored"],
  ["winnow.env.hash", "environment"],
  ["winnow.env.packages", "packages"],
  ["winnow.reproduces", "reproduces"],
  ["winnow.refused", "refused"],
  ["winnow.lines_unsearched", "lines not searched"],
];
const NOT_HERE = new Set(["mlflow.note.content", "mlflow.runName", "mlflow.parentRunId",
  "winnow.state", "winnow.starred", "winnow.agent", "winnow.source.diff", "mlflow.source.type",
  "mlflow.log-model.history", "mlflow.loggedImages", "mlflow.loggedArtifacts"]);

interface Whole extends Sweep {
  text?: string;
  project?: string;
}

/** Lines that only one of two files has. */
function differing(before: string, now: string): string[] {
  const old = before.split("\n");
  const lines = now.split("\n");
  return [...old.filter((line) => !lines.includes(line)).map((line) => "- " + line),
    ...lines.filter((line) => !old.includes(line)).map((line) => "+ " + line)];
}

async function changes(id: string): Promise<string> {
  const now = await get<Whole>(`sweeps/${id}`);
  const all = await get<Sweep[]>("sweeps"); // newest first
  const at = all.findIndex((sweep) => sweep.id === id);
  const last = all.slice(at + 1).find((sweep) => sweep.name === now.name);
  if (last === undefined) {
    return `There is no earlier sweep named ${now.name}.`;
  }
  const before = await get<Whole>(`sweeps/${last.id}`);
  const project = before.project === now.project
    ? "The project files are the same." : "The project files differ.";
  const lines = differing(before.text ?? "", now.text ?? "");
  return [project, lines.length === 0 ? "The sweep file is the same." : "Sweep file changes:",
    ...lines].join("\n");
}

function Changes({ sweep }: { sweep: string }): JSX.Element {
  const [text, setText] = useState<string>();
  const { act, said } = useAct();
  return (
    <>
      {text !== undefined ? <pre class="output" tabIndex={0}>{text}</pre>
        : <button onClick={() => void act("", async () => {
            setText(await changes(sweep));
            return undefined;
          })}>Compare with the previous sweep of this name</button>}
      {said}
    </>
  );
}

interface Props {
  run: RunDetails;
  /** The sweep, if winnow ran the trial. */
  sweep: string | undefined;
}

export function Origin({ run, sweep }: Props): JSX.Element {
  const tags = run.tags ?? {};
  const known = new Map(KNOWN);
  const others = Object.entries(tags)
    .filter(([name]) => /^(mlflow|winnow)\./.test(name) && !known.has(name) && !NOT_HERE.has(name))
    .filter(([name]) => !/^winnow\.(workflow\.|step\.parts)/.test(name));
  const rows = [...KNOWN.flatMap(([name, label]): [string, string][] => {
    const value = tags[name];
    return value === undefined ? [] : [[label, value]];
  }), ...others];
  return (
    <Card title="Code and environment">
      {rows.length > 0 ? null : <p class="quiet">This run recorded neither.</p>}
      <dl class="properties">{rows.map(([label, value]) => (
        <div key={label}><dt>{label}</dt><dd>{value}</dd></div>
      ))}</dl>
      {sweep === undefined || window.winnowReport !== undefined ? null
        : <Changes sweep={sweep} />}
    </Card>
  );
}
