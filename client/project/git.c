/* SPDX-License-Identifier: Apache-2.0 */
/* git.c – runs git to find the commit and the local changes of a directory. git_fetch.c
 * fetches revisions. */
#include "client/project/git.h"

#include <sys/stat.h>
#include <unistd.h>

#include "base/base.h"
#include "base/sys/command.h"
#include "base/sys/fsx.h"
#include "base/sys/git_top.h"
#include "base/sys/user.h"
#include "base/url_secret.h"
#include "client/project/git_internal.h"

/* Timeout of a git command; a slower one's result is omitted. */
#define LOOK_MS   2000
#define EXPORT_MS 30000
/* Words of one command. */
#define WORDS_MAX 24

void git_state_fini(struct git_state *state)
{
    mem_free(state->commit);
    mem_free(state->branch);
    mem_free(state->remote);
    mem_free(state->problem);
    strbuf_fini(&state->diff);
    *state = (struct git_state){ .commit = NULL };
}

/* ---- a working copy ---- */

/* The trimmed output of `git -C folder words…`; NULL on failure. `err` may be NULL. */
static char *ask(const char *folder, const char *const *words, struct err *err)
{
    static const char *const environment[] = { GIT_NO_REPOSITORY,
                                               "GIT_OPTIONAL_LOCKS=0",
                                               "GIT_TERMINAL_PROMPT=0", NULL };
    const char *argv[WORDS_MAX] = { "git", "-C", folder };
    for (size_t i = 0; words[i] != NULL && i + 4 < WORDS_MAX; i++) {
        argv[i + 3] = words[i];
    }
    struct command command = { .argv = argv,
                               .environment = environment,
                               .timeout_ms = LOOK_MS };
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(PATH_BYTES_MAX);
    if (command_run(&command, &out, err) != ERR_OK) {
        return NULL;
    }
    struct str text = str_trim(strbuf_str(&out));
    return mem_strndup(text.ptr, text.len);
}

/* Sets `dirty`, which includes untracked files, and the diff of tracked ones. */
static void look_at_changes(const char *folder, struct git_state *state)
{
    /* Files that winnow itself creates do not count as changes. */
    static const char *const status[] = {
        "status", "--porcelain",       "--",
        ".",      ":(exclude).winnow", ":(exclude)slurm-[0-9]*.out",
        NULL
    };
    AUTO_FREE char *changes = ask(folder, status, NULL);
    state->dirty = changes != NULL && changes[0] != '\0';
    struct str rest = str_from(changes);
    struct str line;
    bool tracked = false;
    while (str_split_next(&rest, '\n', &line)) {
        tracked = tracked || (line.len > 0 && !str_starts(line, STR_LIT("??")));
    }
    if (!tracked) {
        return;
    }
    const char *const argv[] = {
        "git",           "-C",         folder, "diff", "--no-color", "--no-ext-diff",
        "--no-textconv", "--relative", "HEAD", "--",   ".",          NULL
    };
    static const char *const environment[] = { GIT_NO_REPOSITORY,
                                               "GIT_OPTIONAL_LOCKS=0", NULL };
    struct command command = { .argv = argv,
                               .environment = environment,
                               .timeout_ms = LOOK_MS };
    IGNORE_ERR(command_run(&command, &state->diff, NULL),
               "what there is of it is kept");
}

/* git reads no repository of another user, because that may name programs to run. */
static bool is_of_another(const char *top, uid_t *owner_out)
{
    AUTO_FREE char *inside = fsx_path_join(top, ".git");
    const char *const paths[] = { top, inside };
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        struct stat status;
        if (stat(paths[i], &status) == 0 && status.st_uid != geteuid()) {
            *owner_out = status.st_uid;
            return true;
        }
    }
    return false;
}

/* Why git cannot read the directory's repository; NULL if it can, or there is none. */
static char *find_problem(const char *folder)
{
    static const char *const repository[] = { "rev-parse", "--git-dir", NULL };
    struct err err = {};
    uid_t owner = 0;
    AUTO_FREE char *top = git_find_top(folder);
    AUTO_FREE char *found = top != NULL ? ask(folder, repository, &err) : NULL;
    if (top == NULL || found != NULL) { /* one without a commit is fine */
        return NULL;
    }
    if (err.code != ERR_STATE || !is_of_another(top, &owner)) {
        return mem_printf("cannot record the git commit of '%s': %s", top, err.msg);
    }
    AUTO_FREE char *name = user_name(owner);
    return mem_printf("cannot record the git commit of '%s', which belongs to user %s; "
                      "to allow it, run: git config --global --add safe.directory '%s'",
                      top, name, top);
}

/* git does not read a file that is assumed unchanged, so `status` and `diff` work. */
static const char export_script[] =
    "set -e; cd \"$0\"; cd \"$(git rev-parse --show-toplevel)\"; to=$1/.git\n"
    "commit=$(git rev-parse --verify HEAD)\n"
    "git init -q --template= --object-format=\"$(git rev-parse --show-object-format)\" "
    "\"$1\"\n"
    "changed() { git diff --no-renames --diff-filter=MDT \"$@\" HEAD; }\n"
    "{ git rev-list --objects --filter=blob:none --no-walk HEAD\n"
    "  changed --raw --no-abbrev | sed -n 's/^:1[02].... ...... \\([^ ]*\\).*/\\1/p'\n"
    "} | git pack-objects -q --stdout | git -C \"$1\" index-pack --stdin\n"
    "echo \"$commit\" >\"$to/shallow\"\n"
    "ref=$(git symbolic-ref -q HEAD) && git -C \"$1\" symbolic-ref HEAD \"$ref\"\n"
    "there() { git -C \"$to/..\" -c core.splitIndex=false -c "
    "core.logAllRefUpdates=false \"$@\"; }\n"
    "there update-ref --no-deref \"${ref:-HEAD}\" \"$commit\"\n"
    "there read-tree HEAD\n"
    "there ls-files -z | there update-index -z --assume-unchanged --stdin\n"
    "changed -z --name-only | there update-index -z --no-assume-unchanged --stdin\n";

bool git_export_commit(const char *folder, const char *into)
{
    static const char *const environment[] = { GIT_NO_REPOSITORY,
                                               "GIT_OPTIONAL_LOCKS=0",
                                               "GIT_DEFAULT_REF_FORMAT=files", NULL };
    const char *const argv[] = { "/bin/sh", "-c", export_script, folder, into, NULL };
    const struct command command = { argv, environment, .timeout_ms = EXPORT_MS };
    return command_run(&command, NULL, NULL) == ERR_OK;
}

void git_look(const char *folder, struct git_state *out)
{
    static const char *const head[] = { "rev-parse", "HEAD", "--abbrev-ref", "HEAD",
                                        NULL };
    static const char *const origin[] = { "config", "--get", "remote.origin.url",
                                          NULL };
    *out = (struct git_state){ .diff = STRBUF_INIT(GIT_DIFF_BYTES_MAX) };
    AUTO_FREE char *text = ask(folder, head, NULL);
    struct str branch = str_from(text);
    struct str commit;
    if (text == NULL || !str_split_next(&branch, '\n', &commit)) {
        out->problem = find_problem(folder);
        return;
    }
    out->commit = mem_strndup(commit.ptr, commit.len);
    if (branch.len > 0
        && !str_eq_c(branch, "HEAD")) { /* else no branch is checked out */
        out->branch = mem_strndup(branch.ptr, branch.len);
    }
    AUTO_FREE char *url = ask(folder, origin, NULL);
    out->remote = url != NULL ? url_without_secret(url) : NULL;
    look_at_changes(folder, out);
}
