/* SPDX-License-Identifier: Apache-2.0 */
/* scratch.h – scratch folders of attempts (WINNOW_TMP), with the file of parameters and
 * an empty folder for artifacts.
 *
 * Making and removing a folder and a file costs a millisecond on a busy journalling
 * file system, more than a trivial trial itself. So a folder that a trial left as it
 * found it is used again, and costs nothing but the new text of its file. */
#ifndef AGENT_PROCESS_SCRATCH_H
#define AGENT_PROCESS_SCRATCH_H

#include "agent/process/directories.h"
#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/times.h"

#include <stddef.h>

struct uv_loop_s;
struct scratch_pool;

/* What has been kept for longer is checked again before it is used. */
#define SCRATCH_TRUST_MS 100

/* A folder with a file and a folder. Paths are owned by it. */
struct scratch {
    char *dir;
    char *params_path;
    char *artifacts_dir;
    size_t params_len;      /* bytes of the file as we left it */
    struct stamp dir_stamp; /* while both hold, no name came or went */
    struct stamp artifacts_stamp;
    struct mono kept_at;
};

/* `parent` exists and is empty of folders with a number as name. */
struct scratch_pool *scratch_pool_create(struct uv_loop_s *loop,
                                         const char *parent) MUST_USE;
/* Removes the folders kept. NULL allowed. */
void scratch_pool_destroy(struct scratch_pool *pool);

/* A folder that holds nothing but these, with `params` in its file. */
enum err_code scratch_take(struct scratch_pool *pool,
                           struct str params,
                           struct scratch **scratch_out,
                           struct err *err);
/* Makes again what somebody removed of it. */
enum err_code
scratch_renew(struct scratch *scratch, struct str params, struct err *err);
/* The trial put something into the folder for artifacts. */
bool scratch_has_artifacts(const struct scratch *scratch);
/* The attempt is over: keeps the folder or has it removed on the thread pool. */
void scratch_release(struct scratch_pool *pool, struct scratch *scratch);

/* Lets go of what it keeps, after somebody removed the parent folder. */
void scratch_pool_renew(struct scratch_pool *pool);

#endif
