// SPDX-License-Identifier: Apache-2.0
// What is known of a model version after deployment, and the commands for what is missing.
import type { JSX } from "preact";
import { getTracking } from "../api";
import { Failure } from "../failure";
import { SLOW_MS } from "../live";
import { useLoad } from "../load";
import { tagOf, unlessMissing } from "../run/tracked";
import { me } from "../session";
import { Drift } from "./drift";
import { ImportanceCard, LabelsCard } from "./results";
import type { Importance, Labels } from "./results";
import type { Version } from "./version";
import { EXPERIMENT_PREFIX, listWindows, readJson } from "./windows";

/** Without a number, shows the version with the newest window, if any. */
export function Monitoring({ model, number }: { model: string; number: string | undefined }):
JSX.Element | null {
  const { data, error } = useLoad(async (signal) => {
    const shown = number ?? (await listWindows(model))[0]?.version;
    const version = shown === undefined ? undefined
      : (await getTracking<{ model_version: Version }>("model-versions/get",
          [["name", model], ["version", shown]], signal).catch(unlessMissing))?.model_version;
    return version && await Promise.all([Promise.resolve(version), listWindows(model, version),
      readJson<Importance>(tagOf(version.tags, "winnow.importance.run"), "importance.json"),
      readJson<Labels>(tagOf(version.tags, "winnow.served.run"), "labels.json")]);
  }, [model, number], { pause: SLOW_MS });
  if (data === undefined) {
    return error === undefined ? null : <Failure error={error} />;
  }
  const [version, windows, importance, labels] = data;
  const tag = (key: string): string => tagOf(version.tags, "winnow." + key) ?? "";
  const name = `${/^\w[\w.-]*$/.test(model) ? model : `'${model.replaceAll("'", "'\\''")}'`}/` +
    version.version;
  const missing = [
    tag("check.reference") === "" &&
      ["No reference for drift", `models check ${name} --data held-out.csv --label COLUMN`],
    windows.length === 0 && ["No monitoring windows", `serve ${name} --watch 1d --id COLUMN`],
    windows.length > 0 && !labels &&
      ["No late labels", `models check ${name} --served 30d --labels labels.csv --label COLUMN`],
    !importance && [tag("importance.run") ? "The feature importance is private or was removed"
      : "No feature importance", `models importance ${name} --data held-out.csv --label COLUMN`],
  ].filter((hint) => hint !== false);
  return (
    <div class="monitoring">
      {windows.length > 0 ? <Drift {...{ windows, importance }} />
        : tag("drift.alert") &&
          <p class="notice warn">The last alert, which may have ended: {tag("drift.alert")}</p>}
      <div class="grid">
        {importance && <ImportanceCard result={importance} run={tag("importance.run")} />}
        {labels && <LabelsCard result={labels} run={tag("served.run")} />}</div>
      {missing.length > 0 && <details open={windows.length > 0}>
        <summary>Set up monitoring and feature importance</summary>
        {missing.map(([what, command]) => <p key={what}>{what}: <code>winnow {command}</code></p>)}
        {me.value?.has_users && !me.value.admin && <p class="quiet">Results that you may not read
          are not shown. They need <code>EDIT</code> on the model, or <code>READ</code> on the
          experiment <code>{EXPERIMENT_PREFIX + model}</code>.</p>}
      </details>}
    </div>
  );
}
