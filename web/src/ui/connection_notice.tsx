// SPDX-License-Identifier: Apache-2.0
// The only place that reports a lost connection.
import type { JSX } from "preact";
import { quoted } from "../act";
import { connection, contact, isOffline } from "../connection";
import { time } from "../format";
import { changes } from "../live";

export function ConnectionNotice(): JSX.Element | null {
  if (!isOffline()) {
    return null;
  }
  const home = changes.value?.home;
  const closed = connection.value === "closed";
  return (
    <p class="notice warn connection" role="status">
      {closed ? "The server has exited." : "The server is not reachable."} This page shows the{" "}
      {closed ? "final " : ""}state of {time(contact.time)}, and reconnects automatically.
      {home === undefined ? null
        : <> To continue browsing, run <code>winnow ui --home {quoted(home)}</code></>}
    </p>
  );
}
