// SPDX-License-Identifier: Apache-2.0
// How to log runs to this server.
import type { JSX } from "preact";
import { token } from "../api";
import { me } from "../session";
import { Empty } from "../ui";

function shellWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : "'" + word.replaceAll("'", "'\\''") + "'";
}

export function HowToLog({ title, experiment }: { title: string; experiment?: string | undefined }):
JSX.Element {
  if (me.value?.unavailable !== undefined) { // `winnow ui` is no tracking server
    return (
      <Empty title={title} command="winnow run sweep.yaml">
        Sweeps appear here when they start, and so do runs that MLflow clients log
        to <code>winnow coordinator</code>.
      </Empty>
    );
  }
  const uri = location.origin + location.pathname.replace(/\/$/, "");
  const lines = [`export MLFLOW_TRACKING_URI=${shellWord(uri)}`,
    ...(token.value === "" ? [] : ["export MLFLOW_TRACKING_TOKEN=$(cat TOKEN_FILE)"]),
    ...(experiment === undefined ? [] : [`export MLFLOW_EXPERIMENT_ID=${shellWord(experiment)}`]),
    "python train.py"];
  return (
    <Empty title={title} command={lines.join("\n")}>
      Point any script that uses MLflow at this server. Its runs appear here, and a run with nested
      runs is analyzed like a sweep.
    </Empty>
  );
}
