/* SPDX-License-Identifier: Apache-2.0 */
/* git_fetch.c – fetches a revision and its submodules with the git command. Every
 * argument from outside follows `--` or `--end-of-options`, or was checked not to
 * begin with '-' (core/spec/spec_project.c). A remote repository is not trusted: its
 * submodules may only use network protocols, or it could include a private
 * repository of this machine. Hooks and prompts are disabled. */
#include "client/project/git.h"

#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/str.h"
#include "base/sys/command.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "base/url_secret.h"
#include "base/vec.h"
#include "client/project/git_internal.h"

/* A clone over a slow line. */
#define FETCH_MS ((int64_t)20 * 60 * 1000)
/* Arguments of one command. */
#define WORDS_MAX 24
/* Submodules of a project, including nested ones. */
#define MODULES_MAX 1000
/* Size of the list of submodules. */
#define MODULES_BYTES_MAX ((size_t)1024 * 1024)

/* A repository on this machine. */
struct copy {
    char *folder; /* owned */
    bool local;   /* it came from this machine */
};

/* As git: a colon before the first slash names a host. */
static bool is_path(const char *url)
{
    return url[strcspn(url, ":/")] != ':' && strstr(url, "://") == NULL;
}

static bool is_local(const char *url)
{
    return is_path(url) || strncmp(url, "file://", strlen("file://")) == 0;
}

/* ---- running git ---- */

/* "GIT_ALLOW_PROTOCOL=…" for submodules: those of the user's protocols that run no
 * program, and `file` only if the parent repository is local. */
static char *protocols_of_modules(bool local)
{
    static const char *const all[] = { "git", "http", "https", "ssh", "file" };
    const char *own = environ_or("GIT_ALLOW_PROTOCOL", NULL);
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(200);
    strbuf_adds(&out, "GIT_ALLOW_PROTOCOL=");
    for (size_t i = 0; i < ARRAY_LEN(all) - (local ? 0 : 1); i++) {
        if (own == NULL || str_list_has(str_from(own), ':', all[i])) {
            strbuf_addf(&out, "%s:", all[i]);
        }
    }
    strbuf_truncate(&out, out.len - (out.ptr[out.len - 1] == ':' ? 1 : 0));
    return strbuf_take(&out);
}

/* "GIT_SSH_COMMAND=…": the user's command, with prompts disabled. */
static char *ssh_command(void)
{
    const char *own = environ_or("GIT_SSH_COMMAND", NULL);
    if (own == NULL && environ_or("GIT_SSH", NULL) != NULL) {
        return mem_strdup("GIT_TERMINAL_PROMPT=0");
    }
    struct str program = str_from(own != NULL ? own : "ssh");
    program.len = str_chr(program, ' ');
    bool is_ssh = str_eq_c(program, "ssh") || str_ends(program, STR_LIT("/ssh"));
    return mem_printf("GIT_SSH_COMMAND=%s%s", own != NULL ? own : "ssh",
                      is_ssh ? " -oBatchMode=yes" : "");
}

/* Removes passwords from git's message, and adds a hint if authentication failed. */
static void explain_git_error(struct err *err)
{
    static const char *const wants[] = { "terminal prompts disabled",
                                         "Authentication failed" };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    enum err_code code = err->code;
    url_hide_secrets(str_from(err->msg), &text);
    const char *more = "";
    for (size_t i = 0; i < ARRAY_LEN(wants); i++) {
        if (strstr(err->msg, wants[i]) != NULL) {
            more = "; winnow does not store passwords: add it to project.git again, or "
                   "use a git credential helper";
        }
    }
    (void)err_set(err, code, "%s%s", strbuf_cstr(&text), more);
}

/* Runs git in the repository; allowed: "GIT_ALLOW_PROTOCOL=…". */
static enum err_code run(const char *into,
                         const char *allowed,
                         const char *const *words,
                         struct strbuf *out,
                         struct err *err)
{
    AUTO_FREE char *ssh = ssh_command();
    /* SSH_ASKPASS would open a window; GIT_ASKPASS is how a script gives a password. */
    const char *environment[] = { GIT_NO_REPOSITORY,
                                  "GIT_TERMINAL_PROMPT=0",
                                  "GCM_INTERACTIVE=never",
                                  "SSH_ASKPASS",
                                  "LC_ALL=C.UTF-8",
                                  ssh,
                                  allowed,
                                  NULL };
    const char *argv[WORDS_MAX] = {
        "git", "-C", into, "-c", "core.hooksPath=/dev/null", "-c", "core.autocrlf=false"
    };
    for (size_t i = 0; words[i] != NULL && i + 8 < WORDS_MAX; i++) {
        argv[i + 7] = words[i];
    }
    struct command command = { .argv = argv,
                               .environment = environment,
                               .timeout_ms = FETCH_MS };
    struct err why = {};
    enum err_code code = command_run(&command, out, &why);
    if (code != ERR_OK && err != NULL) {
        explain_git_error(&why);
        *err = why;
    }
    return code;
}

