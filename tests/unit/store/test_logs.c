/* SPDX-License-Identifier: Apache-2.0 */
/* test_logs.c – an attempt's output comes back byte for byte, wherever the border
 * between database and file falls, whatever is sent twice, and across a reopening. */
#include "tests/unit/store/records.h"

#include <math.h>
#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/rng.h"

#define TEXT_BYTES ((size_t)3 * (size_t)LOG_HEAD_BYTES)

static const struct attempt_key key = { 1, 0, 1 };

static void add_home(struct store *store, struct records *records)
{
    records_init(records);
    add_sweep(records, 1, 1, "digits");
    add_trial(records, (struct attempt_key){ 1, 0, 0 }, 2, 0.5);
    apply_from(store, records, 0);
}

/* A piece of the text, as one batch. */
static void put_piece(struct store *store, const char *text, size_t from, size_t to)
{
    struct records *records = mem_alloc(sizeof *records);
    AUTO_FREE char *piece = mem_strndup(text + from, to - from);
    records_init(records);
    add_log(records, key, 2, from, piece);
    apply_from(store, records, 0);
    records_fini(records);
    mem_free(records);
}

static void check_text(struct store *store, const char *text, size_t len)
{
    AUTO_FREE char *got = mem_alloc(TEXT_BYTES);
    assert_int_equal(log_size(store, key), len);
    for (size_t from = 0; from <= len; from += 1 + len / 7) {
        size_t n = log_read(store, key, from, got, TEXT_BYTES);
        assert_int_equal(n, len - from);
        assert_memory_equal(got, text + from, n);
    }
    assert_int_equal(log_read(store, key, LOG_HEAD_BYTES - 3, got, 6), 6);
    assert_memory_equal(got, text + LOG_HEAD_BYTES - 3, 6);
}

static void test_pieces_of_any_length(void **)
{
    AUTO_FREE char *text = mem_alloc(TEXT_BYTES + 1);
    for (size_t i = 0; i < TEXT_BYTES; i++) {
        text[i] = (char)('a' + i % 26 + (i / 1000) % 3);
    }
    for (uint64_t seed = 0; seed < 4; seed++) {
        AUTO_TMPDIR struct tmpdir dir;
        struct rng rng = rng_stream(seed, 0, STR_LIT("logs"), RNG_TEST);
        struct records *records = mem_alloc(sizeof *records);
        struct store *store = NULL;
        struct err err = {};
        tmpdir_init(&dir);
        assert_ok(store_open(tmpdir_path(&dir, "home"), &store, &err), &err);
        add_home(store, records);
        for (size_t at = 0; at < TEXT_BYTES;) {
            size_t to = at + 1 + (size_t)rng_below(&rng, 9000);
            to = MIN_OF(to, TEXT_BYTES);
            size_t back = (size_t)rng_below(&rng, at + 1); /* sent again from here */
            put_piece(store, text, back, to);
            at = to;
            if (rng_below(&rng, 4) == 0) {
                store_close(store);
                assert_ok(store_open(tmpdir_path(&dir, "home"), &store, &err), &err);
            }
        }
        check_text(store, text, TEXT_BYTES);
        store_close(store);
        records_fini(records);
        mem_free(records);
    }
}

static void test_a_gap_is_left_out(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct records *records = mem_alloc(sizeof *records);
    struct store *store = NULL;
    struct err err = {};
    tmpdir_init(&dir);
    assert_ok(store_open(tmpdir_path(&dir, "home"), &store, &err), &err);
    add_home(store, records);
    put_piece(store, "0123456789", 0, 4);
    put_piece(store, "0123456789", 6, 9);
    assert_int_equal(log_size(store, key), 4);
    store_close(store);
    records_fini(records);
    mem_free(records);
}

/* The beginning and the end stay where they were, also when it goes on growing. */
static void test_a_long_log_loses_its_middle(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct records *records = mem_alloc(sizeof *records);
    struct store *store = NULL;
    struct err err = {};
    const size_t piece = (size_t)64 * 1024;
    const size_t len = 32 * piece;
    AUTO_FREE char *text = mem_alloc(len + 1);
    AUTO_FREE char *got = mem_alloc(len);
    for (size_t i = 0; i < len; i++) {
        text[i] = (char)('a' + i % 23);
    }
    tmpdir_init(&dir);
    assert_ok(store_open(tmpdir_path(&dir, "home"), &store, &err), &err);
    store_limit_logs(store, LOG_BYTES_MAX_LEAST);
    add_home(store, records);
    for (size_t at = 0; at < len; at += piece) {
        if (at == len / 2) {
            store_close(store);
            assert_ok(store_open(tmpdir_path(&dir, "home"), &store, &err), &err);
            store_limit_logs(store, LOG_BYTES_MAX_LEAST);
        }
        put_piece(store, text, at, at + piece);
    }
    assert_int_equal(log_size(store, key), len);
    assert_int_equal(log_read(store, key, 0, got, len), len);
    assert_memory_equal(got, text, 2 * piece);
    assert_memory_equal(got + len - piece, text + len - piece, piece);
    size_t gone = 0;
    for (size_t i = 0; i < len; i++) {
        gone += got[i] == '\0';
    }
    assert_true(len - gone <= LOG_BYTES_MAX_LEAST);
    store_close(store);
    records_fini(records);
    mem_free(records);
}

/* Of old ones the beginning stays, and how they failed. */
static void test_old_logs_are_freed(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct records *records = mem_alloc(sizeof *records);
    struct store *store = NULL;
    struct err err = {};
    const size_t len = 8 * (size_t)LOG_END_BYTES;
    const struct attempt_key second = { 1, 0, 2 };
    const struct attempt_key third = { 1, 0, 3 };
    AUTO_FREE char *text = mem_alloc(len + 1);
    AUTO_FREE char *got = mem_alloc(len);
    memset(text, 'x', len);
    tmpdir_init(&dir);
    assert_ok(store_open(tmpdir_path(&dir, "home"), &store, &err), &err);
    add_home(store, records);
    size_t from = records->len;
    add_agent(records, 1, "a");
    add_assigned(records, key, 2, 1);
    add_log(records, key, 2, 0, text);
    add_ended(records, key, 2, TRIAL_QUEUED, NAN);
    add_assigned(records, second, 2, 1);
    add_log(records, second, 2, 0, text);
    add_ended(records, second, 2, TRIAL_FINISHED, 1);
    add_assigned(records, third, 2, 1);
    add_log(records, third, 2, 0, text); /* runs */
    apply_from(store, records, from);
    store_clean_logs(store, 1);
    from = records->len;
    add_session(records);
    apply_from(store, records, from);

    const size_t stay[] = { LOG_HEAD_BYTES + LOG_END_BYTES, LOG_HEAD_BYTES, len };
    for (uint32_t i = 0; i < ARRAY_LEN(stay); i++) {
        const struct attempt_key attempt = { 1, 0, i + 1 };
        size_t there = 0;
        assert_int_equal(log_size(store, attempt), len);
        assert_int_equal(log_read(store, attempt, 0, got, len), len);
        for (size_t k = 0; k < len; k++) {
            there += got[k] == 'x';
        }
        assert_int_equal(there, stay[i]);
        assert_int_equal(got[len - 1], i == 1 ? '\0' : 'x');
    }
    store_close(store);
    records_fini(records);
    mem_free(records);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_pieces_of_any_length),
        TEST(test_a_gap_is_left_out),
        TEST(test_a_long_log_loses_its_middle),
        TEST(test_old_logs_are_freed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
