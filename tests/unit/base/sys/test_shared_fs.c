/* SPDX-License-Identifier: Apache-2.0 */
/* test_shared_fs.c – flushing a tree on a mount where some write has failed. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "base/sys/shared_fs.h"
#include "tests/lib/test.h"

/* These two replace the C library's. Files that are not empty are over quota. */
int syncfs(int)
{
    errno = EDQUOT;
    return -1;
}

int fsync(int fd)
{
    struct stat status;
    assert_int_equal(fstat(fd, &status), 0);
    errno = EDQUOT;
    return S_ISREG(status.st_mode) && status.st_size > 0 ? -1 : 0;
}

static void test_only_own_files_count(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    assert_code(fsx_mkdirs(tmpdir_path(&dir, "own/deep"), 0700, NULL), ERR_OK);
    AUTO_FD int tree = open(tmpdir_path(&dir, "own"), O_RDONLY | O_CLOEXEC);
    AUTO_FD int own =
        open(tmpdir_path(&dir, "own/deep/file"), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    AUTO_FD int other =
        open(tmpdir_path(&dir, "other"), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(symlink("../other", tmpdir_path(&dir, "own/link")), 0);
    assert_int_equal(ftruncate(other, 1), 0);
    assert_int_equal(shared_fs_sync_tree(tree), 0);
    assert_int_equal(ftruncate(own, 1), 0);
    assert_int_equal(shared_fs_sync_tree(tree), -1);
    assert_int_equal(errno, EDQUOT);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_only_own_files_count) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
