/* SPDX-License-Identifier: Apache-2.0 */
/* test_route.c – when an agent takes a tunnel, and when it leaves it. */
#include "client/tunnel/route.h"
#include "tests/lib/test.h"

enum link {
    DOWN,
    TUNNEL_OPEN,
    CONNECTED
};

/* Returns whether the agent uses the tunnel afterwards. */
static bool decide(struct route *route, int64_t second, enum link link)
{
    const struct route_facts facts = { .now_ms = 1000 * second,
                                       .is_connected = link == CONNECTED,
                                       .is_tunnel_open = link == TUNNEL_OPEN };
    bool used_tunnel = route->uses_tunnel;
    bool has_changed = route_decide(route, &facts);
    assert_int_equal(has_changed, route->uses_tunnel != used_tunnel);
    return route->uses_tunnel;
}

static void test_direct_comes_first(void **)
{
    struct route route = {};
    assert_false(decide(&route, 1, TUNNEL_OPEN));
    assert_false(decide(&route, 2, CONNECTED));
    assert_false(decide(&route, 500, DOWN));
}

static void test_only_route_is_kept(void **)
{
    struct route route = {};
    assert_true(decide(&route, 2, TUNNEL_OPEN));
    assert_true(decide(&route, 3, CONNECTED));
    assert_true(decide(&route, 500, DOWN));
}

static void test_restart_of_the_coordinator(void **)
{
    struct route route = {};
    assert_false(decide(&route, 100, CONNECTED));
    assert_false(decide(&route, 129, TUNNEL_OPEN));
    assert_true(decide(&route, 130, TUNNEL_OPEN));
    assert_true(decide(&route, 159, DOWN));
    assert_true(decide(&route, 200, CONNECTED));
    assert_true(decide(&route, 230, TUNNEL_OPEN));
    assert_false(decide(&route, 231, DOWN));
}

static void test_awaited(void **)
{
    struct route route = { .since_ms = 5000 };
    assert_true(route_is_awaited(&route, 64999));
    assert_false(route_is_awaited(&route, 65000));
    assert_false(decide(&route, 6, CONNECTED));
    assert_false(route_is_awaited(&route, 7000));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_direct_comes_first),
        cmocka_unit_test(test_only_route_is_kept),
        cmocka_unit_test(test_restart_of_the_coordinator),
        cmocka_unit_test(test_awaited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
