// SPDX-License-Identifier: Apache-2.0
// The actions on the selected runs. The bar is always there, so that selecting moves no row.
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { choose, linkTo } from "../address";
import { post } from "../api";
import { COMPARED_MAX } from "../compare/runs";
import { count } from "../format";
import { nameOf } from "./columns";
import { useExperimentRights, whyUnavailable } from "../session";
import { compareLink } from "../sweep/subject";
import { Popover } from "./popover";
import type { Selection } from "./selection";

const FAILURES_LISTED = 50;
const NAMES_LISTED = 12;
const PARENTS_LISTED = 8;
const DONE = { tag: "Tagged", untag: "Removed the tag from", delete: "Deleted",
  restore: "Restored" };

type Action = keyof typeof DONE;
type Apply = (action: Action, fields?: Record<string, string>) => void;

interface Response {
  changed: number;
  failed: { run_id: string; message: string }[];
}

/** The response to a dry run. */
interface Preview {
  changed: number;
  parents: { run_id: string; name?: string; unselected: number }[];
}

interface Outcome {
  text: string;
  bad: boolean;
  failed: { run_id: string; name: string; message: string }[];
}

function TagForm({ apply, close }: { apply: Apply; close: () => void }): JSX.Element {
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = new FormData(event.target as HTMLFormElement);
    const key = form.get("key") as string;
    if (event.submitter?.getAttribute("value") === "untag") {
      apply("untag", { key });
    } else {
      apply("tag", { key, value: form.get("value") as string });
    }
    close();
  };
  return (
    <form onSubmit={submit}>
      <label>Tag name <input name="key" required autocomplete="off" /></label>
      <label>Tag value <input name="value" autocomplete="off" /></label>
      <div class="actions">
        <button class="primary" value="tag">Set tag</button>
        <button value="untag">Remove tag</button>
      </div>
    </form>
  );
}

function Failures({ failed }: Pick<Outcome, "failed">): JSX.Element {
  return (
    <Popover label="Show failures">{() => (
      <ul class="choices">
        {failed.slice(0, FAILURES_LISTED).map(({ run_id, name, message }) => (
          <li key={run_id}><a href={linkTo(["runs", run_id])}>{name}</a>: {message}</li>
        ))}
        {failed.length <= FAILURES_LISTED ? null
          : <li>and {count(failed.length - FAILURES_LISTED, "other")}</li>}
      </ul>
    )}</Popover>
  );
}

/** Tells the user how many runs would be deleted, and which of them are not selected. The selected
 * ones are named too, because a filter or a collapsed row can hide them. */
async function confirmDelete({ rows }: Selection): Promise<boolean> {
  const { changed, parents } = await post<Preview>("runs/bulk",
    { action: "delete", run_ids: [...rows.keys()], dry_run: true });
  const names = [...rows].slice(0, NAMES_LISTED)
    .map(([id, { run }]) => nameOf(run ?? { run_id: id }));
  const selected = `Selected, also if the table now hides them: ${names.join(", ")}` +
    (rows.size > NAMES_LISTED ? ` and ${count(rows.size - NAMES_LISTED, "other")}` : "");
  const nested = parents.reduce((sum, { unselected }) => sum + unselected, 0);
  const lines = parents.slice(0, PARENTS_LISTED).map((parent) =>
    `${count(parent.unselected, "run")} below ${nameOf(parent)}`);
  if (parents.length > PARENTS_LISTED) {
    lines.push(`and runs below ${count(parents.length - PARENTS_LISTED, "other parent")}`);
  }
  const details = nested === 0 ? []
    : [`This includes ${count(nested, "nested run")} that you did not select:\n` +
      lines.join("\n")];
  return confirm([`Delete ${count(changed, "run")}?`, selected, ...details,
    "Deleted runs can be restored."].join("\n\n"));
}

function useBulk(selection: Selection, onChange: () => void):
{ apply: Apply; busy: boolean; outcome: Outcome | undefined } {
  const [outcome, setOutcome] = useState<Outcome>();
  const [busy, setBusy] = useState(false);
  const send = async (action: Action, fields: Record<string, string>):
  Promise<Outcome | undefined> => {
    const ids = [...selection.rows.keys()];
    if (action === "delete" && !await confirmDelete(selection)) {
      return undefined;
    }
    const { changed, failed } = await post<Response>("runs/bulk",
      { action, run_ids: ids, ...fields });
    if (failed.length > 0 || action === "delete" || action === "restore") {
      selection.retain(failed.map(({ run_id }) => run_id));
    }
    const text = `${DONE[action]} ${count(changed, "run")}.`;
    return { bad: failed.length > 0,
      text: failed.length === 0 ? text
        : `${text} ${count(failed.length, "run")} failed: ${failed[0]?.message ?? ""}`,
      failed: failed.map((failure) =>
        ({ ...failure, name: nameOf(selection.rows.get(failure.run_id)?.run ?? failure) })) };
  };
  const apply: Apply = (action, fields = {}) => {
    setBusy(true);
    void send(action, fields)
      .catch((error: unknown) => ({ text: (error as Error).message, bad: true, failed: [] }))
      .then((result) => {
        setOutcome(result);
        setBusy(false);
        onChange();
      });
  };
  return { apply, busy, outcome };
}

interface Props {
  selection: Selection;
  /** The table lists deleted runs. */
  deleted: boolean;
  /** The ids of the experiments that the table lists. */
  experiments: string[];
  onChange: () => void;
  children: ComponentChildren;
}

export function BulkBar({ selection, deleted, experiments, onChange, children }: Props):
JSX.Element {
  const allowed = useExperimentRights(experiments);
  const { apply, busy, outcome } = useBulk(selection, onChange);
  const { size } = selection.rows;
  const unavailable = whyUnavailable("bulk");
  const disabled = size === 0 || busy || unavailable !== undefined;
  const parents = [...selection.rows.values()].some(({ children }) => children > 0);
  const remove = (): void => {
    apply("delete");
  };
  const message = selection.note !== "" ? selection.note : busy ? "Working…"
    : outcome?.text ?? unavailable;
  return (
    <div class="toolbar bulk" role="group" aria-label="selected runs">
      <span class={size === 0 ? "tally quiet" : "tally"} role="status">
        {size.toLocaleString("en-US")} selected</span>
      <button class={size < 2 ? "" : "primary"} disabled={size < 2 || size > COMPARED_MAX}
        title={`Compare 2 to ${COMPARED_MAX} runs`} onClick={() => {
          location.hash = compareLink([...selection.rows.keys()]);
        }}>Compare</button>
      <button disabled={size !== 1} title="Show the differences to the selected run"
        onClick={() => {
          choose({ baseline: [...selection.rows.keys()].join() });
        }}>Pin as baseline</button>
      <button disabled={!parents} title="Select the children of the selected runs instead"
        onClick={selection.selectChildren}>Select children</button>
      {deleted ? allowed("delete") && <button disabled={disabled} onClick={() => {
        apply("restore");
      }}>Restore</button> : (
        <>
          {allowed("edit") && <Popover label="Tag" disabled={disabled}>
            {(close) => <TagForm apply={apply} close={close} />}</Popover>}
          {allowed("delete") &&
            <button class="danger" disabled={disabled} onClick={remove}>Delete</button>}
        </>
      )}
      <span class={outcome?.bad === true ? "message failure" : "message quiet"} role="status"
        title={message}>{message}</span>
      {outcome === undefined || outcome.failed.length === 0 ? null
        : <Failures failed={outcome.failed} />}
      {children}
    </div>
  );
}
