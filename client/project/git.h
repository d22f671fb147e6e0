/* SPDX-License-Identifier: Apache-2.0 */
/* git.h – asks the git command: what a folder is a copy of, and revisions from
 * elsewhere. Blocking; any thread. It never asks for a password. */
#ifndef CLIENT_PROJECT_GIT_H
#define CLIENT_PROJECT_GIT_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"

/* All owned; NULL or empty: not known. */
struct git_state {
    char *commit; /* 40 or 64 digits */
    char *branch;
    char *remote;       /* URL of `origin`, without name and password */
    bool dirty;         /* files differ from the commit, or are not in it */
    struct strbuf diff; /* of the folder to the commit; toobig: cut */
    char *problem;      /* why nothing is known, although there is a repository */
};
void git_state_fini(struct git_state *state);

/* What is known of the folder; nothing of one that is in no repository. */
void git_look(const char *folder, struct git_state *out);

/* Makes `into`/.git, a repository with the directory's commit but without its history
 * and the contents of unchanged files. False if there is none, or git fails. */
bool git_export_commit(const char *folder, const char *into);

/* Puts the revision's files (rev NULL: what the repository names), with submodules,
 * into the new folder `into`. state_out gets the commit, the branch if rev names one,
 * the URL as remote. A local repository is named by a path that starts from
 * `directory`, or file://; only such a one may have local repositories as submodules.
 * No message has a password. */
enum err_code git_fetch(const char *url,
                        const char *rev,
                        const char *directory,
                        const char *into,
                        struct git_state *state_out,
                        struct err *err);

#endif
