/* SPDX-License-Identifier: Apache-2.0 */
/* test_save_archive.c – a save arrives as it was, or not at all. */
#include "agent/saves/archive.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "package/package.h"
#include "package/tar.h"
#include "tests/lib/test.h"

#define ORIGIN "/var/tmp/checkpoints/7"

static enum err_code pack(struct tmpdir *dir, uint64_t room)
{
    struct err err = {};
    struct save_archive archive = { .snapshot = tmpdir_path(dir, "from"),
                                    .checkpoint_dir = ORIGIN,
                                    .path = tmpdir_path(dir, "tar") };
    return save_archive_pack(&archive, room, &err);
}

/* A save with one file. */
static void begin(struct tmpdir *dir, const char *name, const char *text)
{
    AUTO_FREE char *path = fsx_path_join("from", name);
    tmpdir_init(dir);
    assert_code(fsx_mkdirs(tmpdir_path(dir, "from/sub/empty"), 0700, NULL), ERR_OK);
    tmpdir_write(dir, path, text);
}

static bool unpack_finds_stale_paths(struct tmpdir *dir,
                                     const char *checkpoint_dir,
                                     enum err_code expected)
{
    struct err err = {};
    struct save_archive archive = { .snapshot = tmpdir_path(dir, "to"),
                                    .checkpoint_dir = checkpoint_dir,
                                    .path = tmpdir_path(dir, "tar") };
    assert_code(save_archive_unpack(&archive, &err), expected);
    assert_int_equal(fsx_exists(archive.snapshot), expected == ERR_OK);
    assert_false(fsx_exists(tmpdir_path(dir, "to.part")));
    return archive.has_stale_paths;
}

static void test_round_trip(void **)
{
    static const struct timespec times[] = { { 1, 0 }, { 1700000000, 123456789 } };
    AUTO_FREE char *odd = mem_printf("sub/ a\n\xff\\%0150d", 0);
    const char *names[] = { odd, "sub/empty", "sub", "link" };
    AUTO_TMPDIR struct tmpdir dir;
    begin(&dir, odd, "weights");
    AUTO_FD int from = open(tmpdir_path(&dir, "from"), O_RDONLY | O_CLOEXEC);
    assert_int_equal(fchmodat(from, odd, 0451, 0), 0);
    assert_int_equal(symlinkat("../nowhere", from, "link"), 0);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        assert_int_equal(utimensat(from, names[i], times, AT_SYMLINK_NOFOLLOW), 0);
    }
    assert_code(pack(&dir, UINT64_MAX), ERR_OK);
    assert_false(unpack_finds_stale_paths(&dir, "/other", ERR_OK));
    AUTO_FD int to = open(tmpdir_path(&dir, "to"), O_RDONLY | O_CLOEXEC);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        struct stat status;
        assert_int_equal(fstatat(to, names[i], &status, AT_SYMLINK_NOFOLLOW), 0);
        assert_int_equal(status.st_mtim.tv_sec, times[1].tv_sec);
        assert_int_equal(status.st_mtim.tv_nsec, times[1].tv_nsec);
        assert_true(i > 0 || status.st_mode == (S_IFREG | 0451));
    }
    char text[16] = "";
    AUTO_FD int file = openat(to, odd, O_RDONLY | O_CLOEXEC);
    assert_int_equal(read(file, text, sizeof text - 1), 7);
    assert_string_equal(text, "weights");
    assert_int_equal(readlinkat(to, "link", text, sizeof text - 1), 10);
    assert_string_equal(text, "../nowhere");
}

static void test_stale_paths(void **)
{
    static const struct {
        const char *name, *checkpoint_dir;
        int offset;
        bool is_stale;
    } rows[] = { { "state.json", "/other", 1, true },
                 { "state.json", "/other", 256 * 1024 - 5, true }, /* in two chunks */
                 { "state.json", ORIGIN, 1, false },
                 { "train.log", "/other", 1, false } };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        AUTO_FREE char *text = mem_printf("%*s" ORIGIN "/best.pt", rows[i].offset, "");
        AUTO_TMPDIR struct tmpdir dir;
        begin(&dir, rows[i].name, text);
        assert_int_equal(pack(&dir, UINT64_MAX), ERR_OK);
        assert_int_equal(unpack_finds_stale_paths(&dir, rows[i].checkpoint_dir, ERR_OK),
                         rows[i].is_stale);
    }
}

static void test_a_truncated_archive_leaves_nothing(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct stat status;
    begin(&dir, "last.pt", "weights");
    assert_code(pack(&dir, TAR_BLOCK), ERR_FULL);
    assert_false(fsx_exists(tmpdir_path(&dir, "tar")));
    assert_code(pack(&dir, UINT64_MAX), ERR_OK);
    assert_int_equal(stat(tmpdir_path(&dir, "tar"), &status), 0);
    /* From the last member's content on, also between two members. */
    for (off_t size = status.st_size - (off_t)(3 * TAR_BLOCK); size >= 0;
         size -= (off_t)(TAR_BLOCK / 2)) {
        assert_int_equal(truncate(tmpdir_path(&dir, "tar"), size), 0);
        unpack_finds_stale_paths(&dir, ORIGIN, ERR_CORRUPT);
    }
}

static void test_nothing_is_written_outside(void **)
{
    static const char end[2 * TAR_BLOCK];
    AUTO_TMPDIR struct tmpdir dir;
    AUTO_STRBUF struct strbuf tar = STRBUF_INIT(4096);
    tmpdir_init(&dir);
    tar_add_header(&tar,
                   &(struct scan_entry){ unconst("../outside"), .kind = PACKAGE_FILE });
    strbuf_add(&tar, end, sizeof end);
    assert_code(
        fsx_write_atomic(tmpdir_path(&dir, "tar"), tar.ptr, tar.len, 0600, NULL),
        ERR_OK);
    unpack_finds_stale_paths(&dir, ORIGIN, ERR_CORRUPT);
    assert_false(fsx_exists(tmpdir_path(&dir, "outside")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_round_trip),
        TEST(test_stale_paths),
        TEST(test_a_truncated_archive_leaves_nothing),
        TEST(test_nothing_is_written_outside),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
