/* SPDX-License-Identifier: Apache-2.0 */
/* test_policy.c – the access decision against tables that were written from the rules
 * in docs/guides/teams.md, not generated from the code. */
#include "core/access/access.h"

#include <string.h>

#include "base/mem.h"
#include "tests/lib/test.h"

enum {
    ADA = 1, /* an admin */
    BOB,     /* in lab and leads */
    CAT,     /* in lab */
    DAN,     /* in no group */
    EVE,     /* removed */
    LAB,
    LEADS,
    GONE /* a removed group */
};
enum {
    PLAIN = 1,
    VISION,
    SECRET
};
#define DAN_UID 1004

static void
grant(struct policy *policy, uint32_t subject, int64_t object, enum permission level)
{
    policy_add_grant(
        policy, (struct grant_row){ subject, SCOPE_EXPERIMENT, object, false, level });
}

static void grant_run(struct policy *policy, uint32_t subject, int64_t object)
{
    policy_add_grant(policy, (struct grant_row){ subject, SCOPE_EXPERIMENT, object,
                                                 true, PERMISSION_NONE });
}

static struct policy *people(void)
{
    static const struct subject_row subjects[] = {
        { .id = ADA, .name = "ada", .admin = true },
        { .id = BOB, .name = "bob" },
        { .id = CAT, .name = "cat" },
        { .id = DAN, .name = "dan", .has_account = true, .uid = DAN_UID },
        { .id = EVE, .name = "eve", .removed = true },
        { .id = LAB, .name = "@lab" },
        { .id = LEADS, .name = "@leads" },
        { .id = GONE, .name = "@gone", .removed = true },
    };
    struct policy *policy = policy_create();
    for (size_t i = 0; i < ARRAY_LEN(subjects); i++) {
        policy_add_subject(policy, subjects[i]);
    }
    policy_add_member(policy, BOB, LAB);
    policy_add_member(policy, BOB, LEADS);
    policy_add_member(policy, CAT, LAB);
    policy_add_token(policy, "reader", (struct token_row){ 1, 0, true, 0 });
    policy_add_token(policy, "bob", (struct token_row){ 2, BOB, false, 1000 });
    policy_add_token(policy, "ada-ro", (struct token_row){ 3, ADA, true, 0 });
    policy_add_token(policy, "eve", (struct token_row){ 4, EVE, false, 0 });
    return policy;
}

static struct policy *team(void)
{
    struct policy *policy = people();
    grant(policy, LAB, VISION, PERMISSION_EDIT);
    grant(policy, LEADS, VISION, PERMISSION_MANAGE);
    grant(policy, POLICY_EVERYBODY_ID, SECRET, PERMISSION_NONE);
    grant(policy, DAN, SECRET, PERMISSION_MANAGE);
    grant_run(policy, LAB, POLICY_ANY);
    return policy;
}

static struct policy_target experiment(int64_t id)
{
    return (struct policy_target){ .scope = SCOPE_EXPERIMENT, .id = id };
}

/* "owner", "key:NAME", "token:HASH", "trial:OWNER", "agent", or a user's name. */
static struct principal named(const struct policy *policy, const char *name)
{
    const char *colon = strchr(name, ':');
    if (colon != NULL) {
        return name[0] == 'k'   ? policy_key(policy, colon + 1)
               : name[1] == 'o' ? policy_token(policy, colon + 1, 0)
                                : principal_make(PRINCIPAL_TRIAL, colon + 1);
    }
    return strcmp(name, "owner") == 0   ? principal_make(PRINCIPAL_OWNER, "me")
           : strcmp(name, "agent") == 0 ? principal_make(PRINCIPAL_AGENT, "bob")
                                        : policy_user(policy, name, NULL);
}

/* Read, Edit, Delete, Grant, Control, Approve and eXecute on an object; connect, New
 * object, Work, Operate and adMin on the home. */
