// SPDX-License-Identifier: Apache-2.0
// The state of the connection to the server, which all views share.
import { computed, effect, signal } from "@preact/signals";

/** `closing`: the server waits for the page to load the final state. `closed`: it has. */
export const connection = signal<"connecting" | "live" | "lost" | "closing" | "closed">(
  window.winnowReport === undefined ? "connecting" : "live");

export const isConnecting = computed(() => connection.value === "connecting");
export const isOffline = (): boolean => ["lost", "closed"].includes(connection.value);

/** When the server last responded. */
export const contact = { time: Date.now() };

const clock = signal(Date.now());
setInterval(() => (clock.value = Date.now()), 1000);

/** The time for the durations of running runs. It renders its caller again each second, and
 * stands still without a connection. */
export function now(): number {
  return isOffline() ? contact.time : Math.max(clock.value, Date.now());
}

/** Resolves when `condition`, which reads signals, holds. */
export async function until(condition: () => boolean): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const stop = effect(() => {
    if (condition()) {
      resolve(undefined);
    }
  });
  await promise;
  stop();
}
