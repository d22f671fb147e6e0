/* SPDX-License-Identifier: Apache-2.0 */
/* tree.c – small folders for the tests of package/. */
#define _XOPEN_SOURCE 700 /* nftw */
#include "tests/unit/package/tree.h"

#include <dirent.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "tests/lib/test.h"

#define TREE_BYTES_MAX ((size_t)1 << 20)

static void make_parent(const char *path)
{
    struct err err = {};
    AUTO_FREE char *folder = mem_strdup(path);
    *strrchr(folder, '/') = '\0';
    assert_ok(fsx_mkdirs(folder, 0755, &err), &err);
}

static void make_file(const char *path, struct str text, mode_t mode)
{
    struct err err = {};
    assert_ok(fsx_write_atomic(path, text.ptr, text.len, mode, &err), &err);
}

static void make_entry(const char *folder, struct str line)
{
    static const char *const marks[] = { " = ", " * ", " -> " };
    size_t kind = 0;
    size_t at = line.len;
    for (; kind < 3 && at == line.len; kind++) {
        at = str_find(line, str_from(marks[kind]));
    }
    AUTO_FREE char *path = mem_printf("%s/%.*s", folder, (int)at, line.ptr);
    make_parent(path);
    if (at == line.len) {
        assert_true(str_ends(line, STR_LIT("/")));
        return;
    }
    struct str text = str_sub(line, at + strlen(marks[kind - 1]), line.len);
    AUTO_FREE char *copy = mem_strndup(text.ptr, text.len);
    if (kind == 3) {
        assert_int_equal(symlink(copy, path), 0);
    } else {
        make_file(path, text, kind == 2 ? 0755 : 0644);
    }
}

void tree_make(const char *folder, const char *entries)
{
    struct str rest = str_from(entries);
    struct str line;
    while (str_split_next(&rest, '\n', &line)) {
        if (line.len > 0) {
            make_entry(folder, line);
        }
    }
}

static void read_folder(const char *folder, const char *path, struct strbuf *out);

static void add_name(const char *path, struct strbuf *out)
{
    for (; *path != '\0'; path++) {
        if (*path >= ' ' && *path < 0x7f) {
            strbuf_addc(out, *path);
        } else {
            strbuf_addf(out, "\\x%02x", (unsigned char)*path);
        }
    }
}

static void read_entry(const char *folder, const char *path, struct strbuf *out)
{
    struct err err = {};
    struct stat st;
    AUTO_FREE char *full = fsx_path_join(folder, path);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TREE_BYTES_MAX);
    char target[4096] = "";
    assert_int_equal(lstat(full, &st), 0);
    add_name(path, out);
    if (S_ISDIR(st.st_mode)) {
        strbuf_adds(out, "/\n");
        read_folder(folder, path, out);
    } else if (S_ISLNK(st.st_mode)) {
        assert_true(readlink(full, target, sizeof target - 1) > 0);
        strbuf_addf(out, " -> %s\n", target);
    } else {
        assert_ok(fsx_read_file(full, &text, &err), &err);
        strbuf_addf(out, " %c %s\n", (st.st_mode & S_IXUSR) != 0 ? '*' : '=',
                    strbuf_cstr(&text));
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): the tests' folders are small */
static void read_folder(const char *folder, const char *path, struct strbuf *out)
{
    AUTO_FREE char *full =
        path[0] == '\0' ? mem_strdup(folder) : fsx_path_join(folder, path);
    struct dirent **names = NULL;
    int n = scandir(full, &names, NULL, alphasort);
    assert_true(n >= 2);
    for (int i = 0; i < n; i++) {
        if (strcmp(names[i]->d_name, ".") != 0 && strcmp(names[i]->d_name, "..") != 0) {
            AUTO_FREE char *entry = fsx_path_join(path, names[i]->d_name);
            read_entry(folder, entry, out);
        }
        free(names[i]);
    }
    free(names);
}

char *tree_read(const char *folder)
{
    struct strbuf out = STRBUF_INIT(TREE_BYTES_MAX);
    read_folder(folder, "", &out);
    assert_false(out.toobig);
    return strbuf_take(&out);
}

enum {
    NOBODY = 65534
};

static int give_away(const char *path, const struct stat *, int, struct FTW *)
{
    return lchown(path, NOBODY, NOBODY);
}

int as_nobody(const char *folder, int (*fn)(const char *folder))
{
    if (geteuid() != 0) {
        return fn(folder);
    }
    assert_int_equal(nftw(folder, give_away, 16, FTW_PHYS), 0);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        _exit(setgid(NOBODY) == 0 && setuid(NOBODY) == 0 ? fn(folder) : 255);
    }
    int status = 0;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}
