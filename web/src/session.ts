// SPDX-License-Identifier: Apache-2.0
// Who the user is and what they may do. This only affects controls; the server decides.
import { signal } from "@preact/signals";
import { ApiError, get, getTracking, token } from "./api";
import { follow, NORMAL_MS, SLOW_MS } from "./live";
import { useLoad } from "./load";
import { getRun } from "./run/tracked";

export type Action = "edit" | "delete" | "grant" | "run";

export interface Identity {
  name: string;
  kind: string;
  admin: boolean;
  read_only: boolean;
  groups: string[];
  has_users: boolean;
  can: { operate: boolean };
  /** `experiment:*`, `model:*`, and the objects for which other rights apply. */
  permissions: { object: string; actions: string[] }[];
  /** Only from `winnow ui`: the requests that it cannot carry out now, with the reason. */
  unavailable?: Record<string, string>;
  /** Only from `winnow ui`: its home, while that is writable and no command runs there. */
  idle_home?: string;
}

/** Undefined in a report, and until the server has accepted the user. */
export const me = signal<Identity | undefined>(undefined);

async function refresh(): Promise<void> {
  const presented = token.peek();
  const found = await getTracking<Identity>("access/whoami", []).catch((error: unknown) =>
    (error instanceof ApiError && error.status === 401 ? undefined : me.peek()));
  if (presented === token.peek() && JSON.stringify(found) !== JSON.stringify(me.peek())) {
    me.value = found;
  }
}

/** Loads the identity for each new token, and again when rights may have changed. */
export function watchIdentity(): void {
  token.subscribe(() => {
    me.value = undefined;
    void refresh();
  });
  for (const event of ["hashchange", "focus"]) {
    addEventListener(event, () => {
      if (me.peek()?.has_users !== false) {
        void refresh();
      }
    });
  }
  void follow(async () => { // coordinators come and go, and the server may be another by now
    await (me.peek() && refresh());
  }, new AbortController().signal, () => ({ pause: me.peek()?.unavailable ? NORMAL_MS : SLOW_MS }));
}

/** `request` is a name in core/requests.def; "track" is any change through MLflow's API. */
export function whyUnavailable(request: string): string | undefined {
  return me.value?.unavailable?.[request];
}

/** Attributes that disable a control, with the reason, while its request is unavailable. */
export function availability(request: string): { disabled?: true; title?: string } {
  const title = whyUnavailable(request);
  return title === undefined ? {} : { disabled: true, title };
}

export function may(action: Action, scope: "experiment" | "model", name: string): boolean {
  const find = (object: string): { actions: string[] } | undefined =>
    me.value?.permissions.find((entry) => entry.object === `${scope}:${object}`);
  return (find(name) ?? find("*"))?.actions.includes(action) ?? false;
}

/** Whether a list such as ["alice", "@leads"] includes the user. */
export function includesMe(subjects: string[]): boolean {
  const user = me.value;
  return user?.kind === "user" && ["everybody", user.name, ...user.groups.map((name) => "@" + name)]
    .some((subject) => subjects.includes(subject));
}

async function experimentName(id: string, signal: AbortSignal): Promise<string> {
  const { experiment } = await getTracking<{ experiment: { name: string } }>("experiments/get",
    [["experiment_id", id]], signal);
  return experiment.name;
}

/** Tells whether an action is allowed in at least one of the experiments. */
export function useExperimentRights(ids: string[]): (action: Action) => boolean {
  const differ = me.value?.permissions.some(({ object }) =>
    object.startsWith("experiment:") && object !== "experiment:*") ?? false;
  const { data = [] } = useLoad((signal) => Promise.all(
    (differ ? ids : []).map((id) => experimentName(id, signal))), [differ, ids.join()]);
  return (action) => (differ ? data : ["*"]).some((name) => may(action, "experiment", name));
}

/** `control`: pause and stop. `run`: start trials. `id` is undefined if it is no sweep. */
export function useSweepRights(id: string | undefined): { control: boolean; run: boolean } {
  const user = me.value;
  const needed = user?.kind === "user" && id !== undefined;
  const { data } = useLoad(async (signal) => (needed ? await Promise.all([getRun(id, signal),
    get<{ owner?: string }>(`sweeps/${id}`, {}, signal)]) : undefined), [needed, id]);
  const allowed = useExperimentRights(data === undefined ? [] : [data[0].info.experiment_id]);
  const owns = needed && !user.read_only && data?.[1].owner === user.name;
  return { control: owns || allowed("grant"), run: allowed("run") };
}
