/* SPDX-License-Identifier: Apache-2.0 */
/* test_connections.c – whose a message is, told what a socket reported. */
#include "proto/connections.h"

#include "tests/lib/test.h"

#define ADA   1000u
#define EVE   1001u
#define FD    20
#define OTHER 21

static void test_owner_of_an_open_connection(void **)
{
    struct connections all;
    connections_init(&all);
    connections_opened(&all, FD, ADA);
    connections_opened(&all, OTHER, EVE);
    uint64_t adas = connections_admit(&all);
    uint64_t eves = connections_admit(&all);
    assert_true(connections_is_open(&all, FD, adas));
    assert_true(connections_is_open(&all, FD, CONNECTIONS_NO_NUMBER));
    assert_int_equal(connections_user(&all, FD, adas), ADA);
    assert_int_equal(connections_user(&all, OTHER, eves), EVE);
    connections_fini(&all);
}

/* Eve spoke and left, and what she said is read when Ada has her descriptor. */
static void test_late_message_of_a_used_descriptor(void **)
{
    struct connections all;
    connections_init(&all);
    connections_opened(&all, FD, EVE);
    uint64_t eves = connections_admit(&all);
    connections_closed(&all, FD);
    connections_opened(&all, FD, ADA);
    assert_int_equal(connections_user(&all, FD, eves), TRANSPORT_UID_UNKNOWN);
    assert_false(connections_is_open(&all, FD, eves));
    uint64_t adas = connections_admit(&all);
    assert_int_equal(connections_user(&all, FD, eves), TRANSPORT_UID_UNKNOWN);
    assert_int_equal(connections_user(&all, FD, adas), ADA);
    connections_fini(&all);
}

/* However often the descriptor changes hands, whoever holds it is known. */
static void test_many_after_one_another(void **)
{
    struct connections all;
    connections_init(&all);
    uint64_t before = 0;
    for (uint32_t i = 0; i < 1000; i++) {
        uint32_t uid = i % 3 == 0 ? EVE : ADA;
        connections_opened(&all, FD, uid);
        uint64_t admitted = connections_admit(&all);
        assert_int_equal(connections_user(&all, FD, admitted), uid);
        assert_int_equal(connections_user(&all, FD, before), TRANSPORT_UID_UNKNOWN);
        before = admitted;
        if (i % 2 == 0) {
            connections_closed(&all, FD); /* else nobody told */
        }
    }
    connections_fini(&all);
}

static void test_nobody(void **)
{
    struct connections all;
    connections_init(&all);
    uint64_t early = connections_admit(&all);
    assert_int_equal(connections_user(&all, FD, early), TRANSPORT_UID_UNKNOWN);
    connections_opened(&all, FD, ADA);
    /* Not admitted at all, and admitted before it was there. */
    assert_int_equal(connections_user(&all, FD, 0), TRANSPORT_UID_UNKNOWN);
    assert_int_equal(connections_user(&all, FD, early), TRANSPORT_UID_UNKNOWN);
    uint64_t admitted = connections_admit(&all);
    connections_closed(&all, FD);
    assert_false(connections_is_open(&all, FD, admitted));
    assert_false(connections_is_open(&all, FD, CONNECTIONS_NO_NUMBER));
    assert_int_equal(connections_user(&all, FD, admitted), TRANSPORT_UID_UNKNOWN);
    assert_int_equal(connections_user(&all, -1, admitted), TRANSPORT_UID_UNKNOWN);
    connections_closed(&all, FD);
    connections_fini(&all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_owner_of_an_open_connection),
        TEST(test_late_message_of_a_used_descriptor),
        TEST(test_many_after_one_another),
        TEST(test_nobody),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
