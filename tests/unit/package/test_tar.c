/* SPDX-License-Identifier: Apache-2.0 */
/* test_tar.c – libarchive finds the member after a sparse one of more than 8 GiB. */
#include "tests/lib/test.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/sys/fsx.h"
#include "package/package.h"
#include "package/tar.h"

static void add_member(int fd, const char *name, uint64_t size)
{
    AUTO_STRBUF struct strbuf header = STRBUF_INIT(TAR_BLOCK);
    AUTO_FREE char *path = mem_strdup(name);
    tar_add_header(&header, &(struct scan_entry){
                                .path = path, .kind = PACKAGE_FILE, .size = size });
    assert_int_equal(fsx_write_all(fd, header.ptr, header.len, NULL), ERR_OK);
    assert_true(lseek(fd, (off_t)(size + tar_padding(size)), SEEK_CUR) > 0);
}

static void test_large_member(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    AUTO_FD int fd = open(tmpdir_path(&dir, "a.tar"), O_RDWR | O_CREAT, 0600);
    ASSERT(fd >= 0);
    add_member(fd, "large", ((uint64_t)9 << 30) + 700);
    add_member(fd, "next", 0);
    assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
    AUTO_TAR_READER struct tar_reader tar = tar_reader_open(fd);
    assert_true(tar_reader_next(&tar));
    assert_true(tar_reader_next(&tar));
    assert_string_equal(tar.path, "next");
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_large_member) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
