/* SPDX-License-Identifier: Apache-2.0 */
/* seal.h – whether an unpacked project is still as it was, without reading its files.
 * Blocking; any thread. */
#ifndef PACKAGE_SEAL_H
#define PACKAGE_SEAL_H

#include "base/compiler.h"
#include "base/err.h"
#include "package/blob.h"

#include <stdint.h>

/* A hash over names, sizes, times, modes and links' targets: another one means that
 * something was changed, added or removed. What packing leaves out does not count
 * (`__pycache__` may come by itself). bytes_out: what the files take on disk. */
enum err_code package_seal(const char *folder,
                           struct blob_hash *seal_out,
                           uint64_t *bytes_out,
                           struct err *err);

#endif
