/* SPDX-License-Identifier: Apache-2.0 */
/* project_source.h – a project as a folder on this machine, whatever the sweep file
 * calls it: a folder stays where it is; a revision is fetched and an archive unpacked
 * into a temporary folder. */
#ifndef CLIENT_PROJECT_PROJECT_SOURCE_H
#define CLIENT_PROJECT_PROJECT_SOURCE_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/warn.h"
#include "client/project/git.h"
#include "core/spec/sweep_spec.h"

/* All owned. */
struct project_source {
    char *root;    /* the project's top, which is packaged */
    char *folder;  /* where trials start; NULL: not opened */
    char *scratch; /* removed in the end; NULL: the folder is the user's own */
    char *uri;     /* of the project, as MLflow writes it */
    char *
        lone; /* the folder that holds all of an archive, without a `subdir`; or NULL */
    struct git_state git; /* of a fetched revision; of a folder: see git_look */
};

/* `source` names the sweep file in messages, `directory` is its folder. */
enum err_code project_source_open(const struct project *project,
                                  const char *directory,
                                  const char *source,
                                  struct project_source *out,
                                  struct err *err);
/* Whether the file lies in the project's folder, links followed: one from elsewhere
 * could name any file of this machine. */
bool project_source_holds(const struct project_source *source, const char *path);
/* Suggests `lone`, which must be set, as the project's `subdir`. */
void project_source_warn_lone(const struct project_source *source,
                              const char *file,
                              warn_fn *warn);
/* A new private folder for files that nobody needs for long (mem_free). */
enum err_code project_make_scratch(char **path_out, struct err *err);
/* A zeroed one is allowed. */
void project_source_close(struct project_source *source);

#endif
