/* SPDX-License-Identifier: Apache-2.0 */
/* test_blob.c – blobs are whole or absent, whatever their writers go through. */
#include "tests/lib/test.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/strbuf.h"
#include "base/sys/fsx.h"
#include "package/blob.h"

/* SHA-256 of "abc", as FIPS 180-2 gives it. */
#define ABC "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
/* Its million times "a", and the same followed by "b", from Python's hashlib. */
#define MILLION_A  "cdc76e5c9914fb9281a1c7e284d73e67f1809a48a497200e046d39ccc7112cd0"
#define MILLION_AB "022fab15c2e79584f04d0c32ec621c850fc874101286919586a7f581fd52b4e4"

static struct blob_hash hash_of(const char *text)
{
    struct blob_hash hash;
    blob_of_bytes(text, strlen(text), &hash);
    return hash;
}

static void
assert_holds(const char *dir, const struct blob_hash *hash, const char *text)
{
    struct err err = {};
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(1000);
    AUTO_FREE char *path = blob_path(dir, hash);
    assert_ok(fsx_read_file(path, &buf, &err), &err);
    assert_string_equal(strbuf_cstr(&buf), text);
}

static void test_hash(void **)
{
    struct err err = {};
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    assert_string_equal(hash_of("abc").hex, ABC);
    struct blob_hash hash;
    uint64_t size = 0;
    assert_ok(blob_of_file(tmpdir_write(&dir, "f", "abc"), &hash, &size, &err), &err);
    assert_string_equal(hash.hex, ABC);
    assert_int_equal(size, 3);
    assert_code(blob_of_file(tmpdir_path(&dir, "none"), &hash, &size, &err),
                ERR_NOTFOUND);
}

/* The size of the first chunk selects the implementation. */
static void test_large_sums_and_their_copies(void **)
{
    static const size_t first_chunks[] = { 1, 131071, 131072, 999999, 1000000 };
    static char bytes[1000000];
    memset(bytes, 'a', sizeof bytes);
    for (size_t i = 0; i < ARRAY_LEN(first_chunks); i++) {
        struct blob_hash hash;
        struct blob_sum *sum = blob_sum_create();
        blob_sum_add(sum, bytes, first_chunks[i]);
        blob_sum_add(sum, bytes, sizeof bytes - first_chunks[i]);
        struct blob_sum *copy = blob_sum_copy(sum);
        blob_sum_add(copy, "b", 1);
        blob_sum_end(sum, &hash);
        blob_sum_destroy(sum);
        assert_string_equal(hash.hex, MILLION_A);
        blob_sum_end(copy, &hash);
        blob_sum_destroy(copy);
        assert_string_equal(hash.hex, MILLION_AB);
    }
}

static void test_parse(void **)
{
    struct blob_hash hash = { "" };
    assert_true(blob_hash_parse(str_from(ABC), &hash));
    assert_string_equal(hash.hex, ABC);
    assert_false(blob_hash_parse(str_from_n(ABC, 63), &hash));
    assert_false(blob_hash_parse(str_from(ABC "0"), &hash));
    assert_false(blob_hash_parse(str_from(""), &hash));
    char other[] = ABC;
    other[5] = 'B'; /* one name for one content */
    assert_false(blob_hash_parse(str_from(other), &hash));
    other[5] = '/';
    assert_false(blob_hash_parse(str_from(other), &hash));
}

static void test_keep(void **)
{
    struct err err = {};
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    const char *blobs = tmpdir_path(&dir, "blobs");
    struct blob_hash hash = hash_of("abc");
    uint64_t size = 0;
    assert_code(blob_size(blobs, &hash, &size, &err), ERR_NOTFOUND);
    for (int i = 0; i < 2; i++) { /* the second time it is there */
        assert_ok(blob_keep_bytes(blobs, "abc", 3, &hash, &err), &err);
        assert_ok(blob_size(blobs, &hash, &size, &err), &err);
        assert_int_equal(size, 3);
    }
    const char *file = tmpdir_write(&dir, "blobs/new", "def");
    struct blob_hash def = hash_of("def");
    assert_ok(blob_keep_file(blobs, file, &def, &err), &err);
    assert_holds(blobs, &def, "def");
    assert_false(fsx_exists(file));
}

