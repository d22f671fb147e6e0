/* SPDX-License-Identifier: Apache-2.0 */
/* depot.h – bytes of files that the coordinator does not have yet, by their hash, in a
 * folder of the agent. They outlive the agent; the folder itself says what is there.
 * A staged file (core/work_files.h) is there as a symbolic link.
 * Blocking; one thread, but for the folder of depot_new_dir. */
#ifndef AGENT_DEPOT_H
#define AGENT_DEPOT_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/compiler.h"
#include "base/err.h"
#include "package/blob.h"

#define DEPOT_NAME "depot" /* in the work directory */

struct depot;

typedef void (*depot_found_fn)(void *ctx, const struct blob_hash *hash, uint64_t size);

/* Opens (or makes) the folder, tells of everything in it. bytes_max bounds it. */
enum err_code depot_open(const char *dir,
                         uint64_t bytes_max,
                         depot_found_fn found,
                         void *ctx,
                         struct depot **depot_out,
                         struct err *err);
/* NULL allowed. The files stay. */
void depot_close(struct depot *depot);

/* Where files are made that may come in; emptied when the depot is opened. Borrowed. */
const char *depot_new_dir(const struct depot *depot);
/* Bytes that may come in now: never all that the disk has left. */
uint64_t depot_room(const struct depot *depot);
/* Takes the file over by its name. The same bytes twice are there once. */
enum err_code depot_add(struct depot *depot,
                        const struct blob_hash *hash,
                        const char *path,
                        struct err *err);
/* Up to n bytes at offset; what was read, or -1. */
ssize_t depot_read(const struct depot *depot,
                   const struct blob_hash *hash,
                   uint64_t offset,
                   void *bytes,
                   size_t n);
/* The whole file, open for reading; -1: it is not here. */
int depot_file(const struct depot *depot, const struct blob_hash *hash) MUST_USE;
void depot_drop(struct depot *depot, const struct blob_hash *hash);

/* Files are numbered from 1 as they are found or added. Calls fn for those above
 * `after` that are still here. */
typedef void (*depot_file_fn)(void *ctx,
                              const struct blob_hash *hash,
                              const char *path);
void depot_each(const struct depot *depot, uint64_t after, depot_file_fn fn, void *ctx);
/* The highest number of a file that is here; 0: there is none. */
uint64_t depot_newest(const struct depot *depot);

/* Makes its folders again, after somebody removed them with the files. */
enum err_code depot_renew(struct depot *depot, struct err *err);

/* Removes an entry, and the staged file that it links to. */
void depot_unlink(const char *path);
/* Files in the depot `dir` that a killed agent had not reported yet. */
bool depot_has_unfinished(const char *dir);
void depot_remove_unfinished(const char *dir);

#endif
