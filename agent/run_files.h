/* SPDX-License-Identifier: Apache-2.0 */
/* run_files.h – which files an attempt has logged, for its program to read back while
 * the coordinator does not have them, or is away. Pure. */
#ifndef AGENT_RUN_FILES_H
#define AGENT_RUN_FILES_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/json.h"
#include "package/blob.h"

struct run_files;

struct run_file {
    struct blob_hash hash;
    uint64_t size;
};

struct run_files *run_files_create(void) MUST_USE;
/* NULL allowed. */
void run_files_destroy(struct run_files *files);

/* `run`: the id of a run or logged model; `path`: below its artifacts. */
void run_files_put(struct run_files *files,
                   const char *run,
                   const char *path,
                   const struct run_file *file);
/* NULL: there is none, also when `files` is NULL. Borrowed until the next change. */
const struct run_file *
run_files_find(const struct run_files *files, const char *run, const char *path);
/* The file, or all that is below the folder of that name; "": all of the run's. */
void run_files_drop(struct run_files *files, const char *run, const char *path);
/* What lies directly in the folder, as {"files": [{"path", "is_dir", "file_size"}]}:
 * the form of MLflow's artifacts/list; {} when nothing does, or `files` is NULL. */
json_t *run_files_list(const struct run_files *files,
                       const char *run,
                       const char *folder) MUST_USE;

#endif