/* The same with the protocols that are allowed for the user's own URL. */
static enum err_code run_for_user(const char *into,
                                  const char *const *words,
                                  struct strbuf *out,
                                  struct err *err)
{
    const char *own = environ_or("GIT_ALLOW_PROTOCOL", NULL);
    AUTO_FREE char *allowed = mem_printf("GIT_ALLOW_PROTOCOL=%s",
                                         own != NULL ? own : "file:git:http:https:ssh");
    return run(into, allowed, words, out, err);
}

/* What git prints, without the newline at its end; NULL: it failed. */
static char *git_output(const char *into, const char *const *words)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(PATH_BYTES_MAX);
    if (run_for_user(into, words, &out, NULL) != ERR_OK) {
        return NULL;
    }
    struct str text = str_trim(strbuf_str(&out));
    return mem_strndup(text.ptr, text.len);
}

/* ---- the revision ---- */

/* A shallow fetch of the revision, which not every server supports. */
static bool fetch_one(const char *into, const char *rev)
{
    const char *const words[] = { "fetch",  "-q", "--depth=1", "--no-tags",
                                  "origin", rev,  NULL };
    return run_for_user(into, words, NULL, NULL) == ERR_OK;
}

/* The commit that a name means among what was fetched; NULL: none. */
static char *find_commit(const char *into, const char *name)
{
    AUTO_FREE char *commit = mem_printf("%s^{commit}", name);
    const char *const words[] = { "rev-parse",        "-q",   "--verify",
                                  "--end-of-options", commit, NULL };
    return git_output(into, words);
}

/* Fetches the default branch with its history. */
static enum err_code fetch_head(const char *into, char **found_out, struct err *err)
{
    static const char *const head[] = { "fetch", "-q", "origin", "HEAD", NULL };
    enum err_code code = run_for_user(into, head, NULL, err);
    *found_out = code == ERR_OK ? mem_strdup("FETCH_HEAD") : NULL;
    return code;
}

/* All branches and tags; then the name is looked for among them. */
static enum err_code
fetch_all(const char *into, const char *rev, char **found_out, struct err *err)
{
    static const char *const all[] = { "fetch", "-q", "--tags", "origin", NULL };
    enum err_code code = run_for_user(into, all, NULL, err);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FREE char *branch = mem_printf("origin/%s", rev);
    *found_out = find_commit(into, rev);
    if (*found_out == NULL) {
        *found_out = find_commit(into, branch);
    }
    return *found_out != NULL ? ERR_OK
                              : err_set(err, ERR_NOTFOUND,
                                        "the repository has no revision '%.100s'", rev);
}

/* "branch 'main' of URL" in FETCH_HEAD says that rev was a branch. */
static char *fetched_branch(const char *into)
{
    AUTO_FREE char *path = fsx_path_join(into, ".git/FETCH_HEAD");
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(PATH_BYTES_MAX);
    if (fsx_read_file(path, &text, NULL) != ERR_OK) {
        return NULL;
    }
    struct str line = strbuf_str(&text);
    size_t at = str_find(line, STR_LIT("\tbranch '"));
    if (at == line.len) {
        return NULL;
    }
    struct str name = str_sub(line, at + strlen("\tbranch '"), line.len);
    name.len = str_chr(name, '\'');
    return mem_strndup(name.ptr, name.len);
}

/* ---- submodules ---- */

struct copies {
    VEC(struct copy) all;
};

/* Updates the direct submodules of a repository, shallowly if the server supports
 * it. */
static enum err_code update_modules(const struct copy *copy, struct err *err)
{
    static const char *const newest[] = { "submodule", "-q",        "update",
                                          "--init",    "--depth=1", NULL };
    static const char *const with_history[] = { "submodule", "-q", "update", "--init",
                                                NULL };
    AUTO_FREE char *allowed = protocols_of_modules(copy->local);
    return run(copy->folder, allowed, newest, NULL, NULL) == ERR_OK
               ? ERR_OK
               : run(copy->folder, allowed, with_history, NULL, err);
}

