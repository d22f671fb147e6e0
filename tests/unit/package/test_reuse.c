/* SPDX-License-Identifier: Apache-2.0 */
/* test_reuse.c – a download takes unchanged files from an earlier package. */
#include "tests/lib/test.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "base/sys/fsx.h"
#include "package/reuse.h"
#include "package/unpack.h"
#include "tests/unit/package/tree.h"

#define FILES      300
#define FILE_BYTES 5000u

struct lab {
    struct tmpdir dir;
    const char *project, *blobs, *cache, *tree, *parts;
    struct package_info info;
};

static void write_data(const struct lab *lab, unsigned number, char fill)
{
    char bytes[FILE_BYTES];
    AUTO_FREE char *dir = mem_printf("%s/data/%0120u", lab->project, number / 10);
    AUTO_FREE char *path = mem_printf("%s/%u", dir, number);
    memset(bytes, fill, sizeof bytes);
    assert_int_equal(fsx_mkdirs(dir, 0755, NULL), ERR_OK);
    assert_int_equal(fsx_write_atomic(path, bytes, sizeof bytes, 0644, NULL), ERR_OK);
    const struct timespec times[] = { { fill, 0 }, { fill, 0 } };
    assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
}

static void pack(struct lab *lab, bool is_sent)
{
    const struct package_filter filter = { .is_sent = is_sent };
    const struct package_limits limits = { .filter = &filter };
    assert_int_equal(package_pack(lab->project, &limits, lab->blobs, &lab->info, NULL),
                     ERR_OK);
}

/* A project of many small files, whose first version is in the cache. */
static void lab_init(struct lab *lab)
{
    tmpdir_init(&lab->dir);
    lab->project = tmpdir_path(&lab->dir, "project");
    lab->blobs = tmpdir_path(&lab->dir, "blobs");
    lab->cache = tmpdir_path(&lab->dir, "cache");
    lab->tree = tmpdir_path(&lab->dir, "cache/first/tree");
    lab->parts = tmpdir_path(&lab->dir, "parts");
    for (unsigned i = 0; i < FILES; i++) {
        write_data(lab, i, 'a');
    }
    tree_make(lab->project, "data/link -> ../run.sh\nrun.sh * true\n");
    pack(lab, true);
    AUTO_FREE char *tar = blob_path(lab->blobs, &lab->info.hash);
    assert_int_equal(fsx_mkdirs(tmpdir_path(&lab->dir, "cache/first"), 0755, NULL),
                     ERR_OK);
    assert_int_equal(package_unpack(tar, lab->tree, NULL, NULL), ERR_OK);
    file_status_apply(lab->tree);
}

/* Continues the download until it has at least `most` bytes. Returns those received. */
static uint64_t download(const struct lab *lab, uint64_t most, enum err_code expected)
{
    AUTO_FREE char *path = blob_path(lab->blobs, &lab->info.hash);
    AUTO_STRBUF struct strbuf tar = STRBUF_INIT(SIZE_MAX);
    struct blob_part *part = NULL;
    uint64_t received = 0;
    assert_int_equal(fsx_read_file(path, &tar, NULL), ERR_OK);
    assert_int_equal(blob_part_open(lab->parts, &lab->info.hash, tar.len, &part, NULL),
                     ERR_OK);
    struct package_reuse *reuse = package_reuse_create(lab->cache, "tree");
    while (blob_part_have(part) < most) {
        uint64_t until = package_reuse_advance(reuse, part, tar.len);
        uint64_t have = blob_part_have(part);
        assert_int_equal(
            blob_part_write(part, have, tar.ptr + have, until - have, NULL), ERR_OK);
        received += until - have;
    }
    assert_int_equal(blob_part_finish(part, NULL), expected);
    package_reuse_destroy(reuse);
    blob_part_close(part);
    return received;
}

static void only_changes_are_downloaded(void **)
{
    struct lab lab;
    lab_init(&lab);
    tree_make(lab.project, "added.py = 1\n");
    write_data(&lab, FILES / 2, 'b');
    pack(&lab, true);
    uint64_t received = download(&lab, lab.info.bytes / 3, ERR_STATE);
    received += download(&lab, lab.info.bytes, ERR_OK);
    assert_true(received < lab.info.bytes / 10);
    tmpdir_fini(&lab.dir);
}

static void a_package_without_an_index_is_downloaded(void **)
{
    struct lab lab;
    lab_init(&lab);
    pack(&lab, false);
    assert_int_equal(download(&lab, lab.info.bytes, ERR_OK), lab.info.bytes);
    tmpdir_fini(&lab.dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_changes_are_downloaded),
        TEST(a_package_without_an_index_is_downloaded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
