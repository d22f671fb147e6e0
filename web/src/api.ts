// SPDX-License-Identifier: Apache-2.0
// Sends requests to the coordinator, or reads the data embedded in a report.
import { signal } from "@preact/signals";
import { connection, contact, isOffline, until } from "./connection";
import { reported, reportedFile } from "./report";

export type Json = null | boolean | number | string | Json[] | { [name: string]: Json };

export class ApiError extends Error {
  constructor(readonly status: number, message: string) {
    super(message);
  }
}

/** Behind one name there may be several coordinators, each with a path and a token of its own. */
const TOKEN_KEY = "winnow-token " + location.pathname;

/** A tab keeps the token while it is open, and tells it to new ones. So it is asked for once, and
 * is gone with the last tab: what a browser keeps for longer lies readable on the disk. */
const tabs = new BroadcastChannel(TOKEN_KEY);
const WANTED = { wanted: true };

function kept(): string {
  try {
    return sessionStorage.getItem(TOKEN_KEY) ?? "";
  } catch { // a browser that keeps nothing, or a report
    return "";
  }
}

function keep(text: string): void {
  try {
    sessionStorage.setItem(TOKEN_KEY, text);
  } catch {
    // Then it holds as long as the page.
  }
  token.value = text;
  tokenWanted.value = false;
}

/** The token, once it was asked for; "" while none is needed. */
export const token = signal(kept());
export const tokenWanted = signal(false);

/** In all tabs; "" forgets it. */
export function setToken(text: string): void {
  keep(text);
  tabs.postMessage(text);
}

tabs.onmessage = ({ data }: MessageEvent<unknown>): void => {
  if (typeof data === "string") {
    keep(data);
  } else if (token.value !== "" && !tokenWanted.value) {
    tabs.postMessage(token.value);
  }
};
if (token.value === "") {
  tabs.postMessage(WANTED);
}

const PREFIX = "api/winnow/v1/";
const TRACKING = "ajax-api/2.0/mlflow/";

async function request(path: string, init: RequestInit): Promise<Response> {
  const headers = new Headers(init.headers);
  const shown = token.value;
  if (shown !== "") {
    headers.set("X-Winnow-Token", shown); // a proxy's login may need Authorization, or remove it
  }
  const answer = await fetch(path, { ...init, headers });
  const isOurs = answer.headers.get("Content-Type")?.includes("json") === true;
  if ([502, 503, 504].includes(answer.status) && !isOurs) { // from a proxy
    throw new TypeError(`the proxy responded with status ${answer.status}`);
  }
  contact.time = Date.now();
  if (answer.status === 401 && shown === token.value) { // else another one is tried already
    tokenWanted.value = true;
  }
  if (!answer.ok) {
    const text = await answer.text();
    let message = text;
    try {
      message = (JSON.parse(text) as { message?: string }).message ?? text;
    } catch {
      // Not every refusal is JSON.
    }
    throw new ApiError(answer.status, message.trim());
  }
  return answer;
}

/** How many are under way. */
export const reads = signal(0);

export async function getChanges<T>(fields: Record<string, string>, signal?: AbortSignal):
Promise<T> {
  const path = PREFIX + "changes?" + new URLSearchParams(fields).toString();
  // Without a signal, it outlives a page that is being closed.
  return await (await request(path, signal ? { signal } : { keepalive: true })).json() as T;
}

/** A read waits for a lost connection to return, so that views keep their data and report nothing.
 * It fails only if it does so twice while the server responds to other requests. */
async function read<T>(attempt: () => Promise<T>): Promise<T> {
  for (let reachable = false; ;) {
    await until(() => !isOffline());
    reads.value++;
    try {
      return await attempt();
    } catch (error) {
      const again: boolean = reachable;
      if (!(error instanceof TypeError)) { // as which fetch reports network errors
        throw error;
      }
      reachable = await getChanges({}).then(() => true, () => false);
      if (reachable && again) {
        throw error;
      } else if (!reachable && !isOffline()) {
        connection.value = "lost";
        dispatchEvent(new Event("winnow-unreachable"));
      }
    } finally {
      reads.value--;
    }
  }
}

function fromReport<T>(path: string, fields: URLSearchParams): T | undefined {
  if (window.winnowReport === undefined) {
    return undefined;
  }
  const found = reported(window.winnowReport, path, fields);
  if (found === undefined) {
    throw new ApiError(404, "this data is not included in the report");
  }
  return found as T;
}

async function look<T>(prefix: string, path: string, fields: URLSearchParams,
                       signal: AbortSignal | undefined): Promise<T> {
  const found = fromReport<T>(path, fields);
  if (found !== undefined) {
    return found;
  }
  const whole = prefix + path + (fields.size > 0 ? "?" + fields.toString() : "");
  return read(async () => await (await request(whole, signal ? { signal } : {})).json() as T);
}

/** Looks something up, as get<Sweep[]>("sweeps"). */
export function get<T>(path: string, fields: Record<string, string | number> = {},
                       signal?: AbortSignal): Promise<T> {
  const query = new URLSearchParams(
    Object.entries(fields).map(([name, value]): [string, string] => [name, String(value)]));
  return look(PREFIX, path, query, signal);
}

/** The same in the part of the interface that MLflow's clients use. */
export function getTracking<T>(path: string, fields: [string, string][],
                               signal?: AbortSignal): Promise<T> {
  return look(TRACKING, path, new URLSearchParams(fields), signal);
}

/** A file of a run, or its first bytes. */
export async function getFile(run: string, path: string, bytes?: number): Promise<Blob> {
  if (window.winnowReport !== undefined) {
    return reportedFile(window.winnowReport, run, path);
  }
  const fields = new URLSearchParams({ run_uuid: run, path });
  const headers: Record<string, string> = bytes === undefined ? {}
    : { Range: `bytes=0-${bytes - 1}` };
  return read(async () => (await request("get-artifact?" + fields.toString(), { headers })).blob());
}

/** Where a browser finds it by itself, which it can only where no token is asked for. */
export function fileAddress(run: string, path: string): string {
  return "get-artifact?" + new URLSearchParams({ run_uuid: run, path }).toString();
}

async function send<T>(path: string, method: string, body: Json): Promise<T> {
  const answer = await request(path, {
    method,
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(body),
  });
  return await answer.json() as T;
}

/** Changes something. */
export function post<T>(path: string, body: Json = {}): Promise<T> {
  return send<T>(PREFIX + path, "POST", body);
}

/** A search of MLflow's API, which takes its fields in the body. */
export function searchTracking<T>(path: string, body: Json): Promise<T> {
  return read(() => send<T>(TRACKING + path, "POST", body));
}

/** The newest runs for which MLflow's filter holds. */
export async function searchRuns<T>(filter: string, limit: number): Promise<T[]> {
  const found = await searchTracking<{ runs?: T[] }>("runs/search", {
    experiment_ids: ["0"], filter, max_results: limit, order_by: ["attributes.start_time DESC"],
  });
  return found.runs ?? [];
}

/** The same in the part of the interface that MLflow's clients use. */
export function change(path: string, body: Json, method = "POST"): Promise<unknown> {
  return send(TRACKING + path, method, body);
}