static void test_part_resumed(void **)
{
    struct err err = {};
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct blob_hash hash = hash_of("hello world");
    struct blob_part *part = NULL;
    assert_ok(blob_part_open(dir.path, &hash, 11, &part, &err), &err);
    assert_int_equal(blob_part_have(part), 0);
    assert_ok(blob_part_write(part, 0, "hello", 5, &err), &err);
    assert_code(blob_part_finish(part, &err), ERR_STATE);
    assert_code(blob_size(dir.path, &hash, NULL, &err), ERR_NOTFOUND);
    struct blob_part *second = NULL;
    assert_code(blob_part_open(dir.path, &hash, 11, &second, &err), ERR_LOCKED);
    blob_part_close(part);

    assert_ok(blob_part_open(dir.path, &hash, 11, &part, &err), &err);
    assert_int_equal(blob_part_have(part), 5);
    assert_code(blob_part_write(part, 6, "world", 5, &err), ERR_INVALID); /* a gap */
    assert_code(blob_part_write(part, 5, " world!", 7, &err), ERR_INVALID);
    assert_ok(blob_part_write(part, 3, "lo wor", 6, &err), &err); /* overlaps */
    assert_ok(blob_part_write(part, 0, "hello", 5, &err), &err);  /* again */
    assert_int_equal(blob_part_have(part), 9);
    assert_ok(blob_part_write(part, 9, "ld", 2, &err), &err);
    assert_ok(blob_part_finish(part, &err), &err);
    blob_part_close(part);
    assert_holds(dir.path, &hash, "hello world");
    assert_code(blob_part_open(dir.path, &hash, 11, &part, &err), ERR_EXISTS);
}

static void test_part_wrong_bytes(void **)
{
    struct err err = {};
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct blob_hash hash = hash_of("abc");
    struct blob_part *part = NULL;
    assert_ok(blob_part_open(dir.path, &hash, 3, &part, &err), &err);
    assert_ok(blob_part_write(part, 0, "abd", 3, &err), &err);
    assert_code(blob_part_finish(part, &err), ERR_CORRUPT);
    assert_code(blob_size(dir.path, &hash, NULL, &err), ERR_NOTFOUND);
    /* The next try begins anew and can succeed. */
    assert_int_equal(blob_part_have(part), 0);
    assert_ok(blob_part_write(part, 0, "abc", 3, &err), &err);
    assert_ok(blob_part_finish(part, &err), &err);
    blob_part_close(part);
    assert_holds(dir.path, &hash, "abc");
}

/* A part longer than the blob says nothing about it. */
static void test_part_too_long(void **)
{
    struct err err = {};
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct blob_hash hash = hash_of("abc");
    AUTO_FREE char *path = blob_path("", &hash);
    AUTO_FREE char *name = mem_printf("%s.part", path);
    AUTO_FREE char *folder = mem_strndup(path, 2);
    assert_int_equal(mkdir(tmpdir_path(&dir, folder), 0700), 0);
    tmpdir_write(&dir, name, "rubbish");
    struct blob_part *part = NULL;
    assert_ok(blob_part_open(dir.path, &hash, 3, &part, &err), &err);
    assert_int_equal(blob_part_have(part), 0);
    assert_ok(blob_part_write(part, 0, "abc", 3, &err), &err);
    assert_ok(blob_part_finish(part, &err), &err);
    blob_part_close(part);
    assert_holds(dir.path, &hash, "abc");
}

static void test_part_empty(void **)
{
    struct err err = {};
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct blob_hash hash = hash_of("");
    struct blob_part *part = NULL;
    assert_ok(blob_part_open(dir.path, &hash, 0, &part, &err), &err);
    assert_ok(blob_part_finish(part, &err), &err);
    blob_part_close(part);
    assert_holds(dir.path, &hash, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_hash),          TEST(test_large_sums_and_their_copies),
        TEST(test_parse),         TEST(test_keep),
        TEST(test_part_resumed),  TEST(test_part_wrong_bytes),
        TEST(test_part_too_long), TEST(test_part_empty),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
