/* SPDX-License-Identifier: Apache-2.0 */
/* init_files.h – finds the sweep file that belongs to a line of `winnow init --run`. */
#ifndef CLI_INIT_FILES_H
#define CLI_INIT_FILES_H

#include "client/init/init.h"

/* Lookups are among the YAML files in the directory of `beside`. Results are owned, and
 * NULL if there is none. */

/* The file that this very line wrote; `beside` itself comes first. */
char *init_file_with_title(const char *beside, const char *title) MUST_USE;
/* A sweep file other than `beside` whose sweep has this name. */
char *init_file_with_name(const char *beside, const char *name) MUST_USE;
/* The `name` in the text of a sweep file. */
char *init_file_name(const char *text) MUST_USE;

/* A record has what `init` observed and wrote. Lines that differ only in their ranges
 * have the same path for it; owned. */
char *init_record_path(const struct infer_input *typed) MUST_USE;
/* NULL if there is none, or its file is gone. `title` is that of the present line. */
json_t *init_record_load(const char *path, const char *title) MUST_USE;
/* `is_answered`: the user chose the draft's objective. */
void init_record_save(const char *path,
                      const struct infer_input *input,
                      const struct infer_result *draft,
                      bool is_answered);
/* Makes the input borrow the record's observations and answers. Fails if its file was
 * edited in more than its number of trials. */
enum err_code
init_record_apply(const json_t *record, struct infer_input *input, struct err *err);

#endif
