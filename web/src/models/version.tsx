// SPDX-License-Identifier: Apache-2.0
// A model version: its stage, aliases, `winnow models check` results and transition requests.
import type { JSX } from "preact";
import { useAct } from "../act";
import { linkTo } from "../address";
import { useTracking } from "../answer";
import { change } from "../api";
import { shortened, time } from "../format";

export interface Version {
  name: string;
  version: string;
  current_stage: string;
  run_id?: string;
  description?: string;
  creation_timestamp?: number;
  aliases?: string[];
  tags?: { key: string; value: string }[];
}

interface Request {
  to_stage: string;
  comment?: string;
  user_id?: string;
}

const STAGES = ["None", "Staging", "Production", "Archived"];

interface Props {
  version: Version;
  /** Grows with each change. */
  state: number;
  onChange: () => void;
}

function Stage({ version, onChange }: Props): JSX.Element {
  const { act, said } = useAct();
  const { name, version: number, current_stage: now } = version;
  const move = (select: HTMLSelectElement): void => {
    const stage = select.value;
    select.value = now; // until it is so
    void act(`Move ${name}/${number} from ${now} to ${stage}?`, async () => {
      await change("model-versions/transition-stage", { name, version: number, stage });
      onChange();
      return undefined;
    });
  };
  return (
    <>
      <select aria-label={`stage of version ${number}`} value={now} onChange={(event) => {
        move(event.currentTarget);
      }}>{STAGES.map((stage) => <option key={stage}>{stage}</option>)}</select>
      {said}
    </>
  );
}

function Aliases({ version, onChange }: Props): JSX.Element {
  const { act, said } = useAct();
  const { name, version: number } = version;
  const add = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const alias = new FormData(form).get("alias") as string;
    void act(`Point ${name}@${alias} to version ${number}?`, async () => {
      await change("registered-models/alias", { name, alias, version: number });
      form.reset();
      onChange();
      return undefined;
    });
  };
  return (
    <form class="aliases" onSubmit={add}>
      {(version.aliases ?? []).map((alias) => (
        <span key={alias} class="badge active">@{alias}<button type="button" class="plain"
          aria-label={`remove alias ${alias}`} onClick={() => {
            void act(`Remove the alias ${alias}?`, async () => {
              await change("registered-models/alias", { name, alias }, "DELETE");
              onChange();
              return undefined;
            });
          }}>✕</button></span>
      ))}
      <input name="alias" required size={9} placeholder="Add alias"
        aria-label={`new alias of version ${number}`} />
      {said}
    </form>
  );
}

/** For who decides about the requests beside it. */
function Check({ version }: { version: Version }): JSX.Element | null {
  const found = (key: string): string | undefined =>
    version.tags?.find((tag) => tag.key === `winnow.check.${key}`)?.value;
  const run = found("run");
  return run === undefined ? null : (
    <>
      <a href={linkTo(["runs", run])}>{found("result") ?? "measured"}</a>
      <div class="quiet">{found("data")}: {shortened(found("metrics") ?? "")}</div>
    </>
  );
}

function Requests({ version, state, onChange }: Props): JSX.Element {
  const { act, said } = useAct();
  const { name, version: number } = version;
  const found = useTracking<{ requests?: Request[] }>("transition-requests/list",
    { name, version: number }, state);
  const decide = (verb: "approve" | "reject", stage: string): Promise<void> => act(
    `${verb === "approve" ? "Approve" : "Reject"} ${stage} for ${name}/${number}?`, async () => {
      await change(`transition-requests/${verb}`, { name, version: number, stage });
      onChange();
      return undefined;
    });
  return (
    <>
      {(found?.requests ?? []).map(({ to_stage: stage, comment }) => (
        <div key={stage} class="request">
          {stage}{comment === undefined || comment === "" ? "" : `: ${comment}`}{" "}
          <button onClick={() => void decide("approve", stage)}>Approve</button>{" "}
          <button onClick={() => void decide("reject", stage)}>Reject</button></div>
      ))}
      <select aria-label={`request a stage for version ${number}`} value="" onChange={(event) => {
        const stage = event.currentTarget.value;
        event.currentTarget.value = "";
        const comment = stage === "" ? null
          : prompt(`Reason for moving ${name}/${number} to ${stage}:`, "");
        if (comment !== null) {
          void act("", async () => {
            await change("transition-requests/create", { name, version: number, stage, comment });
            onChange();
            return undefined;
          });
        }
      }}><option value="">Request…</option>
        {STAGES.filter((stage) => stage !== version.current_stage && stage !== "None")
          .map((stage) => <option key={stage}>{stage}</option>)}</select>
      {said}
    </>
  );
}

export function VersionRow(props: Props): JSX.Element {
  const { version } = props;
  return (
    <tr>
      <th scope="row"><a href={linkTo(["models", version.name, "versions", version.version])}>
        {version.version}</a></th>
      <td><Stage {...props} /></td>
      <td><Aliases {...props} /></td>
      <td class="words"><Check version={version} /></td>
      <td class="words"><Requests {...props} /></td>
      <td>{version.run_id === undefined || version.run_id === "" ? null
        : <a class="id" href={linkTo(["runs", version.run_id])}>
            {version.run_id.slice(0, 8)}</a>}</td>
      <td class="quiet">{time(version.creation_timestamp)}</td>
      <td class="words">{version.description}</td>
    </tr>
  );
}
