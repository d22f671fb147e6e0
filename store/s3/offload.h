/* SPDX-License-Identifier: Apache-2.0 */
/* offload.h – uploads a home's pending files to its bucket while no coordinator runs.
 */
#ifndef STORE_S3_OFFLOAD_H
#define STORE_S3_OFFLOAD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/warn.h"

struct offload_sums {
    uint64_t files, bytes;
};

/* The caller must hold the home's lock. `warn` gets warnings, from any thread, and
 * progress lines unless `quiet`. *out counts what was uploaded, also after an error. */
enum err_code offload_files(const char *home,
                            const char *home_id,
                            bool quiet,
                            warn_fn *warn,
                            struct offload_sums *out,
                            struct err *err) MUST_USE;

/* The same for a command that has just released the home. Does nothing without a bucket
 * or pending files. Files that fail stay pending, with a warning. */
void offload_rest(const char *home, bool quiet, warn_fn *warn);

#endif
