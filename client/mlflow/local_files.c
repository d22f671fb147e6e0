/* SPDX-License-Identifier: Apache-2.0 */
/* local_files.c – files of runs and models that lie on this machine.
 *
 * Owns the question in which folder they are: where MLflow says, or in the same place
 * below a folder that the user names or that lies beside the store, as after a move.
 * Knows MLflow's layout: …/ID/artifacts. A store may come from anybody, so a folder
 * that is not called that is never read, and no link is followed out of it. */
#include "client/mlflow/source_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/ascii.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/sys/beneath.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/vec.h"

#define PROXIED     "mlflow-artifacts:"
#define FILE_SCHEME "file:"

/* ---- looking into folders ---- */

char *mlflow_path_below(const char *folder, const char *name)
{
    return folder[0] == '\0' ? mem_strdup(name) : mem_printf("%s/%s", folder, name);
}

struct dir mlflow_open_dir(int root, const char *path)
{
    return dir_from_fd(beneath_open(root, path[0] != '\0' ? path : ".",
                                    O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

/* ---- where files are ---- */

struct mlflow_roots mlflow_roots_beside(const struct mlflow_config *config)
{
    const char *slash = strrchr(config->place, '/');
    bool is_dir = fsx_is_dir(config->place);
    return (struct mlflow_roots){
        .given = config->artifacts != NULL ? mem_strdup(config->artifacts) : NULL,
        .store = is_dir || slash == NULL
                     ? mem_strdup(is_dir ? config->place : ".")
                     : mem_strndup(config->place, (size_t)(slash + 1 - config->place)),
    };
}

void mlflow_roots_fini(struct mlflow_roots *roots)
{
    mem_free(roots->given);
    mem_free(roots->store);
    *roots = (struct mlflow_roots){ .given = NULL };
}

/* "7/0a1b…/artifacts" of a proxied URI, or of where a local path has it. Owned; NULL:
 * it is not what MLflow writes. */
static char *inner_path(const struct mlflow_holder *holder)
{
    struct str uri = str_from(holder->uri);
    AUTO_FREE char *end = mem_printf("/%s/artifacts", holder->id);
    bool is_model = strncmp(holder->id, "m-", 2) == 0;
    if (!str_ends(uri, str_from(end))) {
        return NULL;
    }
    if (!str_starts(uri, STR_LIT(PROXIED))) {
        return mem_printf("%s%s%s", holder->experiment_id, is_model ? "/models" : "",
                          end);
    }
    struct str path = str_sub(uri, strlen(PROXIED), uri.len);
    if (str_starts(path, STR_LIT("//"))) { /* //HOST:PORT/… */
        path = str_sub(path, 2, path.len);
        path = str_sub(path, str_chr(path, '/'), path.len);
    }
    while (path.len > 0 && path.ptr[0] == '/') {
        path = str_sub(path, 1, path.len);
    }
    return str_is_inner_path(path) ? mem_strndup(path.ptr, path.len) : NULL;
}

/* "a%20b" as "a b". Owned. */
static char *unescape(const char *text)
{
    /* As unsigned, the -1 of a character that is no digit is above 15. */
    char *plain = mem_strdup(text);
    size_t len = 0;
    for (size_t i = 0; text[i] != '\0'; i++) {
        unsigned high = text[i] == '%' ? (unsigned)ascii_hex_value(text[i + 1]) : 16;
        unsigned low = high < 16 ? (unsigned)ascii_hex_value(text[i + 2]) : 16;
        bool escaped = low < 16 && high + low > 0;
        plain[len++] = escaped ? (char)(high << 4 | low) : text[i];
        i += escaped ? 2 : 0;
    }
    plain[len] = '\0';
    return plain;
}

/* The path that a URI without a scheme, or with file:, means (owned); NULL: it means
 * none. */
static char *plain_path(const char *uri)
{
    if (strncmp(uri, FILE_SCHEME, strlen(FILE_SCHEME)) == 0) {
        uri += strlen(FILE_SCHEME);
        return unescape(strncmp(uri, "//", 2) == 0 ? uri + 2 : uri);
    }
    return strstr(uri, ":/") == NULL ? mem_strdup(uri) : NULL;
}

/* root/sub/inner if it has entries. A file store creates an empty directory for each
 * run, even if the run's artifacts are elsewhere. */
static char *look_in(const char *root, const char *sub, const char *inner)
{
    AUTO_FREE char *folder = fsx_path_join(root, sub);
    AUTO_FREE char *path = fsx_path_join(folder, inner);
    AUTO_DIR struct dir dir = dir_open(path);
    bool unreadable = dir.error == EACCES; /* reported later */
    return dir_next(&dir) || unreadable ? mem_take(&path) : NULL;
}

static bool has_dir(const char *root, const char *path)
{
    AUTO_FREE char *joined = fsx_path_join(root, path);
    return fsx_is_dir(joined);
}

/* Whether the path is below the store's directory, which has therefore not moved. */
static bool is_below_store(const struct mlflow_roots *roots, const char *path)
{
    AUTO_FREE char *store = NULL;
    return fsx_real_path(roots->store, &store, NULL) == ERR_OK
           && str_starts(str_from(path), str_from(store)) && path[strlen(store)] == '/';
}

/* Whether the root of the holder's artifacts is within reach, so that it has none if
 * none were found. */
static bool is_root_reachable(const struct mlflow_roots *roots,
                              const struct mlflow_holder *holder,
                              const char *inner)
{
    AUTO_FREE char *plain = plain_path(holder->uri);
    if (roots->given != NULL || has_dir(roots->store, "mlartifacts")
        || has_dir(roots->store, "../mlartifacts")) {
        return true;
    }
    if (plain == NULL) { /* the server's artifact destination can be anywhere */
        return false;
    }
    AUTO_FREE char *path = fsx_path_join(roots->store, plain);
    AUTO_FREE char *trashed = mem_printf(".trash/%s", inner);
    size_t tail = strlen(holder->id) + strlen("//artifacts"); /* "/ID/artifacts" */
    AUTO_FREE char *above = mem_strndup(path, strlen(path) - tail);
    return fsx_is_dir(above) || is_below_store(roots, plain)
           || has_dir(roots->store, "mlruns") || has_dir(roots->store, inner)
           || has_dir(roots->store, trashed);
}

/* The folder of the holder's files (owned), or NULL. */
static char *find_folder(const struct mlflow_roots *roots,
                         const struct mlflow_holder *holder,
                         const char *inner)
{
    static const char *const beside[] = { ".", ".trash", "mlartifacts", "mlruns",
                                          "../mlartifacts" };
    AUTO_FREE char *plain = plain_path(holder->uri);
    char *found = plain != NULL ? look_in(roots->store, ".", plain) : NULL;
    if (roots->given != NULL && found == NULL) {
        found = look_in(roots->given, ".", inner);
    }
    for (size_t i = 0; i < ARRAY_LEN(beside) && found == NULL; i++) {
        found = look_in(roots->store, beside[i], inner);
    }
    return found;
}

/* ---- what is in one ---- */

struct walk {
    struct mlflow_source *source;
    const struct mlflow_holder *holder;
    size_t at; /* its place among those asked for */
    const struct mlflow_files_fns *fns;
    int root;
    VEC(char *) open; /* folders to look into, below root; "" is itself */
};

static void report_file(const struct walk *walk, const char *path, const char *why)
{
    AUTO_FREE char *what = mem_printf("file '%s' of %s", path, walk->holder->id);
    mlflow_report(walk->source, what, why);
}

static bool is_link(const struct walk *walk, const char *path)
{
    struct stat status;
    return fstatat(walk->root, path, &status, AT_SYMLINK_NOFOLLOW) == 0
           && S_ISLNK(status.st_mode);
}

static enum err_code take_entry(struct walk *walk, const char *path, struct err *err)
{
    struct stat status;
    AUTO_FD int fd = beneath_open(walk->root, path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    bool readable = fd >= 0 && fstat(fd, &status) == 0;
    if (readable && S_ISDIR(status.st_mode) && !is_link(walk, path)) {
        char *folder = mem_strdup(path);
        vec_push(&walk->open, folder);
    } else if (!readable || !S_ISREG(status.st_mode)) {
        report_file(
            walk, path,
            "it cannot be read, or is a symbolic link that points outside the store");
    } else if (strlen(path) > ARTIFACT_PATH_BYTES_MAX || !str_is_utf8(str_from(path))) {
        report_file(walk, "?", "its name is too long or not valid UTF-8");
    } else if (walk->fns->want(walk->fns->ctx, walk->at, path, status.st_size)) {
        return walk->fns->take(walk->fns->ctx, walk->at, path, fsx_fd_take(&fd), err);
    }
    return ERR_OK;
}

static enum err_code look_into(struct walk *walk, const char *folder, struct err *err)
{
    enum err_code code = ERR_OK;
    AUTO_DIR struct dir dir = mlflow_open_dir(walk->root, folder);
    if (dir.error != 0) {
        report_file(walk, folder, "the directory cannot be read");
        return ERR_OK;
    }
    while (code == ERR_OK && dir_next(&dir)) {
        AUTO_FREE char *path = mlflow_path_below(folder, dir.name);
        code = take_entry(walk, path, err);
    }
    return code;
}

static enum err_code walk_all(struct walk *walk, struct err *err)
{
    enum err_code code = ERR_OK;
    char *top = mem_strdup("");
    vec_push(&walk->open, top);
    while (walk->open.len > 0) {
        AUTO_FREE char *folder = vec_pop(&walk->open);
        code = code == ERR_OK ? look_into(walk, folder, err) : code;
    }
    vec_fini(&walk->open);
    return code;
}

/* ERR_OK also when it has none. *away_out: none can be had. */
static enum err_code take_all(struct walk *walk,
                              const struct mlflow_roots *roots,
                              enum err_code *away_out,
                              struct err *err)
{
    const struct mlflow_holder *holder = walk->holder;
    if (mlflow_is_elsewhere(holder->uri)) {
        *away_out = ERR_UNSUPPORTED;
        return ERR_OK;
    }
    AUTO_FREE char *inner = inner_path(holder);
    if (inner == NULL) {
        AUTO_FREE char *what =
            mem_printf("artifact directory '%s' of %s", holder->uri, holder->id);
        mlflow_report(walk->source, what, "its path does not end in ID/artifacts");
        return ERR_OK;
    }
    AUTO_FREE char *folder = find_folder(roots, holder, inner);
    if (folder == NULL) {
        *away_out = is_root_reachable(roots, holder, inner) ? ERR_OK : ERR_NOTFOUND;
        return ERR_OK;
    }
    AUTO_FD int root = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (root < 0) {
        *away_out = ERR_NOTFOUND;
        return ERR_OK;
    }
    walk->root = root;
    return walk_all(walk, err);
}

enum err_code mlflow_local_files(struct mlflow_source *source,
                                 const struct mlflow_roots *roots,
                                 const struct mlflow_holder *holders,
                                 size_t len,
                                 const struct mlflow_files_fns *fns,
                                 struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < len && code == ERR_OK; i++) {
        enum err_code away = ERR_OK;
        struct walk walk = {
            .source = source, .holder = &holders[i], .at = i, .fns = fns
        };
        code = take_all(&walk, roots, &away, err);
        if (away != ERR_OK) {
            fns->away(fns->ctx, i, away);
        }
    }
    return code;
}
