/* SPDX-License-Identifier: Apache-2.0 */
/* test_data_hash.c – the identity of files and directories, and remembered hashes. */
#include "tests/lib/test.h"

#include <string.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "package/data_hash.h"
#include "package/unpack.h"
#include "tests/unit/package/tree.h"

/* From FIPS 180-2. */
#define SHA_OF_ABC "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
#define SECOND_NS  ((uint64_t)1000000000)

struct fixture {
    struct tmpdir dir;
    char *data, *cache;
    struct err err;
};

static void fixture_fini(struct fixture *f)
{
    mem_free(f->data);
    mem_free(f->cache);
    tmpdir_fini(&f->dir);
}
#define AUTO_FIXTURE CLEANUP(fixture_fini)

static void fixture_init(struct fixture *f, const char *entries)
{
    tmpdir_init(&f->dir);
    f->data = mem_strdup(tmpdir_path(&f->dir, "data"));
    f->cache = mem_strdup(tmpdir_path(&f->dir, "cache"));
    assert_int_equal(mkdir(f->data, 0755), 0);
    tree_make(f->data, entries);
}

static struct blob_hash hash_of(const char *entries)
{
    AUTO_FIXTURE struct fixture f = { .data = NULL };
    struct data_version version;
    fixture_init(&f, entries);
    assert_ok(data_hash(f.data, NULL, &version, &f.err), &f.err);
    return version.hash;
}

static void test_known_hashes(void **)
{
    static const char listing[] = "directory\0a\0" SHA_OF_ABC "\0b\0";
    AUTO_FIXTURE struct fixture f = { .data = NULL };
    struct data_version version;
    struct blob_hash expected;
    fixture_init(&f, "b/\n");
    tmpdir_write(&f.dir, "data/a", "abc");
    assert_ok(data_hash(tmpdir_path(&f.dir, "data/a"), NULL, &version, &f.err), &f.err);
    assert_string_equal(version.hash.hex, SHA_OF_ABC);
    assert_ok(data_hash(f.data, NULL, &version, &f.err), &f.err);
    blob_of_bytes(listing, sizeof listing, &expected);
    assert_string_equal(version.hash.hex, expected.hex);
    assert_int_equal(version.bytes, 3);
    assert_int_equal(version.files, 1);
}

static void test_what_counts(void **)
{
    static const char *const trees[] = {
        "",        "a = 1\n", "a = 2\n",     "b = 1\n",
        "a * 1\n", "a/\n",    "a = 1\nb/\n", "a = 1\n.git/x = 1\n"
    };
    struct blob_hash hashes[ARRAY_LEN(trees)];
    for (size_t i = 0; i < ARRAY_LEN(trees); i++) {
        hashes[i] = hash_of(trees[i]);
        for (size_t k = 0; k < i; k++) {
            assert_false(blob_hash_eq(&hashes[i], &hashes[k]));
        }
    }
    hashes[0] = hash_of("d/a = 1\ne -> d\nf -> d/a\n");
    hashes[1] = hash_of("f = 1\ne/a = 1\nd/a = 1\n");
    assert_string_equal(hashes[0].hex, hashes[1].hex);
}

static void expect_refusal(const char *entries, enum err_code code, const char *words)
{
    AUTO_FIXTURE struct fixture f = { .data = NULL };
    struct data_version version;
    fixture_init(&f, entries);
    if (code == ERR_UNSUPPORTED) {
        assert_int_equal(mkfifo(tmpdir_path(&f.dir, "data/p"), 0600), 0);
    }
    assert_int_equal(data_hash(f.data, NULL, &version, &f.err), code);
    assert_non_null(strstr(f.err.msg, words));
}

static void test_refusals(void **)
{
    expect_refusal("a -> gone\n", ERR_INVALID, "data/a' is a broken symbolic link");
    expect_refusal("d/\nd/up -> ..\n", ERR_INVALID, "loop");
    expect_refusal("", ERR_UNSUPPORTED, "data/p' is a pipe");
}

