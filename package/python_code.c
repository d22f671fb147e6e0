/* SPDX-License-Identifier: Apache-2.0 */
/* python_code.c – unpacks the embedded Python packages.
 *
 * There is no lock and no marker of completion. Every caller compares every file, which
 * takes about a millisecond, and replaces the wrong ones atomically with bytes that are
 * the same for all callers. This also repairs a directory from which a cleaner of
 * scratch space has removed old files. */
#include "package/python_code.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/cache.h"
#include "base/sys/fsx.h"

/* Paths and texts in turn, each terminated by NUL (cmake/Embed.cmake). */
extern const unsigned char python_tree[];
extern const size_t python_tree_len;
extern const char python_tree_hash[];

#define VERSION_DIR "/python/%.16s"

static bool has_text(const char *path, const char *text, size_t len)
{
    AUTO_STRBUF struct strbuf found = STRBUF_INIT(len + 1);
    return fsx_read_file(path, &found, NULL) == ERR_OK && found.len == len
           && (len == 0 || memcmp(found.ptr, text, len) == 0);
}

static enum err_code ensure_file(const char *path, const char *text, struct err *err)
{
    size_t len = strlen(text);
    if (has_text(path, text, len)) {
        return ERR_OK;
    }
    AUTO_FREE char *parent = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
    enum err_code code = fsx_mkdirs(parent, 0700, err);
    return code == ERR_OK ? fsx_write_atomic(path, text, len, 0644, err) : code;
}

enum err_code
python_code_unpack_below(const char *root, char **dir_out, struct err *err)
{
    struct stat status;
    if (strchr(root, ':') != NULL) {
        return err_set(err, ERR_INVALID, "PYTHONPATH cannot hold the ':' in '%s'",
                       root);
    }
    enum err_code code = fsx_mkdirs(root, 0700, err);
    if (code != ERR_OK) {
        return code;
    }
    /* Another user could add modules, which would then run as this one. */
    if (stat(root, &status) != 0 || status.st_uid != geteuid()) {
        return err_set(err, ERR_DENIED, "'%s' belongs to another user", root);
    }
    AUTO_FREE char *dir = mem_printf("%s" VERSION_DIR, root, python_tree_hash);
    const char *name = (const char *)python_tree;
    const char *end = name + python_tree_len;
    while (name < end && code == ERR_OK) {
        const char *text = name + strlen(name) + 1;
        AUTO_FREE char *path = fsx_path_join(dir, name);
        code = ensure_file(path, text, err);
        name = text + strlen(text) + 1;
    }
    if (code == ERR_OK) {
        *dir_out = mem_take(&dir);
    }
    return code;
}

/* For compute nodes whose home directory is missing, read-only or over its quota. */
static enum err_code unpack_temporary(char **dir_out, struct err *err)
{
    const char *tmp = getenv("TMPDIR"); /* NOLINT(concurrency-mt-unsafe) */
    AUTO_FREE char *root =
        mem_printf("%s/winnow-python-%u", tmp != NULL && tmp[0] == '/' ? tmp : "/tmp",
                   (unsigned)geteuid());
    struct stat status;
    enum err_code code = fsx_mkdirs(root, 0700, err);
    if (code != ERR_OK) {
        return code;
    }
    /* Anyone can create this name, and redirect a link after it has been checked. */
    if (lstat(root, &status) != 0 || !S_ISDIR(status.st_mode)
        || (status.st_mode & (S_IWGRP | S_IWOTH)) != 0) {
        return err_set(err, ERR_DENIED, "'%s' is not a private directory", root);
    }
    return python_code_unpack_below(root, dir_out, err);
}

enum err_code python_code_unpack(char **dir_out, struct err *err)
{
    AUTO_FREE char *cache = cache_root_default(".");
    bool has_home = cache[0] == '/';
    struct err why = {};
    if (has_home && python_code_unpack_below(cache, dir_out, &why) == ERR_OK) {
        return ERR_OK;
    }
    if (unpack_temporary(dir_out, has_home ? NULL : &why) == ERR_OK) {
        return ERR_OK;
    }
    return err_set(err, ERR_IO,
                   "cannot unpack winnow's Python packages (set XDG_CACHE_HOME to a "
                   "writable directory): %s",
                   why.msg);
}

const char *python_code_user_path(const char *path)
{
    AUTO_FREE char *ours = mem_printf(VERSION_DIR, python_tree_hash);
    size_t len = strcspn(path, ":");
    return str_ends(str_sub(str_from(path), 0, len), str_from(ours))
               ? path + len + (path[len] == ':')
               : path;
}

enum err_code python_code_exec(char *const argv[], struct err *err)
{
    AUTO_FREE char *dir = NULL;
    AUTO_FREE char *exe = NULL;
    enum err_code code = python_code_unpack(&dir, err);
    if (code == ERR_OK) {
        code = fsx_real_path("/proc/self/exe", &exe, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    /* The only thread. NOLINTBEGIN(concurrency-mt-unsafe) */
    const char *rest = getenv("PYTHONPATH");
    /* An empty entry would add the working directory. */
    AUTO_FREE char *path = rest != NULL && rest[0] != '\0'
                               ? mem_printf("%s:%s", dir, rest)
                               : mem_strdup(dir);
    if (setenv("PYTHONPATH", path, 1) == 0 && setenv("WINNOW_PROGRAM", exe, 1) == 0) {
        execvp(argv[0], argv);
    }
    /* NOLINTEND(concurrency-mt-unsafe) */
    return err_set_errno(err, errno, "cannot run '%s'", argv[0]);
}
