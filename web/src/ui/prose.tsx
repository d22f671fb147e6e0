// SPDX-License-Identifier: Apache-2.0
// Text that may wrap anywhere, except within its numbers.
import type { JSX } from "preact";

/** Not digits within a word, such as a hash, and not so many that they could widen the page. */
const NUMBER =
  /((?<![\w.])-?\d{1,20}(?:,\d{3}){0,5}(?:\.\d{1,22})?(?:e[+-]?\d{1,3})?(?: %)?(?!\w))/;

export function Prose({ text = "" }: { text: string | undefined }): JSX.Element {
  return <>{text.split(NUMBER).map((part, i) =>
    (i % 2 === 0 ? part : <span key={i} class="unbroken">{part}</span>))}</>;
}
