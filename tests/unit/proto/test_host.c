/* SPDX-License-Identifier: Apache-2.0 */
/* test_host.c – names of hosts in endpoints. Only localhost is looked up, and a name
 * that is reserved for not being there. */
#include <string.h>

#include "base/mem.h"
#include "proto/addresses.h"
#include "tests/lib/test.h"

static void test_what_is_a_name(void **)
{
    static const struct {
        const char *endpoint, *name;
    } cases[] = {
        { "tcp://head:5570", "head" },
        { "tcp://127.evil.example:1", "127.evil.example" },
        { "tcp://127.0.0.1:5570", NULL },
        { "tcp://[::1]:5570", NULL },
        { "tcp://*:5570", NULL },
        { "ipc:///run/head:5570", NULL },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_FREE char *name = host_name_of(cases[i].endpoint);
        if (cases[i].name == NULL) {
            assert_null(name);
        } else {
            assert_string_equal(name, cases[i].name);
        }
    }
}

static void check_listen(const char *endpoint, const char *expected)
{
    struct err err = {};
    AUTO_FREE char *address = NULL;
    assert_ok(host_listen_address(endpoint, &address, &err), &err);
    assert_string_equal(address, expected);
}

static void test_address_to_listen_on(void **)
{
    static const char *const same[] = { "tcp://10.0.0.5:*", "tcp://*:5570",
                                        "tcp://lo:1" };
    struct err err = {};
    for (size_t i = 0; i < ARRAY_LEN(same); i++) {
        check_listen(same[i], same[i]);
    }
    AUTO_FREE char *local = NULL;
    assert_ok(host_listen_address("tcp://localhost:5570", &local, &err), &err);
    assert_true(strcmp(local, "tcp://127.0.0.1:5570") == 0
                || strcmp(local, "tcp://[::1]:5570") == 0);
    AUTO_FREE char *none = NULL;
    assert_code(host_listen_address("tcp://nobody.invalid:5570", &none, &err),
                ERR_INVALID);
    assert_non_null(strstr(err.msg, "cannot resolve 'nobody.invalid'"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_what_is_a_name),
        TEST(test_address_to_listen_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
