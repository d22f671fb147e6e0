/* SPDX-License-Identifier: Apache-2.0 */
/* sources.h – pins `continue` of a sweep file to the trials that it means now.
 * Blocking. */
#ifndef CLIENT_PROJECT_SOURCES_H
#define CLIENT_PROJECT_SOURCES_H

#include "client/project/spec_file.h"

#define ONE_CHECKPOINT_NOTE                                                            \
    "all runs of a continued trial start from one checkpoint, so their spread leaves " \
    "out the luck of the earlier training"

/* Rewrites file->text, unless it lacks that key or is pinned already. An unfinished
 * sweep of the file's name keeps its sources, unless `is_new`. Notes go to where->warn.
 */
enum err_code sources_pin(struct spec_file *file,
                          const struct where *where,
                          bool is_new,
                          struct err *err) MUST_USE;

/* The same for the cell with these values (TAG_CELL). Of a matrix, it continues the
 * cell that has them too. ERR_NOTFOUND: there is none, or it has no result. */
enum err_code sources_pin_cell(struct spec_file *file,
                               const char *values,
                               const struct where *where,
                               bool is_new,
                               struct err *err);

/* Fails if the trial, an object of `show`, has no files to pass on. */
enum err_code source_find_files(struct look *look,
                                const json_t *trial,
                                bool *were_deleted_out,
                                struct err *err);
/* The same, with a warning if retention has deleted some. */
enum err_code source_check_files(struct look *look,
                                 const json_t *trial,
                                 warn_fn *warn,
                                 struct err *err);

#endif
