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

/* Fails if the trial, an object of `show`, has no files to pass on. */
enum err_code source_check_files(struct look *look,
                                 const json_t *trial,
                                 warn_fn *warn,
                                 struct err *err) MUST_USE;

#endif