static void expect(const struct policy *policy,
                   const char *name,
                   struct policy_target target,
                   const char *expected)
{
    static const char letters[MAY_NR] = {
        [MAY_CONNECT] = 'c', [MAY_READ] = 'R',    [MAY_EDIT] = 'E',
        [MAY_DELETE] = 'D',  [MAY_GRANT] = 'G',   [MAY_CONTROL] = 'C',
        [MAY_APPROVE] = 'A', [MAY_CREATE] = 'N',  [MAY_RUN] = 'X',
        [MAY_WORK] = 'W',    [MAY_OPERATE] = 'O', [MAY_ADMIN] = 'M',
    };
    const char *asked = target.scope == SCOPE_HOME ? "cRNXWOM" : "REDGCAX";
    struct principal who = named(policy, name);
    char got[MAY_NR + 1] = {};
    size_t len = 0;
    for (enum policy_action action = 0; action < MAY_NR; action++) {
        bool allowed = policy_may(policy, &who, action, target);
        assert_int_equal(
            policy_check(policy, &who, action, target, NULL, NULL) == ERR_OK, allowed);
        if (allowed && strchr(asked, letters[action]) != NULL) {
            got[len++] = letters[action];
        }
    }
    if (strcmp(got, expected) != 0) {
        fail_msg("%s on %lld: got '%s', expected '%s'", name, (long long)target.id, got,
                 expected);
    }
}

static void every_role_on_every_object(void **)
{
    /* clang-format off */
    static const char *const rows[][7] = {
        /* who             home       plain      vision     secret     cat's sweep  its own */
        { "owner",        "cRNXWOM", "REDGCAX", "REDGCAX", "REDGCAX", "REDGCAX", NULL },
        { "ada",          "cRNXWOM", "REDGCAX", "REDGCAX", "REDGCAX", "REDGCAX", NULL },
        { "key:laptop",   "cRNXWO",  "REDGCAX", "REDGCAX", "REDGCAX", "REDGCAX", NULL },
        { "bob",          "cRNXW",   "R",       "REDGCAX", "",        "REDGCAX", NULL },
        { "key:Bob",      "cRNXW",   "R",       "REDGCAX", "",        "REDGCAX", NULL },
        { "token:bob",    "cRNXW",   "R",       "REDGCAX", "",        "REDGCAX", NULL },
        { "cat",          "cRNXW",   "R",       "REAX",    "",        "REDCAX",  NULL },
        { "dan",          "cRN",     "R",       "R",       "REDGCA",  "R",       NULL },
        { "token:reader", "cR",      "R",       "R",       "",        "R",       NULL },
        { "token:ada-ro", "cR",      "R",       "R",       "R",       "R",       NULL },
        { "agent",        "cW",      "",        "",        "",        "",        "R" },
        { "trial:bob",    "cRNX",    "R",       "REX",     "",        "REX",     "REDX" },
        { "trial:dan",    "cRN",     "R",       "R",       "RE",      "R",       "RED" },
        { "trial:ada",    "cRNX",    "REX",     "REX",     "REX",     "REX",     "REDX" },
        { "trial:",       "cRNX",    "REX",     "REX",     "REX",     "REX",     "REDX" },
        { "trial:eve",    "cR",      "",        "",        "",        "",        "RED" },
        { "eve",          "",        "",        "",        "",        "",        "" },
        { "key:eve",      "",        "",        "",        "",        "",        "" },
        { "token:eve",    "",        "",        "",        "",        "",        "" },
        { "token:wrong",  "",        "",        "",        "",        "",        "" },
        { "stranger",     "",        "",        "",        "",        "",        "" },
        { "everybody",    "",        "",        "",        "",        "",        "" },
        { "@lab",         "",        "",        "",        "",        "",        "" },
    };
    /* clang-format on */
    AUTO_POLICY struct policy *policy = team();
    const struct policy_target targets[] = {
        { .scope = SCOPE_HOME },
        experiment(PLAIN),
        experiment(VISION),
        experiment(SECRET),
        { .scope = SCOPE_EXPERIMENT, .id = VISION, .owner = "cat" },
        { .scope = SCOPE_EXPERIMENT, .id = SECRET, .own = true },
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        for (size_t k = 0; k < ARRAY_LEN(targets) && rows[i][k + 1] != NULL; k++) {
            expect(policy, rows[i][0], targets[k], rows[i][k + 1]);
        }
    }
    /* Grants on an experiment do not reach the model with the same id. */
    expect(policy, "bob", (struct policy_target){ .scope = SCOPE_MODEL, .id = VISION },
           "R");
    expect(policy, "bob", experiment(POLICY_ANY), "RX");
}

