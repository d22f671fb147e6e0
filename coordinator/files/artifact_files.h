/* SPDX-License-Identifier: Apache-2.0 */
/* artifact_files.h – HOME/artifacts as a whole: its size, garbage collection and free
 * space. Blocking; for the thread pool. */
#ifndef COORDINATOR_FILES_ARTIFACT_FILES_H
#define COORDINATOR_FILES_ARTIFACT_FILES_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "package/blob.h"

struct store_reader;

/* HOME/artifacts (mem_free). */
char *artifact_files_dir(const char *home) MUST_USE;

struct blob_hashes {
    VEC(struct blob_hash) items;
};
/* The index of the hash, or the length if it is not there. */
size_t blob_hashes_find(const struct blob_hashes *hashes, const struct blob_hash *hash);

/* Removes files that no run references, including partial and offloaded ones. Only for
 * `winnow gc`: after store.db was lost or replaced, they may be the only copies. */
struct artifact_collection {
    const char *home;
    struct store_reader *reader;
    bool dry_run;
    int64_t before_ms;     /* local files that were written later stay */
    uint64_t files, bytes; /* removed so far */
};

/* Returns the size of all complete local files, except those in `skip`, and runs the
 * collection unless it is NULL. */
uint64_t artifact_files_tidy(const char *home,
                             struct artifact_collection *gc,
                             const struct blob_hashes *skip);
/* Gives a file in `dir` the name of its real hash. */
enum err_code artifact_files_rename(const char *dir,
                                    const char *path,
                                    const struct blob_hash *hash,
                                    struct err *err);

/* The whole file is kept: here, or in the home's bucket. */
bool artifact_files_have(const char *home, const struct blob_hash *hash);

/* No run has the file any more. */
void artifact_files_release(const char *home, const struct blob_hash *hash);

/* Leaves word why the file is not here, for those who ask for it; NULL takes it back.
 * `dir` is where it arrives. Best effort. */
void artifact_files_refuse(const char *dir,
                           const struct blob_hash *hash,
                           const char *why);

#define NO_ARTIFACT_SPACE "the home's disk has no free space for artifacts"
/* The disk's free bytes, without those that are reserved for the database. */
uint64_t artifact_files_room(const char *home);
/* ERR_FULL unless so many fit there. */
enum err_code artifact_files_fit(const char *home, uint64_t bytes, struct err *err);

/* ERR_FULL unless so many more bytes fit the quota (0: none). Counts the directory. */
enum err_code artifact_files_fit_quota(const char *home,
                                       uint64_t quota,
                                       uint64_t bytes,
                                       struct err *err);

/* The verb of clients that is answered with the bytes themselves. */
#define ARTIFACT_READ_VERB "artifact_bytes"
/* Most of them at once. */
#define ARTIFACT_READ_MAX ((size_t)4 * 1024 * 1024)
struct artifact_piece {
    struct blob_hash hash;
    uint64_t offset;
    size_t limit;
};
/* {"hash", "offset", "limit"?} */
enum err_code
artifact_piece_parse(const json_t *args, struct artifact_piece *out, struct err *err);
/* Appends up to `limit` bytes of the file from offset on; none: it ends there.
 * ERR_NOTFOUND: its bytes are not here. */
enum err_code artifact_read(const char *home,
                            const struct artifact_piece *piece,
                            struct strbuf *out,
                            struct err *err);

#endif
