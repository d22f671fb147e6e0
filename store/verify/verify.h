/* SPDX-License-Identifier: Apache-2.0 */
/* verify.h – checks that a home has every artifact and package that its store names,
 * with the right bytes (`winnow doctor`, `winnow backup`). Reads all of them, so it
 * takes a while. Blocking. */
#ifndef STORE_VERIFY_VERIFY_H
#define STORE_VERIFY_VERIFY_H

#include "base/base.h"

struct db;
struct store_reader;

/* Both texts have one line for each finding. */
struct verification {
    struct strbuf damage;   /* data is missing or wrong */
    struct strbuf warnings; /* files that may be missing for a harmless reason */
    uint64_t files, bytes;  /* that were found intact */
    uint64_t pending;       /* files that have not arrived yet */
    uint64_t unchecked;     /* files in the bucket that were not checked */
};

void verification_init(struct verification *result);
void verification_fini(struct verification *result);
#define AUTO_VERIFICATION CLEANUP(verification_fini)

/* Checks a file that is in the home's bucket: ERR_OK, ERR_NOTFOUND or ERR_CORRUPT; any
 * other code means that it was not checked. */
typedef enum err_code (*verify_offloaded_fn)(void *ctx, const char *hash);

/* Checks the files of the reader's home, which may be in use. An error means that the
 * check itself failed. */
enum err_code verify_files(struct store_reader *reader,
                           verify_offloaded_fn offloaded,
                           void *ctx,
                           struct verification *result,
                           struct err *err);

/* An artifact's run, path and short hash, as findings name it. Owned. */
char *verify_artifact_name(struct store_reader *reader, const char *hash) MUST_USE;

/* Adds the files that a snapshot of the origin's database names and `copy` lacks, and
 * notes those that the origin has not received yet. False: the origin has removed one
 * meanwhile, so a new snapshot is needed. */
bool verify_complete_backup(const char *copy,
                            const char *origin,
                            struct db *snapshot) MUST_USE;

/* Checks the database and the files of `copy`, which was just made of the home `origin`
 * and which nobody else uses; its schema is left as it is. A file that is intact only
 * in the origin, such as one that arrived meanwhile, is copied again. */
enum err_code verify_backup(const char *copy,
                            const char *origin,
                            struct verification *result,
                            struct err *err);

#endif
