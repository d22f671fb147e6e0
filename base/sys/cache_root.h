/* SPDX-License-Identifier: Apache-2.0 */
/* cache_root.h – which folder the agents of a machine share as their cache (cache.h),
 * and what it holds. */
#ifndef BASE_SYS_CACHE_ROOT_H
#define BASE_SYS_CACHE_ROOT_H

#include "base/compiler.h"
#include "base/err.h"

#include <stddef.h>
#include <stdint.h>

#define CACHE_BYTES_DEFAULT ((uint64_t)20 * 1024 * 1024 * 1024)

/* Fails unless the directory is ours and writable, or can be created. */
enum err_code cache_root_check(const char *root, struct err *err);

/* Commands without --cache-size keep to the limit of the last agent that started. */
void cache_root_record_limit(const char *root, uint64_t bytes);
uint64_t cache_root_limit(const char *root);

/* The folder that the user names (`given`), which must be one that we may write and
 * that is ours, or made: what agents of another user put there would be run as ours.
 * Without a name (NULL) $XDG_CACHE_HOME/winnow or ~/.cache/winnow, and where these
 * cannot be used, said in the log, work_dir/cache. Nothing is made yet. *root_out is
 * owned. */
enum err_code cache_root_choose(const char *given,
                                const char *work_dir,
                                char **root_out,
                                struct err *err);

struct cache_usage {
    size_t entries; /* projects, inputs and environments that are whole */
    uint64_t bytes;
};
/* All zero when there is no cache yet. */
void cache_root_usage(const char *root, struct cache_usage *usage_out);

#endif
