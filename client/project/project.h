/* SPDX-License-Identifier: Apache-2.0 */
/* project.h – packages a sweep's project, and compares it with the stored one. */
#ifndef CLIENT_PROJECT_PROJECT_H
#define CLIENT_PROJECT_PROJECT_H

#include "base/base.h"
#include "base/warn.h"
#include "client/connection/where.h"
#include "client/project/spec_file.h"
#include "core/project_tags.h"
#include "package/pack.h"

/* ---- code.c: the files of a project that belong in a sweep's package, and their
 * hashes.
 */

/* Leaves out the inputs and file->left_out. With `code`, selects only those files and
 * the ones that winnow reads: the environment's, MLproject and the base file of
 * `config`. */
struct package_filter code_filter(const struct spec_file *file,
                                  const struct sweep_spec *spec) MUST_USE;
void code_filter_fini(struct package_filter *filter);
#define AUTO_CODE_FILTER CLEANUP(code_filter_fini)

struct code_version {
    struct blob_hash hash;        /* of all files */
    struct blob_hash environment; /* of its recipe */
    json_t *files; /* {path: hash}, which covers executable bits and link targets */
};

/* Describes what project_pack would pack. Reads only files that have changed. */
enum err_code code_version_read(const struct spec_file *file,
                                const struct sweep_spec *spec,
                                struct code_version *out,
                                struct err *err);
void code_version_fini(struct code_version *version);

/* ERR_AGAIN unless the files in the tar have `hash` as their code_version.hash. */
enum err_code code_check_package(const char *tar, const char *hash, struct err *err);

/* ---- project_changes.c: what has changed in the directory of a stored sweep. Trials
 * that run there would mix the results of two programs. */

/* For `since_ms`: only changes after the sweep's last revision. */
#define PROJECT_LAST_REVISION INT64_MAX

/* Lists the code and configuration files that were changed or removed after that time,
 * as "'a.py', 'b.py' and 3 more"; owned. NULL: none, or unknown. The base file of
 * `config` is not among them, since trials get its recorded version. */
char *
project_changed_files(const char *home, const char *sweep, int64_t since_ms) MUST_USE;

/* Lists, in the same way, the changed code and data that would make further results
 * incomparable with the sweep's. NULL also if it has none, or has continued since. */
char *project_changed_since_results(const char *home, const char *sweep) MUST_USE;

/* When the last of the files that differ from the last revision changed; 0: none. */
int64_t project_change_time(const char *home, const char *sweep);

/* The same as project_changed_files for the scripts that the sweep's command names. */
char *
project_changed_scripts(const char *home, const char *sweep, int64_t since_ms) MUST_USE;

/* Selects the stored or the current text files for the next reruns of an Optuna
 * script's trials, and names the edits that they ignore. Other sweeps have no such
 * texts. */
enum err_code project_select_texts(const struct where *where,
                                   const char *sweep,
                                   bool current,
                                   bool *has_texts_out,
                                   struct err *err);

/* Whether the sweep's packages hold the whole directory, with the code of that time. */
bool project_package_is_complete(const char *home, const char *sweep, int64_t since_ms);

/* Whether its trials run its package instead of the directory: in a pool, and anywhere
 * if it is frozen or `code` selects the files. */
bool project_runs_snapshot(const char *home, const char *sweep, bool in_pool);

/* For a sweep or a matrix. */
bool project_sweep_is_frozen(const char *home, const char *sweep);

/* Which files a sweep's next trials run. */
enum project_use {
    PROJECT_UNUSED, /* it has ended */
    PROJECT_IN_PLACE,
    PROJECT_SNAPSHOT
};

/* The warning for changes since the sweep's last revision, with the remedy (owned);
 * NULL: there are none. *affects_trials_out, which may be NULL, is set only then.
 * `source` names the sweep file, or is NULL. */
char *project_change_warning(const char *home,
                             const char *sweep,
                             const char *source,
                             enum project_use use,
                             bool *affects_trials_out) MUST_USE;

/* spec_file_warn_of_checkpoint for a stored sweep, or the first cell of a matrix. */
void project_warn_of_checkpoint(const char *home, const char *sweep, warn_fn *warn);

/* Fails if a revision in use since then has a base file of `config` that has changed,
 * and no package with the recorded one. */
enum err_code project_check_config(const char *home,
                                   const char *sweep,
                                   int64_t since_ms,
                                   struct err *err);

/* ---- edited_file.c: compares a stored sweep with its file on disk. */

struct spec_file;

/* Parses `text` with the MLproject of `file`; NULL if it is invalid. */
struct sweep_spec *edited_file_parse(const struct spec_file *file,
                                     const char *text) MUST_USE;
/* A warning if the file of `sweep`, from `show`, was edited after its last revision;
 * owned. Else NULL. */
char *edited_file_warning(const struct where *where, const json_t *sweep) MUST_USE;

/* ---- project_view.c: lists, compares and copies the stored project of a sweep.
 * Blocking; `err` must not be NULL. */

/* Appends a row for each file. With `other`, a directory or a sweep, appends a row for
 * each file that differs instead. */
enum err_code project_view(const struct where *where,
                           const char *sweep,
                           const char *other,
                           json_t *rows,
                           struct err *err);

/* Makes a writable copy in `dir`. */
enum err_code project_copy(const struct where *where,
                           const char *sweep,
                           const char *dir,
                           struct err *err);

#endif
