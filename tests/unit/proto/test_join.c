/* SPDX-License-Identifier: Apache-2.0 */
/* test_join.c – tokens: read back, refused when cut or mistyped; invites: they end by
 * time and by number, and give each key a name of its own. */
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "proto/invites.h"
#include "proto/keys_allow.h"
#include "proto/zmq_curve.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char COORDINATOR[] = "rq:rM>}U?@Lns47E1%kR.o@n%FcmmsL/@{H8]yf7";

static void test_token(void **)
{
    struct join_token made;
    struct join_token read;
    struct keys_agent one;
    struct keys_agent two;
    struct err err = {};
    assert_ok(
        join_token_make(COORDINATOR, "10.0.0.5,[fd00::1],node1:5570", &made, &err),
        &err);
    AUTO_FREE char *text = join_token_print(&made);
    assert_int_equal(strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                  "0123456789-_"),
                     strlen(text));
    assert_ok(join_token_parse(str_from(text), &read, &err), &err);
    assert_string_equal(read.coordinator_key, COORDINATOR);
    static const char *const ENDPOINTS[] = { "tcp://10.0.0.5:5570",
                                             "tcp://[fd00::1]:5570",
                                             "tcp://node1:5570" };
    for (size_t i = 0; i < ARRAY_LEN(ENDPOINTS); i++) {
        AUTO_FREE char *endpoint = join_token_endpoint(&read, i);
        assert_string_equal(endpoint, ENDPOINTS[i]);
    }
    assert_null(join_token_endpoint(&read, ARRAY_LEN(ENDPOINTS)));
    join_token_keys(&made, &one);
    join_token_keys(&read, &two);
    assert_true(zmq_curve_is_pair(one.public_key, one.secret_key));
    assert_string_equal(one.secret_key, two.secret_key);
    assert_string_equal(two.coordinator_key, COORDINATOR);
}

static void expect_refused(const char *text, size_t len, const char *says)
{
    struct join_token token;
    struct err err = {};
    assert_code(join_token_parse(str_from_n(text, len), &token, &err), ERR_INVALID);
    assert_non_null(strstr(err.msg, says));
}

static void test_damaged_tokens(void **)
{
    struct join_token token;
    struct err err = {};
    assert_ok(join_token_make(COORDINATOR, "node1:5570", &token, &err), &err);
    AUTO_FREE char *text = join_token_print(&token);
    AUTO_FREE char *longer = mem_printf("%sAA", text);
    size_t len = strlen(text);
    for (size_t n = 0; n < len; n++) {
        expect_refused(text, n, n < 4 ? "not a join token" : "is truncated");
    }
    expect_refused(longer, len + 2, "mistyped");
    for (size_t i = 0; i < len; i++) {
        char before = text[i];
        text[i] = before == 'A' ? 'B' : 'A';
        expect_refused(text, len, i < 4 ? "" : "mistyped");
        text[i] = before;
    }
    expect_refused("node7.key", 9, "not a join token");
    expect_refused("wP__", 4, "not a join token");
}

struct hall {
    struct tmpdir dir;
    struct invite invite;
};

static void hall_init(struct hall *hall, uint64_t uses)
{
    char secret[KEYS_TEXT_SIZE];
    struct err err = {};
    tmpdir_init(&hall->dir);
    hall->invite =
        (struct invite){ .made_ms = 1000000, .ends_ms = 2000000, .uses = uses };
    assert_ok(zmq_curve_new_pair(hall->invite.public_key, secret, &err), &err);
    assert_ok(invites_add(hall->dir.path, &hall->invite, &err), &err);
}

static enum err_code hall_join(struct hall *hall,
                               const char *key,
                               const char *name,
                               int64_t now_ms,
                               char *name_out,
                               struct err *err)
{
    struct invite_applicant guest = { .name = name,
                                      .public_key = key,
                                      .time_ms = now_ms - 600000 };
    return invites_admit(hall->dir.path, hall->invite.id, &guest, now_ms, name_out,
                         err);
}

static void new_key(char key[KEYS_TEXT_SIZE])
{
    char secret[KEYS_TEXT_SIZE];
    assert_int_equal(zmq_curve_new_pair(key, secret, NULL), ERR_OK);
}