static void a_home_without_users(void **)
{
    AUTO_POLICY struct policy *policy = policy_create();
    policy_add_subject(policy, (struct subject_row){ .id = LAB, .name = "@lab" });
    assert_false(policy_has_users(policy));
    expect(policy, "trial:", experiment(PLAIN), "REDCAX");
    expect(policy, "trial:laptop", experiment(PLAIN), "REDCAX");
    expect(policy, "key:everybody", experiment(PLAIN), "REDGCAX");
    expect(policy, "agent", experiment(PLAIN), "");
}

static void precedence_of_grants(void **)
{
    enum {
        NO = PERMISSION_NONE,
        RD = PERMISSION_READ,
        ED = PERMISSION_EDIT,
        MG = PERMISSION_MANAGE,
        XX
    };
    /* clang-format off */
    static const int rows[][9] = {
        /* bob    lab     leads   everybody: on the object, then on `*`; the result */
        { XX, XX, XX, XX, XX, XX, XX, XX, RD },
        { XX, XX, XX, XX, XX, XX, XX, NO, NO },
        { XX, XX, XX, XX, XX, XX, ED, NO, ED },
        { XX, XX, XX, XX, XX, XX, NO, MG, NO },
        { XX, XX, NO, XX, XX, XX, MG, MG, NO },
        { XX, XX, XX, ED, XX, XX, NO, XX, ED },
        { XX, XX, NO, MG, XX, XX, XX, XX, NO },
        { XX, XX, NO, XX, RD, XX, XX, XX, RD },
        { XX, XX, MG, XX, ED, XX, XX, XX, MG },
        { XX, XX, RD, XX, XX, ED, XX, XX, ED },
        { NO, XX, MG, XX, MG, XX, MG, XX, NO },
        { XX, RD, MG, XX, XX, XX, XX, XX, RD },
        { ED, NO, XX, XX, XX, XX, XX, XX, ED },
    };
    /* clang-format on */
    static const uint32_t subjects[] = { BOB, LAB, LEADS, POLICY_EVERYBODY_ID };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        AUTO_POLICY struct policy *policy = people();
        bool hides = false;
        for (size_t k = 0; k < 8; k++) {
            if (rows[i][k] != XX) {
                grant(policy, subjects[k / 2], k % 2 == 0 ? PLAIN : POLICY_ANY,
                      (enum permission)rows[i][k]);
            }
            hides = hides || rows[i][k] == NO;
        }
        struct principal bob = policy_user(policy, "bob", NULL);
        assert_int_equal(policy_level(policy, &bob, experiment(PLAIN)), rows[i][8]);
        assert_int_equal(policy_reads_all(policy, &bob), !hides);
        struct principal dan = policy_user(policy, "dan", NULL);
        assert_int_equal(policy_reads_all(policy, &dan),
                         rows[i][6] != NO && rows[i][7] != NO);
    }
}

static void run_on_one_experiment(void **)
{
    AUTO_POLICY struct policy *policy = people();
    grant(policy, DAN, POLICY_ANY, PERMISSION_MANAGE);
    expect(policy, "dan", experiment(VISION), "REDGCA");
    grant_run(policy, DAN, VISION);
    expect(policy, "dan", experiment(VISION), "REDGCAX");
    expect(policy, "dan", experiment(PLAIN), "REDGCA");
    expect(policy, "dan", experiment(POLICY_ANY), "REDGCA");
}

