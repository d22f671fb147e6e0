// SPDX-License-Identifier: Apache-2.0
// The end of a list of which only the start is shown.
import type { JSX } from "preact";

interface Props {
  shown: number;
  total: number;
  onMore: () => void;
}

export function More({ shown, total, onMore }: Props): JSX.Element | null {
  return shown >= total ? null : (
    <p class="more quiet">
      {shown.toLocaleString("en-US")} of {total.toLocaleString("en-US")} shown{" "}
      <button onClick={onMore}>Show more</button>
    </p>
  );
}