static void expect_round_trip(const char *entries, const char *odd_name)
{
    AUTO_FIXTURE struct fixture f = { .data = NULL };
    struct data_version hashed;
    struct data_version stored;
    struct data_version unpacked;
    uint64_t size = 0;
    fixture_init(&f, entries);
    if (odd_name != NULL) {
        tmpdir_write(&f.dir, odd_name, "odd");
    }
    const struct data_options options = { .cache_dir = f.cache, .package = true };
    assert_ok(data_store(f.data, f.cache, &stored, &f.err), &f.err);
    assert_ok(blob_size(f.cache, &stored.blob, &size, &f.err), &f.err);
    for (int pass = 0; pass < 2; pass++) {
        assert_int_equal(data_hash(f.data, &options, &hashed, &f.err), ERR_OK);
        assert_string_equal(hashed.blob.hex, stored.blob.hex);
        assert_int_equal(hashed.blob_bytes, size);
    }
    AUTO_FREE char *tar = blob_path(f.cache, &stored.blob);
    AUTO_FREE char *copy = mem_strdup(tmpdir_path(&f.dir, "copy"));
    assert_ok(package_unpack(tar, copy, NULL, &f.err), &f.err);
    assert_ok(data_hash(copy, NULL, &unpacked, &f.err), &f.err);
    assert_string_equal(unpacked.hash.hex, hashed.hash.hex);
    assert_ok(fsx_remove_tree(copy, &f.err), &f.err);
}

static void test_packages_keep_the_hash(void **)
{
    expect_round_trip("", NULL);
    expect_round_trip("d/a = 1\nd.x = 2\nempty/\nrun * 3\nl -> d\n.git/x = 4\n",
                      "data/new\nline \xff\\");
}

static void test_a_change_after_listing_is_an_error(void **)
{
    AUTO_FIXTURE struct fixture f = { .data = NULL };
    fixture_init(&f, "a = 1\n");
    AUTO_HASH_CACHE struct hash_cache cache = hash_cache_open(NULL, f.data, "");
    AUTO_DATA_LIST struct data_list list = { .root = f.data };
    assert_ok(data_list_read(&list, &f.err), &f.err);
    tmpdir_write(&f.dir, "data/a", "longer");
    assert_int_equal(data_hash_listed(&list, &cache, &f.err), ERR_AGAIN);
    assert_non_null(strstr(f.err.msg, "data/a' changed"));
}

/* Remembers a false hash for the only file, as if that were `age_ns` old, so that
 * data_hash shows whether it read the file. Returns the table's path. */
static char *remember_false_hash(struct fixture *f, const char *path, uint64_t age_ns)
{
    AUTO_HASH_CACHE struct hash_cache cache = hash_cache_open(f->cache, path, "");
    AUTO_DATA_LIST struct data_list list = { .root = path };
    assert_ok(data_list_read(&list, &f->err), &f->err);
    cache.opened_ns = list.entries.ptr[0].stamp.ctime_ns + age_ns;
    blob_of_bytes("abc", 3, &list.entries.ptr[0].hash);
    hash_cache_save(&cache, &list);
    return mem_strdup(cache.path);
}

static bool is_recalled(struct fixture *f, const char *path)
{
    const struct data_options options = { .cache_dir = f->cache };
    struct data_version version;
    assert_ok(data_hash(path, &options, &version, &f->err), &f->err);
    return strcmp(version.hash.hex, SHA_OF_ABC) == 0;
}

static void test_remembered_hashes(void **)
{
    AUTO_FIXTURE struct fixture f = { .data = NULL };
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(4096);
    fixture_init(&f, "a = 1\n");
    AUTO_FREE char *path = fsx_path_join(f.data, "a");
    AUTO_FREE char *table = remember_false_hash(&f, path, SECOND_NS);
    assert_false(is_recalled(&f, path));
    mem_free(remember_false_hash(&f, path, 3 * SECOND_NS));
    assert_true(is_recalled(&f, path));

    assert_ok(fsx_read_file(table, &bytes, &f.err), &f.err);
    bytes.ptr[sizeof(uint64_t)] ^= 1;
    assert_ok(fsx_write_atomic(table, bytes.ptr, bytes.len, 0600, &f.err), &f.err);
    assert_false(is_recalled(&f, path));

    mem_free(remember_false_hash(&f, path, 3 * SECOND_NS));
    tmpdir_write(&f.dir, "data/a", "longer");
    assert_false(is_recalled(&f, path));

    assert_ok(fsx_remove_tree(f.cache, &f.err), &f.err);
    tmpdir_write(&f.dir, "cache", "not a directory");
    assert_false(is_recalled(&f, path));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_known_hashes),
        TEST(test_what_counts),
        TEST(test_refusals),
        TEST(test_packages_keep_the_hash),
        TEST(test_a_change_after_listing_is_an_error),
        TEST(test_remembered_hashes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
