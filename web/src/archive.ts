// SPDX-License-Identifier: Apache-2.0
// Writes files as a tar archive, in the GNU format, which allows names of any length.

const BLOCK = 512;
const NAME_BYTES = 100;
/** The offsets of a header's fields. */
const FIELDS = { mode: 100, owner: 108, group: 116, size: 124, time: 136, checksum: 148, type: 156,
  magic: 257 };

function header(name: Uint8Array, type: string, size: number): Uint8Array<ArrayBuffer> {
  const block = new Uint8Array(BLOCK);
  const put = (field: keyof typeof FIELDS, text: string): void => {
    block.set(new TextEncoder().encode(text), FIELDS[field]);
  };
  block.set(name.subarray(0, NAME_BYTES));
  put("mode", "0000644");
  put("owner", "0000000");
  put("group", "0000000");
  put("size", size.toString(8).padStart(11, "0"));
  put("time", Math.floor(Date.now() / 1000).toString(8));
  put("type", type);
  put("magic", "ustar  ");
  put("checksum", " ".repeat(8));
  put("checksum", block.reduce((sum, byte) => sum + byte).toString(8).padStart(6, "0") + "\0");
  return block;
}

function entry(name: Uint8Array, type: string, content: Blob): BlobPart[] {
  return [header(name, type, content.size), content,
    new Uint8Array((BLOCK - content.size % BLOCK) % BLOCK)];
}

export function tar(files: { path: string; content: Blob }[]): Blob {
  const parts = files.flatMap(({ path, content }) => {
    const name = new TextEncoder().encode(path);
    return [...(name.length < NAME_BYTES ? [] : entry(name, "L", new Blob([path, "\0"]))),
      ...entry(name, "0", content)];
  });
  return new Blob([...parts, new Uint8Array(2 * BLOCK)], { type: "application/x-tar" });
}
