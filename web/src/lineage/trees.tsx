// SPDX-License-Identifier: Apache-2.0
// The lineage of a run, a model version or a data version, as one tree for each direction.
import type { JSX } from "preact";
import { linkTo } from "../address";
import { useAnswer } from "../answer";
import { Failure } from "../failure";
import { count } from "../format";
import { SLOW_MS } from "../live";
import { Scroll } from "../scroll";
import { Card, Facts, Loading, PageHeader, StateBadge, stateOf } from "../ui";

interface Node {
  kind: string;
  name?: string;
  depth?: number;
  role?: string;
  repeated?: boolean;
  run_id?: string;
  state?: string;
  interrupted?: boolean;
  code?: { package?: string; commit?: string; dirty?: boolean; changed?: boolean };
  workflow?: { run_id: string; name: string };
  reused_by?: number;
  version?: number;
  aliases?: string[];
  digest?: string;
  hash?: string;
  source?: string;
  more_runs?: number;
  test_data?: Node;
}

type Subject = Node & { upstream: Node[]; downstream: Node[] };

interface Response {
  subjects: Subject[];
  truncated: boolean;
}

const DIGITS = 12;
const INDENT_MAX = 16;
/** Roles that the kinds of two nodes do not imply. */
const ROLES = new Map([["params", "parameters"], ["check", "check"], ["parent", "parent"],
  ["reused", "reused"]]);

function Name({ node }: { node: Node }): JSX.Element {
  const { kind, run_id: id = "", name = id.slice(0, 8), version = 0, digest = "" } = node;
  if (kind === "model") {
    return <a href={linkTo(["models", name, "versions", version])}>{name}/{version}</a>;
  }
  const path = kind === "data" ? ["data", digest] : [kind === "sweep" ? "sweeps" : "runs", id];
  return node.state === "removed" ? <>{name}</> : <a href={linkTo(path)}>{name}</a>;
}

function Details({ node }: { node: Node }): JSX.Element {
  const { code, workflow, reused_by: reused, more_runs: more } = node;
  const parts = [node.digest?.slice(0, DIGITS), node.source === node.name ? "" : node.source,
    code?.package && `package ${code.package.slice(0, DIGITS)}`,
    code?.commit && `commit ${code.commit.slice(0, DIGITS)}`,
    code?.dirty && "uncommitted changes", code?.changed && "may have run changed files",
    reused && `reused ${count(reused, "time")}`,
    more && `${count(more, "more run")} without models`];
  return (
    <>
      {node.aliases?.map((alias) => <span key={alias} class="badge active">@{alias}</span>)}
      {node.state === undefined || node.state === "finished" ? null
        : <StateBadge state={stateOf(node)} />}
      {node.test_data && <span>on <Name node={node.test_data} /></span>}
      <span class="quiet">{parts.filter(Boolean).join(" · ")}</span>
      {workflow && <a class="quiet" href={linkTo(["runs", workflow.run_id])}>
        workflow {workflow.run_id.slice(0, 8)}</a>}
    </>
  );
}

function Tree({ title, rows }: { title: string; rows: Node[] }): JSX.Element | null {
  return rows.length === 0 ? null : (
    <Card title={title}>
      <Scroll low label={title}><ul class="lineage">{rows.map((node, i) => (
        <li key={i} aria-level={node.depth}
          style={{ "--depth": Math.min(node.depth ?? 1, INDENT_MAX) - 1 }}>
          <span class="badge">{node.kind}</span><Name node={node} />
          {ROLES.has(node.role ?? "")
            ? <span class="badge highlight">{ROLES.get(node.role ?? "")}</span> : null}
          {node.repeated === true ? <span class="quiet">see above</span> : <Details node={node} />}
        </li>
      ))}</ul></Scroll>
    </Card>
  );
}

function Trees({ subject }: { subject: Subject }): JSX.Element {
  return (
    <>
      <Tree title="Made from" rows={subject.upstream} />
      <Tree title="Used for" rows={subject.downstream} />
    </>
  );
}

const TRUNCATED = <p class="notice warn">The lineage is incomplete because it has too many rows.
  Open one version or step to see more.</p>;

interface Props {
  /** The arguments of the route `lineage`. */
  of: Record<string, string>;
  /** Loads again when it changes. */
  version?: string;
}

/** Empty unless there is more to show than the parent and the models, which pages have anyway. */
export function Lineage({ of, version = "" }: Props): JSX.Element | null {
  const { data } = useAnswer<Response>(window.winnowReport === undefined ? "lineage" : undefined,
    of, { pause: SLOW_MS }, version);
  const subject = data?.subjects[0];
  const rows = subject === undefined ? [] : [...subject.upstream, ...subject.downstream];
  return subject === undefined || rows.every(({ role }) => role === "parent" || role === "model")
    ? null : <><Trees subject={subject} />{data?.truncated === true ? TRUNCATED : null}</>;
}

/** `path` is a hash prefix or a name. */
export function DataView({ path }: { path: string[] }): JSX.Element {
  const text = path.join("/");
  const { data, error } = useAnswer<Response>("lineage", { data: text });
  if (data === undefined) {
    return error === undefined ? <Loading /> : <Failure error={error} />;
  }
  const name = data.subjects[0]?.name ?? text;
  return (
    <>
      <PageHeader title={name} crumbs={[{ label: "Data" }]} actions={name === text ? undefined
        : <a class="button" href={linkTo(["data", name])}>All versions</a>} />
      {data.subjects.map((subject, i) => (
        <section key={i} class="data-version">
          <Facts items={[["name", subject.name === name ? undefined : subject.name],
            [subject.hash === undefined ? "digest" : "hash",
              <span key="hash" class="id">{subject.hash ?? subject.digest}</span>],
            ["source", subject.source], ["further runs without models", subject.more_runs]]} />
          <Trees subject={subject} />
        </section>
      ))}
      {data.truncated ? TRUNCATED : null}
    </>
  );
}
