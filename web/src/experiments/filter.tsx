// SPDX-License-Identifier: Apache-2.0
// The run table's filter. The server searches the names to complete, as there may be thousands.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useAnswer } from "../answer";
import { Filter } from "../sweep/filter";
import type { Keys } from "./types";

const ATTRIBUTES = ["run_name", "status", "start_time", "end_time", "user_id", "run_id", "state"];
const NAMES_MAX = 50;

/** The part of a name that is being typed at the end of a filter. */
function partialName(typed: string): string {
  const [, quoted, bare] = /(?:^|\sAND\s)\s*(?:\w+\.)?(?:`([^`]*)|(\S*))$/i.exec(typed) ?? [];
  return quoted ?? bare ?? "";
}

export function RunFilter({ text, scope }: { text: string; scope: Record<string, string> }):
JSX.Element {
  const [typed, setTyped] = useState<string>();
  const fields = { ...scope, limit: NAMES_MAX };
  const { data: common } = useAnswer<Keys>(typed === undefined ? undefined : "keys", fields);
  const q = common?.truncated === true ? partialName(typed ?? "") : "";
  const { data: found } = useAnswer<Keys>(q === "" ? undefined : "keys", { ...fields, q });
  const names = (kind: "params" | "metrics" | "tags"): string[] =>
    [...new Set([...common?.[kind] ?? [], ...found?.[kind] ?? []].map(({ name }) => name))];
  return (
    <Filter text={text} example="loss < 0.1 and model = 'tree'" onType={setTyped}
      attributes={ATTRIBUTES} metrics={names("metrics")} tags={names("tags")}
      params={names("params").map((name) => ({ name, axis: {} }))} />
  );
}
