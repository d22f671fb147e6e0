// SPDX-License-Identifier: Apache-2.0
// A model version: its stage, aliases, `winnow models check` results and transition requests.
import type { JSX } from "preact";
import { useAct } from "../act";
import { linkTo } from "../address";
import { change } from "../api";
import { versionReference } from "../compare/runs";
import { CompareBox } from "../compare/ticks";
import { shortened, time } from "../format";
import { availability, may } from "../session";
import { VersionMetrics } from "./metrics";
import { isReserved } from "./protection";
import type { Model } from "./protection";

export interface Version {
  name: string;
  version: string;
  current_stage: string;
  run_id?: string;
  source?: string;
  description?: string;
  creation_timestamp?: number;
  aliases?: string[];
  tags?: { key: string; value: string }[];
}

const STAGES = ["None", "Staging", "Production", "Archived"];

interface Props {
  model: Model;
  version: Version;
  onChange: () => void;
}

function Stage({ model, version, onChange }: Props): JSX.Element {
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
  return !may("edit", "model", name) || isReserved(model, now) ? <>{now}</> : (
    <>
      <select {...availability("track")}
        aria-label={`stage of version ${number}`} value={now} onChange={(event) => {
        move(event.currentTarget);
      }}>{STAGES.filter((stage) => !isReserved(model, stage))
        .map((stage) => <option key={stage}>{stage}</option>)}</select>
      {said}
    </>
  );
}

function Aliases({ model, version, onChange }: Props): JSX.Element {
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
  const removable = (alias: string): boolean =>
    may("delete", "model", name) && !isReserved(model, alias);
  return (
    <form class="aliases" onSubmit={add}>
      {(version.aliases ?? []).map((alias) => (
        <span key={alias} class="badge active">@{alias}{!removable(alias) ? null : <button
          {...availability("track")}
          type="button" class="plain" aria-label={`remove alias ${alias}`} onClick={() => {
            void act(`Remove the alias ${alias}?`, async () => {
              await change("registered-models/alias", { name, alias }, "DELETE");
              onChange();
              return undefined;
            });
          }}>✕</button>}</span>
      ))}
      {may("edit", "model", name) ? <input {...availability("track")}
        name="alias" required size={9} placeholder="Add alias"
        aria-label={`new alias of version ${number}`} /> : null}
      {said}
    </form>
  );
}

/** From tags, which any editor can write. A request shows the verified result. */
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

/** Offers the stages and the protected aliases that the version does not have. */
function NewRequest({ model, version, onChange }: Props): JSX.Element {
  const { act, said } = useAct();
  const { name, version: number, current_stage: now, aliases = [] } = version;
  const protectedAliases = (model.protections ?? []).map(({ target }) => target)
    .filter((target) => !STAGES.some((stage) => stage.toLowerCase() === target.toLowerCase()));
  const targets = [...STAGES.filter((stage) => stage !== now && stage !== "None"),
    ...protectedAliases.filter((alias) => !aliases.includes(alias)).map((alias) => "@" + alias)];
  return (
    <>
      <select {...availability("track")}
        aria-label={`request a stage for version ${number}`} value="" onChange={(event) => {
        const target = event.currentTarget.value;
        event.currentTarget.value = "";
        const comment = target === "" ? null
          : prompt(`Reason for moving ${name}/${number} to ${target}:`, "");
        if (comment !== null) {
          void act("", async () => {
            await change("transition-requests/create", { name, version: number, comment,
              ...(target.startsWith("@") ? { alias: target.slice(1) } : { stage: target }) });
            onChange();
            return undefined;
          });
        }
      }}><option value="">Request…</option>
        {targets.map((target) => <option key={target}>{target}</option>)}</select>
      {said}
    </>
  );
}

export function VersionRow(props: Props): JSX.Element {
  const { version } = props;
  return (
    <tr>
      <th scope="row">{version.run_id === undefined || version.run_id === "" ? null
        : <><CompareBox id={versionReference(version)}
            name={`${version.name}/${version.version}`} />{" "}</>}
        <a href={linkTo(["models", version.name, "versions", version.version])}>
          {version.version}</a></th>
      <td><Stage {...props} /></td>
      <td><Aliases {...props} /></td>
      <td><VersionMetrics source={version.source} run={version.run_id} /></td>
      <td class="words"><Check version={version} /></td>
      {may("edit", "model", version.name) ? <td class="words"><NewRequest {...props} /></td> : null}
      <td>{version.run_id === undefined || version.run_id === "" ? null
        : <a class="id" href={linkTo(["runs", version.run_id])}>
            {version.run_id.slice(0, 8)}</a>}</td>
      <td class="quiet">{time(version.creation_timestamp)}</td>
      <td class="words">{version.description}</td>
    </tr>
  );
}