static void test_uses(void **)
{
    struct hall hall;
    struct invite found;
    char keys[3][KEYS_TEXT_SIZE];
    char names[3][NAME_BYTES_MAX + 1];
    struct err err = {};
    hall_init(&hall, 2);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        new_key(keys[i]);
    }
    assert_ok(hall_join(&hall, keys[0], "node7", 1500000, names[0], &err), &err);
    assert_string_equal(names[0], "node7");
    /* Its answer was lost: the same again, and no use of it. */
    assert_ok(hall_join(&hall, keys[0], "node7", 1500000, names[0], &err), &err);
    assert_string_equal(names[0], "node7");
    assert_ok(hall_join(&hall, keys[1], "node7", 1500000, names[1], &err), &err);
    assert_string_not_equal(names[1], "node7");
    assert_memory_equal(names[1], "node7.", 6);
    assert_code(hall_join(&hall, keys[2], "node8", 1500000, names[2], &err),
                ERR_DENIED);
    assert_non_null(strstr(err.msg, "used up"));
    assert_ok(hall_join(&hall, keys[1], "node7", 1500000, names[2], &err), &err);
    assert_string_equal(names[1], names[2]);
    assert_true(invites_find(hall.dir.path, hall.invite.public_key, &found));
    assert_int_equal(found.used, 2);
    assert_false(invites_find(hall.dir.path, keys[0], &found));
    struct keys_allow *allow = keys_allow_create(hall.dir.path);
    assert_string_equal(keys_allow_find(allow, keys[0]), names[0]);
    assert_string_equal(keys_allow_find(allow, keys[1]), names[1]);
    assert_null(keys_allow_find(allow, keys[2]));
    keys_allow_destroy(allow);
    tmpdir_fini(&hall.dir);
}

static void test_time(void **)
{
    struct hall hall;
    char key[KEYS_TEXT_SIZE];
    char name[NAME_BYTES_MAX + 1];
    struct err err = {};
    hall_init(&hall, 2);
    new_key(key);
    assert_code(hall_join(&hall, key, "a", 2000000, name, &err), ERR_DENIED);
    assert_non_null(strstr(err.msg, "expired at 1970-01-01T00:33 UTC"));
    assert_non_null(strstr(err.msg, "is 10m00s behind"));
    assert_code(hall_join(&hall, key, "a", 9000000, name, &err), ERR_DENIED);
    assert_null(strstr(err.msg, "behind"));
    /* Set back by mistake, the clock would let it live for longer. */
    assert_code(hall_join(&hall, key, "a", 100000, name, &err), ERR_DENIED);
    assert_non_null(strstr(err.msg, "15m00s behind"));
    assert_code(hall_join(&hall, "no key", "a", 1500000, name, &err), ERR_INVALID);
    assert_ok(hall_join(&hall, key, "a", 1999999, name, &err), &err);
    /* Taken back. */
    AUTO_FREE char *path =
        mem_printf("%s/invites/%s.invite", hall.dir.path, hall.invite.id);
    assert_int_equal(unlink(path), 0);
    new_key(key);
    assert_code(hall_join(&hall, key, "a", 1500000, name, &err), ERR_DENIED);
    tmpdir_fini(&hall.dir);
}

static void expect_name(const char *wanted, const char *expected)
{
    struct hall hall;
    struct err err = {};
    char key[KEYS_TEXT_SIZE];
    char name[NAME_BYTES_MAX + 1];
    hall_init(&hall, 1);
    new_key(key);
    assert_ok(hall_join(&hall, key, wanted, 1500000, name, &err), &err);
    assert_string_equal(name, expected);
    tmpdir_fini(&hall.dir);
}

/* Names from outside: files are named by them, and ids of agents begin with them. */
static void test_names(void **)
{
    expect_name("node-7.4711_3", "node-7.4711_3");
    expect_name("../../x", "x");
    expect_name("", "agent");
    expect_name("coordinator", "agent");
    expect_name("a b/c", "a-b-c");
    expect_name("pod-0123abcd", "pod.0123abcd");
    expect_name("\xc3\xa4", "agent");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_token), TEST(test_damaged_tokens), TEST(test_uses),
        TEST(test_time),  TEST(test_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
