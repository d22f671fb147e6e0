// SPDX-License-Identifier: Apache-2.0
// Splits a log into blocks of complete lines. Old blocks never change, so the browser only lays out
// new lines.

interface Block {
  /** Counted from the first that came. */
  number: number;
  text: string;
}

export type Lines = readonly Block[];

export const NOTHING: Lines = [];

const BLOCK = 16_000;
const TROUBLE = /error|exception|traceback|fatal|\bnan\b|segmentation|killed/i;

/** The last block grows until it is full; whole ones at the front go when there are more than
 * `most` characters. */
export function append(lines: Lines, text: string, most: number): Lines {
  const last = lines.at(-1) ?? { number: 0, text: "" };
  const blocks = lines.slice(0, -1);
  let { number } = last;
  let rest = last.text + text;
  for (let end = rest.indexOf("\n", BLOCK); end >= 0; end = rest.indexOf("\n", BLOCK)) {
    blocks.push({ number, text: rest.slice(0, end + 1) });
    rest = rest.slice(end + 1);
    number++;
  }
  blocks.push({ number, text: rest });
  let size = blocks.reduce((sum, block) => sum + block.text.length, 0);
  while (size > most && blocks.length > 1) {
    size -= blocks.shift()?.text.length ?? 0;
  }
  return blocks;
}

/** The first line that looks like one: its block, and how far down in it. */
export function trouble(lines: Lines): { block: number; share: number } | undefined {
  for (const [block, { text }] of lines.entries()) {
    const at = text.search(TROUBLE);
    if (at >= 0) {
      const count = (part: string): number => part.split("\n").length;
      return { block, share: (count(text.slice(0, at)) - 1) / count(text) };
    }
  }
  return undefined;
}
