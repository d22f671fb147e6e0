// SPDX-License-Identifier: Apache-2.0
// Finds a run of any experiment by name or id, to add it to the comparison.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useAnswer } from "../answer";
import { nameOf } from "../experiments/columns";
import { searchString } from "../experiments/keys";
import { Popover } from "../experiments/popover";
import { Search } from "../experiments/search";
import type { RunPage } from "../experiments/types";
import { time } from "../format";
import { compareLink } from "../sweep/subject";
import { COMPARED_MAX } from "./runs";

const LISTED = 20;

function Candidates({ ids, close }: { ids: string[]; close: () => void }): JSX.Element {
  const [search, setSearch] = useState("");
  const text = search.trim();
  const filter = /^[0-9a-f]{32}$/.test(text) ? `run_id = '${text}'`
    : `run_name ILIKE ${searchString(`%${text}%`)}`;
  const { data, error } = useAnswer<RunPage>("tree",
    { ...(text === "" ? { flat: 1 } : { filter }), columns: "[]", limit: LISTED });
  const runs = data?.rows.filter(({ run_id }) => !ids.includes(run_id));
  return (
    <>
      <Search label="Name or id of a run" value={search} onInput={setSearch} />
      <ul class="choices">{runs?.map((run) => (
        <li key={run.run_id}>
          <a href={compareLink([...ids, run.run_id])} onClick={close}>
            {run.parent_name === undefined ? "" : run.parent_name + " / "}{nameOf(run)}{" "}
            <span class="quiet">{time(run.start_time)}</span></a>
        </li>
      ))}</ul>
      <p class={error === undefined ? "quiet" : "failure"} role="status">
        {error?.message ?? (runs?.length === 0 ? "No other run matches."
          : (data?.total ?? 0) > LISTED ? "There are more runs. Type to find them." : "")}</p>
    </>
  );
}

/** `ids`: the runs that are compared already. */
export function AddRun({ ids }: { ids: string[] }): JSX.Element {
  return (
    <Popover label="Add run" disabled={ids.length >= COMPARED_MAX}>
      {(close) => <Candidates ids={ids} close={close} />}
    </Popover>
  );
}
