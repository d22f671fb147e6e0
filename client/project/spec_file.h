/* SPDX-License-Identifier: Apache-2.0 */
/* spec_file.h – a sweep file, its project's folder and the MLproject file there. */
#ifndef CLIENT_PROJECT_SPEC_FILE_H
#define CLIENT_PROJECT_SPEC_FILE_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "client/connection/where.h"
#include "client/project/project_source.h"
#include "coordinator/engine/event.h"
#include "core/spec/sweep_spec.h"

#include <stddef.h>

/* All owned; those of mlproject are NULL when the project has no such file. */
struct spec_file {
    char *text;
    size_t text_len;
    char *source;    /* the path as the user wrote it, for messages */
    char *directory; /* absolute folder of the file */
    char *mlproject;
    size_t mlproject_len;
    char *mlproject_source;
    struct project_source project; /* folder NULL: not on this machine */
    bool is_local; /* the coordinator, and any pool of the command line, see `directory`
                    */
    bool is_model; /* the project is a model's directory, whose package must not depend
                      on times */
    bool config_changed; /* the text had another hash for its base config file */
    /* Borrowed, and set only for a step of a workflow: */
    const char *const *left_out; /* paths that are not code, written like an input's */
    size_t left_out_len;
    const char *code_hash; /* the code_version that the package must have */
    /* After spec_file_read_imports: */
    char *imports, *imports_error; /* as in struct ev_submit */
    json_t *import_lines;          /* describe what was read */
};

/* Reads both files; a project from git or an archive is brought here first. ERR_INVALID
 * when the sweep file's own project path cannot be made out, with its position. */
enum err_code spec_file_read(const char *path, struct spec_file *out, struct err *err);
/* A new file for a sweep that lives in `directory`: "-" is standard input, and
 * MLproject is looked for where the sweep's project is. A folder that is not there has
 * none. */
enum err_code spec_file_read_for(const char *path,
                                 const char *directory,
                                 struct spec_file *out,
                                 struct err *err);
/* Adds `project` to a file that has no command, but an MLproject file beside it. The
 * key is stored, because a sweep with neither is an ask-tell study. `stored` is the
 * text of the sweep that the file is for, or NULL; a study stays one. */
void spec_file_use_mlproject(struct spec_file *file, const char *stored);
/* As spec_file_read_for, for a text that is not in a file (copied). */
enum err_code spec_file_from_text(const char *text,
                                  const char *source,
                                  const char *directory,
                                  struct spec_file *out,
                                  struct err *err);
/* Parses and checks with the samplers of this program, and whether the project's
 * folder, if it is here, has the files that the command names, and its config file the
 * parameters. Of several faults in the file all but the last go to `warn` (may be
 * NULL), and *err is the last. */
enum err_code spec_file_parse(const struct spec_file *file,
                              warn_fn *warn,
                              struct sweep_spec **out,
                              struct err *err);
/* Reads the results that `import` of the file names, for spec_file_submit. They are not
 * needed to resume a sweep: if one of this name exists and `force_new` is false, an
 * error is left to the coordinator, which reports it only if it has to create a sweep.
 */
enum err_code spec_file_read_imports(struct spec_file *file,
                                     const struct sweep_spec *spec,
                                     const struct where *where,
                                     bool force_new,
                                     struct err *err);
/* Reports what was imported, if `status` of the response to the submission is
 * "created".
 */
void spec_file_report_imports(const struct spec_file *file,
                              const char *status,
                              warn_fn *warn);
/* What coordinator_submit wants; borrowed from the file. */
struct ev_submit spec_file_submit(const struct spec_file *file, bool force_new);
void spec_file_fini(struct spec_file *file);
#define AUTO_SPEC_FILE CLEANUP(spec_file_fini)

#endif
