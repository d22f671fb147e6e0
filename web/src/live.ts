// SPDX-License-Identifier: Apache-2.0
// Follows the changes of the store, and schedules the reloads of everything on the screen.
// A browser opens only six connections to a server, so one tab waits for changes for all tabs.
import { batch, effect, signal } from "@preact/signals";
import { ApiError, getChanges, reads, token } from "./api";
import { connection, contact, isOffline } from "./connection";

/** Between two requests for changes, and between two attempts to reconnect. */
const PAUSE_MS = 500;
const RETRY_MS = 2000;
/** The server responds within 25 s, even without a change. */
const SILENCE_MS = 35_000;
/** The final state is complete when no tab has sent a request for this long. */
const QUIET_MS = 300;

interface Changes {
  version: number;
  closing: boolean;
  /** Only from a coordinator that a command has started. */
  home?: string;
}

/** The server's last response. */
export const changes = signal<Changes | undefined>(undefined);
/** Grows when everything must be reloaded immediately. */
const urgent = signal(0);
const hidden = signal(document.hidden);

export const sleep = (ms: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, ms));

/** `final`: the final state is loaded. `busy`: a tab still loads it. */
type News = Changes | "lost" | "refused" | "final" | "busy";

const tabs = new BroadcastChannel("winnow-changes " + location.pathname);
/** The tab that began last leads. */
let lead = { since: 0, end: new AbortController() };
let watchdog = 0;
let busyAt = 0;

function receive(news: News): void {
  if (news === "busy") {
    busyAt = Date.now();
  } else if (news === "refused") { // the views report it
    connection.value = "live";
  } else if (typeof news === "string") {
    connection.value = news === "final" || connection.value === "closed" ? "closed" : "lost";
  } else {
    contact.time = Date.now();
    batch(() => {
      urgent.value += Number(news.closing || isOffline());
      changes.value = news;
      connection.value = news.closing ? "closing" : "live";
    });
  }
}

/** `stay` makes the server wait longer, and is false if it has not. */
async function loadFinalState(stay: () => Promise<boolean>): Promise<void> {
  busyAt = Date.now();
  do {
    await sleep(QUIET_MS / 2);
  } while ((reads.value > 0 || Date.now() - busyAt < QUIET_MS) && await stay());
}

/** Requests changes until another tab takes over. */
async function takeLead(): Promise<void> {
  lead.end.abort();
  clearTimeout(watchdog);
  const { since, end } = lead = { since: Date.now() + Math.random(), end: new AbortController() };
  const page = String(since);
  const publish = (news: News): void => {
    receive(news);
    tabs.postMessage({ since, news });
  };
  const request = (fields: Record<string, string>): Promise<Changes | "lost" | "refused"> =>
    getChanges<Changes>({ page, ...fields },
      AbortSignal.any([end.signal, AbortSignal.timeout(SILENCE_MS)])).catch((error: unknown) =>
      (error instanceof ApiError ? "refused" : "lost"));
  end.signal.onabort = () => void getChanges({ page, leave: "1" }).catch(() => undefined);
  for (let news = await request({}); !end.signal.aborted;) {
    publish(news);
    if (typeof news === "string") {
      await sleep(news === "lost" ? RETRY_MS : SILENCE_MS / 2);
      news = await request({});
    } else if (news.closing) {
      await loadFinalState(async () => typeof await request({}) !== "string");
      const last = await request({ after: String(news.version), leave: "1" });
      if (typeof last !== "string" && last.version === news.version) {
        publish("final");
      }
      news = connection.value === "closed" ? "lost" : last;
    } else {
      await sleep(PAUSE_MS);
      news = await request({ after: String(news.version) });
    }
  }
}

export function watchChanges(): void {
  const takeOver = (): void => void takeLead();
  tabs.onmessage = ({ data }: MessageEvent<{ since: number; news?: News }>): void => {
    if (data.news === undefined) { // the leading tab was closed
      takeOver();
    } else if (data.news === "busy") {
      receive(data.news);
    } else if (data.since > lead.since) {
      lead.end.abort();
      clearTimeout(watchdog);
      watchdog = window.setTimeout(takeOver, SILENCE_MS + RETRY_MS); // it may freeze or crash
      receive(data.news);
    }
  };
  token.subscribe(takeOver);
  reads.subscribe(() => {
    if (connection.peek() === "closing") {
      receive("busy");
      tabs.postMessage({ since: 0, news: "busy" });
    }
  });
  addEventListener("pagehide", () => {
    if (!lead.end.signal.aborted) {
      lead.end.abort();
      tabs.postMessage({ since: 0 });
    }
  });
  addEventListener("pageshow", ({ persisted }) => void (persisted && takeLead()));
  for (const event of ["offline", "online", "winnow-unreachable"]) {
    addEventListener(event, takeOver);
  }
  document.addEventListener("visibilitychange", () => (hidden.value = document.hidden));
}

export const FAST_MS = 500;
export const NORMAL_MS = 2000;
/** For data that costs the server much. */
export const SLOW_MS = 15_000;

export interface Pace {
  /** The shortest pause between two reloads. `Infinity`: the data never changes. */
  pause?: number;
  /** For data that also changes without the store: the longest pause, unless it is 0. */
  every?: number;
}

/** Runs `task` now, and again after each change of the store, until `end`. A slow task lengthens
 * the pause, to spare the server. `pace` is read after each run. */
export async function follow(task: () => Promise<void>, end: AbortSignal,
                             pace: () => Pace = () => ({})): Promise<void> {
  while (!end.aborted) {
    const seen = { version: changes.peek()?.version, urgent: urgent.peek(), start: Date.now() };
    await task();
    const { pause = NORMAL_MS, every = 0 } = pace();
    if (pause === Infinity || window.winnowReport !== undefined) {
      return;
    }
    const done = Date.now();
    const least = (done - seen.start) * (pause < SLOW_MS ? 4 : 20);
    const { promise, resolve } = Promise.withResolvers<unknown>();
    end.onabort = resolve;
    const stop = effect(() => {
      const wait = Math.min(changes.value?.version === seen.version ? Infinity : pause,
        every > 0 && connection.value !== "closing" ? every : Infinity);
      if (urgent.value !== seen.urgent) { // without a timer, which a hidden tab delays
        resolve(undefined);
      }
      const timer = wait === Infinity ? 0 : window.setTimeout(resolve,
        done + Math.max(wait, least) * (hidden.value ? 10 : 1) - Date.now());
      return () => {
        clearTimeout(timer);
      };
    });
    await (end.aborted as boolean ? undefined : promise);
    stop();
  }
}