/* Adds the repository's submodules that were fetched. */
static void add_modules(struct copies *copies, const struct copy *copy)
{
    static const char *const paths[] = {
        "config", "-z", "-f", ".gitmodules", "--get-regexp", "^submodule\\..*\\.path$",
        NULL
    };
    static const char *const origin[] = { "config", "--get", "remote.origin.url",
                                          NULL };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(MODULES_BYTES_MAX);
    AUTO_FREE char *folder = mem_strdup(copy->folder);
    bool from_here = copy->local;
    IGNORE_ERR(run_for_user(folder, paths, &text, NULL), "it has none");
    struct str rest = strbuf_str(&text);
    struct str entry; /* "submodule.NAME.path\nPATH" */
    while (str_split_next(&rest, '\0', &entry) && rest.ptr != NULL) {
        struct str path = str_sub(entry, str_chr(entry, '\n') + 1, entry.len);
        AUTO_FREE char *name = mem_strndup(path.ptr, path.len);
        AUTO_FREE char *module = fsx_path_join(folder, name);
        AUTO_FREE char *mark = fsx_path_join(module, ".git");
        if (str_is_inner_path(path) && fsx_exists(mark)) {
            AUTO_FREE char *url = git_output(module, origin);
            bool local = from_here && url != NULL && is_local(url);
            vec_push(&copies->all,
                     ((struct copy){ .folder = mem_take(&module), .local = local }));
        }
    }
}

/* Fetches submodules recursively, each with the protocols that its parent may use. */
static enum err_code fetch_modules(const char *into, bool local, struct err *err)
{
    struct copies copies = {};
    enum err_code code = ERR_OK;
    vec_push(&copies.all,
             ((struct copy){ .folder = mem_strdup(into), .local = local }));
    for (size_t i = 0; i < copies.all.len && code == ERR_OK; i++) {
        struct copy copy = copies.all.ptr[i];
        AUTO_FREE char *file = fsx_path_join(copy.folder, ".gitmodules");
        if (i > MODULES_MAX) {
            code = err_set(err, ERR_TOOBIG, "more than %d submodules", MODULES_MAX);
        } else if (fsx_exists(file)) {
            code = update_modules(&copy, err);
            add_modules(&copies, &copy);
        }
    }
    vec_free_members(&copies.all, folder);
    return code;
}

/* ---- all of it ---- */

static enum err_code
check_out(const char *into, const char *commit, bool local, struct err *err)
{
    const char *const words[] = { "checkout", "-q", "--detach", commit, NULL };
    enum err_code code = run_for_user(into, words, NULL, err);
    return code == ERR_OK ? fetch_modules(into, local, err) : code;
}

static enum err_code init_repository(const char *into, const char *url, struct err *err)
{
    static const char *const init[] = { "init", "-q", "--template=", NULL };
    const char *const origin[] = { "remote", "add", "--", "origin", url, NULL };
    enum err_code code = fsx_mkdirs(into, 0700, err);
    if (code == ERR_OK) {
        code = run_for_user(into, init, NULL, err);
    }
    return code == ERR_OK ? run_for_user(into, origin, NULL, err) : code;
}

enum err_code git_fetch(const char *url,
                        const char *rev,
                        const char *directory,
                        const char *into,
                        struct git_state *state_out,
                        struct err *err)
{
    AUTO_FREE char *place =
        is_path(url) ? fsx_path_join(directory, url) : mem_strdup(url);
    AUTO_FREE char *found = NULL;
    const char *name = rev != NULL ? rev : "HEAD";
    struct git_state state = { .remote = url_without_secret(place) };
    enum err_code code = init_repository(into, place, err);
    if (code == ERR_OK && fetch_one(into, name)) {
        found = mem_strdup("FETCH_HEAD");
        state.branch = fetched_branch(into);
    } else if (code == ERR_OK) {
        code = strcmp(name, "HEAD") == 0 ? fetch_head(into, &found, err)
                                         : fetch_all(into, name, &found, err);
    }
    if (code == ERR_OK) {
        code = check_out(into, found, is_local(place), err);
    }
    if (code == ERR_OK) {
        static const char *const head[] = { "rev-parse", "HEAD", NULL };
        state.commit = git_output(into, head);
        *state_out = state;
        return ERR_OK;
    }
    git_state_fini(&state);
    return code;
}
