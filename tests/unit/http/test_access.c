/* SPDX-License-Identifier: Apache-2.0 */
/* Who is taken for the user of this machine, by the heads of requests as curl, MLflow's
 * clients and browsers write them. */
#include "tests/lib/test.h"

#include <string.h>

#include "http/http.h"

struct row {
    struct access_head head; /* method NULL: "GET" */
    enum access_verdict verdict;
};

#define HERE "127.0.0.1:5000"

static void check_rows(const struct row *rows, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        struct access_head head = rows[i].head;
        head.method = head.method != NULL ? head.method : "GET";
        enum access_verdict got = access_check(&head, true);
        if (got != rows[i].verdict) {
            fail_msg("row %zu (%s, Host %s): %s", i, head.method,
                     head.host != NULL ? head.host : "-", access_name(got));
        }
        assert_int_equal(access_check(&head, false), ACCESS_OTHER_USER);
    }
}

static void knows_the_names_of_this_machine(void **)
{
    static const char *const ours[] = {
        "127.0.0.1:5000",
        "127.0.0.1",
        "127.8.9.10:80",
        "localhost:8080",
        "LocalHost",
        "[::1]:1",
        "[::1]",
        "[0:0:0:0:0:0:0:1]:5000",
        "lab.localhost:1",
        "localhost.",
        "[::ffff:127.0.0.1]",
        NULL,
    };
    static const char *const others[] = {
        "",
        "page.example:5000",
        "128.0.0.1",
        "0.0.0.0:5000",
        "[::2]:5000",
        "[::ffff:10.0.0.1]",
        "127.0.0.1.page.example",
        "127.0.0.1:5000@page.example",
        "localhost.page.example",
        "notlocalhost",
        "localhost:5000.page.example",
        "[::1].page.example",
        "mybox",
    };
    for (size_t i = 0; i < ARRAY_LEN(ours); i++) {
        struct row row = { { .host = ours[i] }, ACCESS_GIVEN };
        check_rows(&row, 1);
    }
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        struct row row = { { .host = others[i] }, ACCESS_FOREIGN_NAME };
        check_rows(&row, 1);
    }
}

static void tells_pages_by_what_browsers_say(void **)
{
    static const struct row rows[] = {
        { { .host = HERE, .origin = "http://" HERE }, ACCESS_GIVEN },
        { { .host = HERE, .origin = "http://" HERE, .fetch_site = "same-origin" },
          ACCESS_GIVEN },
        { { .host = HERE, .fetch_site = "none", .fetch_mode = "navigate" },
          ACCESS_GIVEN },
        { { .host = HERE, .origin = "null" }, ACCESS_FOREIGN_PAGE },
        { { .host = HERE, .origin = "" }, ACCESS_FOREIGN_PAGE },
        { { .host = HERE, .origin = "http://page.example" }, ACCESS_FOREIGN_PAGE },
        { { .host = HERE, .origin = "https://" HERE }, ACCESS_FOREIGN_PAGE },
        { { .host = HERE, .origin = "http://127.0.0.1:8888" }, ACCESS_FOREIGN_PAGE },
        { { .host = HERE, .origin = "http://localhost:5000" }, ACCESS_FOREIGN_PAGE },
        { { .origin = "http://" HERE }, ACCESS_FOREIGN_PAGE },
        { { .host = HERE, .fetch_site = "cross-site", .fetch_mode = "no-cors" },
          ACCESS_FOREIGN_PAGE },
        { { .host = HERE, .fetch_site = "same-site" }, ACCESS_FOREIGN_PAGE },
        /* A link to a page of ours, but no frame around one, and no form. */
        { { .host = HERE,
            .fetch_site = "cross-site",
            .fetch_mode = "navigate",
            .fetch_dest = "document" },
          ACCESS_GIVEN },
        { { .host = HERE,
            .fetch_site = "cross-site",
            .fetch_mode = "navigate",
            .fetch_dest = "iframe" },
          ACCESS_FOREIGN_PAGE },
        { { .method = "POST",
            .host = HERE,
            .fetch_site = "cross-site",
            .fetch_mode = "navigate",
            .fetch_dest = "document" },
          ACCESS_FOREIGN_PAGE },
        /* What browsers ask before a request that is not plain. */
        { { .method = "OPTIONS", .host = HERE, .origin = "http://page.example" },
          ACCESS_FOREIGN_PAGE },
    };
    check_rows(rows, ARRAY_LEN(rows));
}

static void wants_json_where_there_is_a_body(void **)
{
    static const struct row rows[] = {
        { { .method = "POST", .host = HERE }, ACCESS_GIVEN },
        { { .method = "POST", .host = HERE, .has_body = true }, ACCESS_NOT_JSON },
        { { .method = "POST", .has_body = true, .type = "application/json" },
          ACCESS_GIVEN },
        { { .method = "PATCH",
            .has_body = true,
            .type = "Application/JSON ; charset=x" },
          ACCESS_GIVEN },
        { { .method = "POST", .has_body = true, .type = "application/jsonp" },
          ACCESS_NOT_JSON },
        { { .method = "POST", .has_body = true, .type = "text/plain;application/json" },
          ACCESS_NOT_JSON },
        { { .method = "POST", .type = "application/x-www-form-urlencoded" },
          ACCESS_NOT_JSON },
        { { .method = "PUT", .has_body = true, .takes_file = true }, ACCESS_GIVEN },
        { { .method = "PUT",
            .has_body = true,
            .type = "image/png",
            .takes_file = true },
          ACCESS_GIVEN },
    };
    check_rows(rows, ARRAY_LEN(rows));
}

/* Each refusal fits into an error's message and says what to do. */
static void says_what_to_do(void **)
{
    for (int i = ACCESS_GIVEN + 1; i < ACCESS_NR; i++) {
        const char *reason = access_reason((enum access_verdict)i);
        assert_true(strlen(reason) < ERR_MSG_SIZE);
        const char *remedy = i == ACCESS_NOT_JSON         ? "application/json"
                             : i == ACCESS_FOREIGN_ORIGIN ? "Host header"
                                                          : "--http-token-file";
        assert_non_null(strstr(reason, remedy));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(knows_the_names_of_this_machine),
        TEST(tells_pages_by_what_browsers_say),
        TEST(wants_json_where_there_is_a_body),
        TEST(says_what_to_do),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
