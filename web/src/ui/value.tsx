// SPDX-License-Identifier: Apache-2.0
// A parameter's or a metric's value, with all its digits on hover.
import type { JSX } from "preact";
import { cell, exact } from "../format";

interface Props {
  value: unknown;
  /** From `apart`, where the value is compared with others. */
  text?: string | undefined;
}

export function Value({ value, text = cell(value) }: Props): JSX.Element {
  return <span class="value" title={exact(value)}>{text}</span>;
}
