// SPDX-License-Identifier: Apache-2.0
// Choosing the table's columns and the key to group by. The server searches the names, because
// there may be thousands.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { choose } from "../address";
import { useAnswer } from "../answer";
import { COLUMNS_MAX } from "./chosen_columns";
import type { ChosenColumns } from "./chosen_columns";
import { NOUNS, splitKey } from "./keys";
import type { Kind } from "./keys";
import { Popover } from "./popover";
import { contains, Search } from "./search";
import type { Keys } from "./types";

const LISTED_MAX = 100;

interface ListProps {
  scope: Record<string, string>;
  kinds: Kind[];
  /** Listed first, also if no run has them. */
  first: string[];
  item: (key: string, name: string) => JSX.Element;
}

function KeyList({ scope, kinds, first, item }: ListProps): JSX.Element {
  const [search, setSearch] = useState("");
  const [pinned] = useState(first); // Items do not move while they are being ticked.
  const { data, error } = useAnswer<Keys>("keys",
    { ...scope, limit: LISTED_MAX, ...(search.trim() === "" ? {} : { q: search.trim() }) });
  const sections = kinds.map((kind) => ({ kind, keys: [...new Set([
    ...pinned.filter((key) => splitKey(key)[0] === kind),
    ...(data?.[kind] ?? []).map(({ name }) => `${kind}.${name}`),
  ])].filter((key) => contains(splitKey(key)[1], search)) })).filter(({ keys }) => keys.length > 0);
  return (
    <>
      <Search label="Search names" value={search} onInput={setSearch} />
      <div class="choices">
        {sections.map(({ kind, keys }) => (
          <fieldset key={kind}><legend>{NOUNS[kind]}s</legend>
            {keys.map((key) => item(key, splitKey(key)[1]))}</fieldset>
        ))}
      </div>
      <p class={error === undefined ? "quiet" : "failure"} role="status">
        {error?.message ?? (data === undefined ? "Loading…" : sections.length === 0
          ? "No name matches." : data.truncated ? "There are more names. Type to find them." : "")}
      </p>
    </>
  );
}

interface ColumnProps {
  scope: Record<string, string>;
  columns: ChosenColumns;
}

export function ColumnChooser({ scope, columns }: ColumnProps): JSX.Element {
  const keys = columns.keys ?? [];
  const full = keys.length >= COLUMNS_MAX;
  const item = (key: string, name: string): JSX.Element => {
    const shown = keys.includes(key);
    return (
      <label key={key}>
        <input type="checkbox" checked={shown} disabled={full && !shown} onChange={() => {
          columns.set(shown ? keys.filter((other) => other !== key) : [...keys, key]);
        }} /> {name}
      </label>
    );
  };
  return (
    <Popover label="Columns">{() => (
      <>
        <KeyList scope={scope} kinds={["metrics", "params", "tags"]} first={keys} item={item} />
        {full ? <p class="quiet">The table shows at most {COLUMNS_MAX} columns.</p> : null}
        <div class="actions">
          <button onClick={() => {
            columns.set(undefined);
          }}>Default columns</button>
          <button onClick={() => {
            columns.set([]);
          }}>None</button>
        </div>
      </>
    )}</Popover>
  );
}

export function GroupChooser({ scope, groupBy }: { scope: Record<string, string>;
  groupBy: string; }): JSX.Element {
  return (
    <Popover label={groupBy === "" ? "Group by" : `Grouped by ${splitKey(groupBy)[1]}`}>
      {(close) => {
        const button = (key: string, name: string, style = "plain"): JSX.Element => (
          <button key={key} class={style} onClick={() => {
            choose({ group: key, open: "", sort: "" });
            close();
          }}>{name}</button>
        );
        return (
          <>
            <KeyList scope={scope} kinds={["params", "tags"]} first={[]} item={button} />
            {groupBy === "" ? null : <div class="actions">{button("", "Ungroup", "")}</div>}
          </>
        );
      }}
    </Popover>
  );
}
