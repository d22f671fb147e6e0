/* SPDX-License-Identifier: Apache-2.0 */
/* offload.h – moving the files of a home that nobody holds into its bucket, now. */
#ifndef STORE_S3_OFFLOAD_H
#define STORE_S3_OFFLOAD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"

struct offload_sums {
    uint64_t files, bytes;
};

/* Moves what waits, and says how far it is on stderr unless quiet. *out counts what was
 * moved, also after an error. The home must be locked. */
enum err_code offload_files(const char *home,
                            const char *home_id,
                            bool quiet,
                            struct offload_sums *out,
                            struct err *err) MUST_USE;

/* The same at the end of a command that has held the home: if it has a bucket and files
 * wait, moves them and says so. What cannot be moved waits for the next time. */
void offload_rest(const char *home, bool quiet);

#endif
