// SPDX-License-Identifier: Apache-2.0
// Lengths for `style`, to which Preact adds no unit.

export const px = (length: number | undefined): string | undefined =>
  length === undefined ? undefined : `${length}px`;
