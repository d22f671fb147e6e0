/* SPDX-License-Identifier: Apache-2.0 */
/* kept_files.h – reports what became of the files that trials wrote in their working
 * copies (core/work_files.h). */
#ifndef CLI_TABLES_KEPT_FILES_H
#define CLI_TABLES_KEPT_FILES_H

#include "base/json.h"
#include "base/strbuf.h"
#include "client/connection/where.h"

/* Appends how to fetch the files of the sweep's best trial, if it has any. `sweep` is
 * the response to `show`, and `name` refers to it in the command. */
void kept_files_locate(struct look *look,
                       const struct where *where,
                       const json_t *sweep,
                       const char *name,
                       struct strbuf *out);
/* Warns of files of the sweep that were discarded or that trials shared. */
void kept_files_warn(struct look *look, const json_t *sweep);
/* Suggests `reproduce` if files of `best`, a trial of the sweep `name`, are gone. */
void kept_files_warn_gone(struct look *look, const json_t *best, const char *name);

#endif
