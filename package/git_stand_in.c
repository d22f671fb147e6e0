/* SPDX-License-Identifier: Apache-2.0 */
/* git_stand_in.c – reads and writes the files that gitrepository-layout(5) describes.
 * git itself is not run, because compute nodes often lack it. */
#include "package/package.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/fsx.h"

#define TEXT_BYTES_MAX ((size_t)64 * 1024 * 1024)

/* Without surrounding space, and after `prefix`. Owned; NULL: there is no such text. */
static char *read_after(const char *dir, const char *name, const char *prefix)
{
    AUTO_FREE char *path = fsx_path_join(dir, name);
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(TEXT_BYTES_MAX);
    if (fsx_read_file(path, &bytes, NULL) != ERR_OK
        || !str_starts(strbuf_str(&bytes), str_from(prefix))) {
        return NULL;
    }
    struct str text = str_trim(str_sub(strbuf_str(&bytes), strlen(prefix), bytes.len));
    return mem_strndup(text.ptr, text.len);
}

/* In a submodule or a further working tree, `.git` is a file that names it. */
char *git_directory(const char *top)
{
    AUTO_FREE char *named = read_after(top, ".git", "gitdir:");
    return fsx_path_join(top, text_or(named, ".git"));
}

static char *common_directory(const char *git_dir)
{
    AUTO_FREE char *named = read_after(git_dir, "commondir", "");
    return fsx_path_join(git_dir, text_or(named, "."));
}

char *git_head_read(const char *top)
{
    AUTO_FREE char *git_dir = git_directory(top);
    AUTO_FREE char *ref = read_after(git_dir, "HEAD", "ref:");
    if (ref == NULL) {
        return read_after(git_dir, "HEAD", "");
    }
    AUTO_FREE char *common = common_directory(git_dir);
    AUTO_FREE char *commit = read_after(common, ref, "");
    if (commit != NULL) {
        return mem_printf("%s %s", commit, ref);
    }
    AUTO_FREE char *packed = read_after(common, "packed-refs", "");
    AUTO_FREE char *ending = mem_printf(" %s", ref);
    struct str rest = str_from(text_or(packed, ""));
    struct str line;
    while (str_split_next(&rest, '\n', &line)) {
        if (str_ends(line, str_from(ending))) {
            return mem_strndup(line.ptr, line.len);
        }
    }
    return NULL;
}

/* ---- writing ---- */

static void write_line(const char *dir, const char *name, const char *text)
{
    AUTO_FREE char *path = fsx_path_join(dir, name);
    AUTO_FREE char *parent = mem_strndup(path, (size_t)(text_base_name(path) - path));
    IGNORE_ERR(fsx_mkdirs(parent, 0777, NULL), "then the file cannot be created");
    AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    IGNORE_ERR(dprintf(fd, "%s\n", text) < 0, "git reports what it lacks");
}

static void copy_part(const char *from_dir, const char *to_dir, const char *name)
{
    AUTO_FREE char *from = fsx_path_join(from_dir, name);
    AUTO_FREE char *to = fsx_path_join(to_dir, name);
    IGNORE_ERR(fsx_is_dir(from) ? fsx_copy_tree(from, to, NULL, 0, NULL)
                                : fsx_copy_file(from, to, NULL),
               "most parts are optional");
}

/* `core.worktree` would point git at the user's files. */
static void copy_config(const char *common, const char *dir)
{
    AUTO_FREE char *config = read_after(common, "config", "");
    AUTO_STRBUF struct strbuf kept = STRBUF_INIT(SIZE_MAX / 2);
    struct str rest = str_from(text_or(config, ""));
    struct str line;
    while (str_split_next(&rest, '\n', &line)) {
        if (!str_starts(str_trim(line), STR_LIT("worktree"))
            && !str_eq_c(str_trim(line), "bare = true")) {
            strbuf_addf(&kept, "%.*s\n", STR_ARG(line));
        }
    }
    write_line(dir, "config", strbuf_cstr(&kept));
}

/* The head comes with a package, so it must not name a file elsewhere. */
static void write_head(const char *dir, const char *head)
{
    const char *space = strchr(head, ' ');
    if (space != NULL && str_is_inner_path(str_from(space + 1))) {
        AUTO_FREE char *commit = mem_strndup(head, (size_t)(space - head));
        AUTO_FREE char *symbolic = mem_printf("ref:%s", space);
        write_line(dir, space + 1, commit);
        write_line(dir, "HEAD", symbolic);
    } else {
        write_line(dir, "HEAD", head);
    }
}

/* After a commit of the user's, the new index would make the copy look modified. git
 * replaces the file and never changes it, so copies can share it. */
static void
copy_index(const char *git_dir, const char *dir, struct git_snapshot snapshot)
{
    AUTO_FREE char *index = fsx_path_join(dir, "index");
    AUTO_FREE char *first =
        snapshot.head != NULL && snapshot.cache_dir != NULL
            ? mem_printf("%s/index-%llx", snapshot.cache_dir,
                         (unsigned long long)str_hash64(str_from(snapshot.head)))
            : NULL;
    if (first == NULL || link(first, index) != 0) {
        copy_part(git_dir, dir, "index");
        IGNORE_ERR(first != NULL && link(index, first) != 0, "another copy was first");
    }
}

void git_stand_in_make(const char *dir, const char *top, struct git_snapshot snapshot)
{
    static const char *const common_parts[] = { "refs", "packed-refs", "reftable",
                                                "shallow", "info" };
    AUTO_FREE char *git_dir = git_directory(top);
    AUTO_FREE char *common = common_directory(git_dir);
    AUTO_FREE char *objects = fsx_path_join(common, "objects");
    if (mkdir(dir, 0777) != 0 || !fsx_is_dir(objects)) {
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(common_parts); i++) {
        copy_part(common, dir, common_parts[i]);
    }
    copy_index(git_dir, dir, snapshot);
    copy_config(common, dir);
    write_line(dir, "objects/info/alternates", objects);
    if (snapshot.head != NULL) {
        write_head(dir, snapshot.head);
    } else {
        copy_part(git_dir, dir, "HEAD");
    }
}