static void hidden_is_reported_as_absent(void **)
{
    AUTO_POLICY struct policy *policy = team();
    struct principal cat = policy_user(policy, "cat", NULL);
    struct err err = {};
    assert_int_equal(
        policy_check(policy, &cat, MAY_EDIT, experiment(SECRET), "x", &err),
        ERR_NOTFOUND);
    assert_int_equal(policy_check(policy, &cat, MAY_EDIT, experiment(PLAIN), "x", &err),
                     ERR_DENIED);
    assert_non_null(strstr(err.msg, "needs EDIT on x"));
}

static void groups_from_a_proxy(void **)
{
    AUTO_POLICY struct policy *policy = team();
    struct principal dan = policy_user(policy, "Dan", "staff| LAB,,gone");
    assert_string_equal(dan.name, "dan");
    assert_int_equal(policy_level(policy, &dan, experiment(VISION)), PERMISSION_EDIT);
    assert_true(policy_includes(policy, "@lab", &dan));
    assert_false(policy_includes(policy, "@leads", &dan));
    assert_false(policy_includes(policy, "@gone", &dan));
    assert_int_equal(policy_user(policy, "stranger", "lab").kind, PRINCIPAL_NONE);
    struct principal trial = principal_make(PRINCIPAL_TRIAL, "bob");
    assert_false(policy_includes(policy, "bob", &trial));
}

static void revocation_reaches_existing_principals(void **)
{
    AUTO_POLICY struct policy *before = team();
    struct principal by_token = policy_token(before, "bob", 999);
    struct principal by_account = policy_account(before, DAN_UID);
    assert_true(policy_is_valid(before, &by_token, 999));
    assert_false(policy_is_valid(before, &by_token, 1000));
    assert_int_equal(policy_token(before, "bob", 1000).kind, PRINCIPAL_NONE);
    assert_true(policy_is_valid(before, &by_account, 0));
    assert_int_equal(policy_account(before, 0).kind, PRINCIPAL_NONE);

    AUTO_POLICY struct policy *after = policy_create();
    policy_add_subject(after, (struct subject_row){ .id = BOB, .name = "bob" });
    policy_add_subject(after, (struct subject_row){ .id = DAN, .name = "dan" });
    assert_false(policy_may(after, &by_token, MAY_READ, experiment(PLAIN)));
    assert_false(policy_may(after, &by_account, MAY_READ, experiment(PLAIN)));
    assert_false(policy_reads_all(after, &by_token));
}

static void many_users_and_grants(void **)
{
    AUTO_POLICY struct policy *policy = policy_create();
    for (uint32_t user = 1; user <= 100; user++) {
        AUTO_FREE char *name = mem_printf("u%u", user);
        policy_add_subject(policy, (struct subject_row){ .id = user, .name = name });
        for (int64_t k = 0; k < 10; k++) {
            /* Imported experiments have ids of 18 digits. */
            grant(policy, user, (int64_t)user << 48 | k, (enum permission)(k % 4));
        }
    }
    for (uint32_t user = 1; user <= 100; user++) {
        AUTO_FREE char *name = mem_printf("u%u", user);
        struct principal who = policy_user(policy, name, NULL);
        for (int64_t i = 0; i < 1000; i++) {
            int64_t holder = i / 10 + 1;
            assert_int_equal(
                policy_level(policy, &who, experiment(holder << 48 | i % 10)),
                holder == user ? i % 10 % 4 : PERMISSION_READ);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_role_on_every_object),
        TEST(a_home_without_users),
        TEST(precedence_of_grants),
        TEST(run_on_one_experiment),
        TEST(hidden_is_reported_as_absent),
        TEST(groups_from_a_proxy),
        TEST(revocation_reaches_existing_principals),
        TEST(many_users_and_grants),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
