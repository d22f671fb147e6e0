// SPDX-License-Identifier: Apache-2.0
// Open requests for aliases and stages, with what an approver needs to decide.
import type { JSX } from "preact";
import { useAct } from "../act";
import { linkTo } from "../address";
import { change, getTracking } from "../api";
import { Failure } from "../failure";
import { cell, time } from "../format";
import { useLoad } from "../load";
import { Scroll } from "../scroll";
import { availability } from "../session";
import { Card } from "../ui";

interface Remark {
  user_id?: string;
  comment?: string;
}

interface Request extends Remark {
  name: string;
  version: string;
  to_stage?: string;
  to_alias?: string;
  creation_timestamp: number;
  protected: boolean;
  approvers?: string[];
  required_approvals: number;
  approvals: Remark[];
  pinned_digest?: string;
  checks?: { user_id?: string; result: string; passed?: boolean; data: string; run_id: string;
    metrics: Record<string, unknown>; other_files?: boolean; }[];
  can_approve: boolean;
  can_reject: boolean;
  can_withdraw: boolean;
}

type Verb = "Approve" | "Reject" | "Withdraw";

function targetOf({ to_stage: stage, to_alias: alias = "" }: Request): string {
  return stage ?? "@" + alias;
}

/** The name is set apart, so that a comment cannot pose as another user's. */
function Said({ remark }: { remark: Remark }): JSX.Element {
  return <div><strong>{remark.user_id}</strong> <bdi>{remark.comment}</bdi></div>;
}

function Evidence({ request }: { request: Request }): JSX.Element {
  const { checks, pinned_digest: digest } = request;
  return (
    <>
      {checks === undefined ? <div class="quiet">Not checked</div> : checks.map((check, i) => (
        <div key={i}>
          <a class={check.passed === false ? "failure" : ""} href={linkTo(["runs", check.run_id])}>
            {check.result}</a>
          <div>{Object.entries(check.metrics).map(([name, value]) => `${name} ${cell(value)}`)
            .join(", ")}</div>
          <div class="quiet">on <bdi>{check.data}</bdi>
            {check.user_id === undefined ? "" : `, run by ${check.user_id}`}</div>
          {check.other_files === true
            ? <div class="failure">The check did not use the pinned files.</div> : null}
        </div>
      ))}
      {digest !== undefined ? <div class="quiet" title={digest}>Files pinned as{" "}
        <span class="id">{digest.slice(0, 12)}</span></div>
        : request.protected ? <div class="failure">The files are not pinned.</div> : null}
    </>
  );
}

function Row({ request, onDecide }: { request: Request; onDecide: (verb: Verb) => void }):
JSX.Element {
  const { name, version, approvals, approvers } = request;
  const button = (verb: Verb, allowed: boolean): JSX.Element | null => (allowed
    ? <button class={verb === "Approve" ? "primary" : ""}
      {...availability("track")} onClick={() => {
        onDecide(verb);
      }}>{verb}</button> : null);
  return (
    <tr>
      <th scope="row"><a href={linkTo(["models", name, "versions", version])}>{name}/{version}</a>
        {" → "}{targetOf(request)}</th>
      <td class="words"><Said remark={request} />
        <div class="quiet">{time(request.creation_timestamp)}</div></td>
      <td class="words"><Evidence request={request} /></td>
      <td class="words">{approvals.length} of {request.required_approvals}
        {approvers === undefined ? null : <span class="quiet"> by {approvers.join(", ")}</span>}
        {approvals.map((approval, i) => <Said key={i} remark={approval} />)}</td>
      <td>{button("Approve", request.can_approve)} {button("Reject", request.can_reject)}{" "}
        {button("Withdraw", request.can_withdraw)}</td>
    </tr>
  );
}

/** `only`: the name of a model. `state` grows with each change. */
export function Requests({ only, state, onChange }:
{ only: string | undefined; state: number; onChange: () => void }): JSX.Element | null {
  const { act, said } = useAct();
  const { data, error } = useLoad((signal) => getTracking<{ requests?: Request[] }>(
    "transition-requests/search", only === undefined ? [] : [["name", only]], signal), [state]);
  const decide = (request: Request, verb: Verb): void => {
    const { name, version, to_stage: stage, to_alias: alias = "" } = request;
    const comment = prompt(`${verb} ${targetOf(request)} for ${name}/${version}? Comment:`, "");
    if (comment !== null) {
      void act("", async () => {
        await change(`transition-requests/${verb.toLowerCase()}`,
          { name, version, comment, ...(stage === undefined ? { alias } : { stage }) })
          .finally(onChange); // a refusal often means that somebody else has decided
        return undefined;
      });
    }
  };
  if (data?.requests === undefined || data.requests.length === 0) {
    return error === undefined ? said : <Failure error={error} />;
  }
  return (
    <Card flush title="Open requests" label="open requests">
      <Scroll label="requests"><table class="rows requests">
        <thead><tr><th>Request</th><th>Requested by</th><th>Check</th><th>Approvals</th>
          <th>Action</th></tr></thead>
        <tbody>{data.requests.map((request, i) => (
          <Row key={i} request={request} onDecide={(verb) => {
            decide(request, verb);
          }} />
        ))}</tbody>
      </table></Scroll>
      {said}
    </Card>
  );
}
