/* SPDX-License-Identifier: Apache-2.0 */
/* tar.h – the headers of a package. Pure.
 *
 * Packages are named by the hash of their bytes, so the bytes must not depend on a
 * library's version: we write them ourselves, in the GNU form (names of any length and
 * any bytes), which every tar reads. Owner, group and time are 0. */
#ifndef PACKAGE_TAR_H
#define PACKAGE_TAR_H

#include <stdint.h>

#include "base/strbuf.h"
#include "package/scan.h"

#define TAR_BLOCK ((size_t)512)

/* What stands in front of the entry's content. */
void tar_add_header(struct strbuf *out, const struct scan_entry *entry);
/* Whether the block is the header of a file with this short name, and its size. */
bool tar_header_is_of(const char block[TAR_BLOCK],
                      const char *name,
                      uint64_t *size_out);
/* Zero bytes behind a content of that size. */
size_t tar_padding(uint64_t size);

#endif
