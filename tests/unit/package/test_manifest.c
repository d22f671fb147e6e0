/* SPDX-License-Identifier: Apache-2.0 */
/* test_manifest.c – a package lists as its folder does, and a change is one entry. */
#include "tests/lib/test.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "package/manifest.h"
#include "package/pack.h"
#include "tests/unit/package/tree.h"

struct lab {
    struct tmpdir dir;
    const char *project;
    struct manifest was, is;
    struct manifest_changes changes;
    struct err err;
};

/* Packs the folder; `was` is the package. */
static void lab_init(struct lab *lab, const char *entries)
{
    struct package_info info;
    *lab = (struct lab){ .err = {} };
    tmpdir_init(&lab->dir);
    lab->project = tmpdir_path(&lab->dir, "project");
    assert_int_equal(mkdir(lab->project, 0755), 0);
    tree_make(lab->project, entries);
    assert_ok(package_pack(lab->project, NULL, lab->dir.path, &info, &lab->err),
              &lab->err);
    AUTO_FREE char *tar = blob_path(lab->dir.path, &info.hash);
    assert_ok(manifest_read_package(tar, &lab->was, &lab->err), &lab->err);
}

static void lab_fini(struct lab *lab)
{
    manifest_fini(&lab->was);
    manifest_fini(&lab->is);
    vec_fini(&lab->changes.all);
    tmpdir_fini(&lab->dir);
}

/* "-gone +new ~changed " */
static char *changes(struct lab *lab)
{
    struct strbuf out = STRBUF_INIT(10000);
    assert_ok(manifest_read_folder(lab->project, NULL, &lab->is, &lab->err), &lab->err);
    manifest_compare(&lab->was, &lab->is, &lab->changes);
    for (size_t i = 0; i < lab->changes.all.len; i++) {
        const struct manifest_change *change = &lab->changes.all.ptr[i];
        strbuf_addf(&out, "%c%s ",
                    change->is == NULL    ? '-'
                    : change->was == NULL ? '+'
                                          : '~',
                    change->is != NULL ? change->is->path : change->was->path);
    }
    strbuf_adds(&out, "");
    return strbuf_take(&out);
}

#define PROJECT "a-b = 1\na/deep = 2\na/link -> deep\nrun * 3\nz/\n"

static void test_same(void **)
{
    CLEANUP(lab_fini) struct lab lab;
    lab_init(&lab, PROJECT);
    AUTO_FREE char *found = changes(&lab);
    assert_string_equal(found, "");
    assert_int_equal(lab.was.entries.len, 6);
    assert_string_equal(lab.was.entries.ptr[1].path, "a/deep");
    assert_int_equal(lab.was.entries.ptr[1].size, 1);
}

static void test_changes(void **)
{
    CLEANUP(lab_fini) struct lab lab;
    lab_init(&lab, PROJECT);
    AUTO_FREE char *deep = fsx_path_join(lab.project, "a/deep");
    AUTO_FREE char *link = fsx_path_join(lab.project, "a/link");
    AUTO_FREE char *run = fsx_path_join(lab.project, "run");
    AUTO_FREE char *folder = fsx_path_join(lab.project, "z");
    assert_int_equal(unlink(deep) | unlink(link) | rmdir(folder), 0);
    tree_make(lab.project, "a/deep = 22\na/link -> ../run\na/new = \n");
    assert_int_equal(chmod(run, 0644), 0);
    AUTO_FREE char *found = changes(&lab);
    assert_string_equal(found, "~a/deep ~a/link +a/new ~run -z ");
}

static void test_contents(void **)
{
    CLEANUP(lab_fini) struct lab lab;
    lab_init(&lab, "a = one\nb = two\n");
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(3);
    assert_ok(manifest_read_file(&lab.was, &lab.was.entries.ptr[1], &text, &lab.err),
              &lab.err);
    assert_string_equal(strbuf_cstr(&text), "two");
    assert_code(manifest_read_file(&lab.was, &lab.was.entries.ptr[0], &text, &lab.err),
                ERR_TOOBIG);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_same), TEST(test_changes),
                                        TEST(test_contents) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
