// SPDX-License-Identifier: Apache-2.0
import type { JSX } from "preact";

/** Why a view has nothing to show. */
export function Failure({ error }: { error: Error }): JSX.Element {
  return <p class="notice bad failure" role="alert">{error.message}</p>;
}
