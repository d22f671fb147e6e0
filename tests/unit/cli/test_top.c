/* SPDX-License-Identifier: Apache-2.0 */
/* test_top.c – `winnow top` without a terminal: what pages hold, what keys do. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/vec.h"
#include "cli/top/internal.h"

static json_t *parse(const char *text)
{
    json_t *value = NULL;
    struct err err = {};
    assert_ok(json_parse(text, strlen(text), &value, &err), &err);
    return value;
}

/* ---- pages of text ---- */

static void assert_put(int width, const char *text, const char *expected)
{
    AUTO_CANVAS struct canvas canvas = { .rows = 0 };
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1024);
    canvas_init(&canvas, 1, 12);
    canvas_put(&canvas, (struct strip){ 0, 0, width }, STYLE_PLAIN, text);
    canvas_put(&canvas, (struct strip){ 0, width, 1 }, STYLE_PLAIN, "|");
    canvas_lines(&canvas, &out);
    assert_string_equal(strbuf_cstr(&out), expected);
}

static void test_canvas(void **)
{
    assert_put(5, "abc", "abc  |\n");
    assert_put(5, "abcdef", "abcd…|\n");
    /* Two columns each; half a sign is none. */
    assert_put(6, "日本語", "日本語|\n");
    assert_put(6, "日本語x", "日本… |\n");
    /* A mark stands on its letter, joiners are left out. */
    assert_put(2, "e\xcc\x81x", "e\xcc\x81x|\n");
    assert_put(4, "👩\u200d🔬", "👩🔬|\n");
    /* What steers terminals, or is no text. */
    assert_put(8, "\x1b[2Ja\rb\u202e", " [2Ja b |\n");
    assert_put(3,
               "a\xff"
               "b",
               "a\ufffd"
               "b|\n");
    assert_put(0, "a", "|\n");
}

static void test_canvas_edges(void **)
{
    AUTO_CANVAS struct canvas canvas = { .rows = 0 };
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1024);
    canvas_init(&canvas, 2, 4);
    canvas_put(&canvas, (struct strip){ 2, 0, 4 }, STYLE_PLAIN, "below");
    canvas_put(&canvas, (struct strip){ 0, 9, 4 }, STYLE_PLAIN, "beside");
    canvas_put(&canvas, (struct strip){ 0, 0, 99 }, STYLE_PLAIN, "日本");
    canvas_put(&canvas, (struct strip){ 0, 1, 1 }, STYLE_PLAIN,
               "x"); /* into the first */
    canvas_put_right(&canvas, (struct strip){ 1, 0, 4 }, STYLE_PLAIN, "ab");
    canvas_lines(&canvas, &out);
    assert_string_equal(strbuf_cstr(&out), " x本\n  ab\n");
}

static void test_layout(void **)
{
    for (int rows = 1; rows < 80; rows++) {
        for (int cols = 1; cols < 200; cols += 13) {
            struct top_layout is = top_layout(rows, cols, 5);
            int used = 3 + (is.sweeps > 0 ? is.sweeps + 1 : 0) + is.headline + is.panel
                       + is.caption + is.trials;
            assert_true(is.trials >= 1 && (used == rows || is.trials == 1));
            assert_true(is.sidebar < cols);
        }
    }
    assert_true(top_layout(24, 80, 1).trials >= 10);
}

/* ---- how it went ---- */

static void test_trend(void **)
{
    AUTO_JSON json_t *columns = parse(
        "{\"state\": [\"finished\", \"pruned\", \"failed\", \"finished\", \"running\"],"
        " \"value\": [0.5, 0.1, null, 0.25, null],"
        " \"end_time\": [3000, 2000, 1000, 9000, null]}");
    struct trend trend;
    trend_read(columns, &trend);
    assert_int_equal(trend.best.len, 3);
    assert_true(trend.best.ptr[0].x == 3 && trend.best.ptr[0].y == 0.5);
    assert_true(trend.best.ptr[2].x == 4 && trend.best.ptr[2].y == 0.25);
    assert_true(pace_rate(&trend.pace, 9000) == 22.5);
    /* One trial a second. The third is interrupted for 6 s, or just takes longer. */
    const int64_t ends[] = { 1000, 2000, 9000, 10000 };
    const struct pace resumed = pace_make((int64_t[]){ 100, 1100, 0, 9100 }, ends, 4);
    const struct pace uneven = pace_make((int64_t[]){ 100, 1100, 2100, 9100 }, ends, 4);
    assert_true(pace_rate(&resumed, 10000) == 60);
    assert_true(pace_rate(&uneven, 10000) == 20);
    trend.pace.recent[0] = -1000000; /* a pause is none of its pace */
    assert_true(pace_rate(&trend.pace, 9000) > 10);
    trend_fini(&trend);
    json_put_bool(columns, "pruned_ranked", true);
    trend_read(columns, &trend);
    assert_true(trend.best.ptr[0].x == 2 && trend.best.ptr[0].y == 0.1);
    trend_fini(&trend);
    json_put(columns, "rank", parse("[1, null, null, 2, null]")); /* by their repeats */
    trend_read(columns, &trend);
    assert_true(trend.best.len == 2 && trend.best.ptr[1].y == 0.5);
    trend_fini(&trend);
}

/* ---- keys ---- */

static const char SWEEPS[] =
    "[{\"id\": \"a1\", \"name\": \"svm\", \"state\": \"running\", \"goal\": \"max\","
    "  \"best\": 0.9, \"trials\": {\"finished\": 2, \"running\": 1, \"failed\": 1}},"
    " {\"id\": \"b2\", \"name\": \"trees\", \"state\": \"paused\", \"goal\": \"min\","
    "  \"trials\": {}}]";
static const char PAGE[] =
    "{\"next_page_token\": \"T2\", \"trials\": ["
    " {\"number\": 3, \"state\": \"running\", \"params\": {\"lr\": 0.1}},"
    " {\"number\": 2, \"state\": \"failed\", \"params\": {\"lr\": 0.2}},"
    " {\"number\": 1, \"state\": \"finished\", \"value\": 0.9, \"params\": {}}]}";

static void take(struct top_model *model, const char *page)
{
    struct top_request request;
    top_model_request(model, &request);
    struct top_update update = { .has_coordinator = true,
                                 .sweeps = parse(SWEEPS),
                                 .sweep = mem_strdup(
                                     request.sweep != NULL ? request.sweep : "a1"),
                                 .page = parse(page) };
    top_model_take(model, &update);
    top_update_fini(&update);
    top_request_fini(&request);
}

static void begin(struct top_model *model)
{
    top_model_init(model, "home", NULL);
    top_model_resize(model, 24, 80);
    take(model, PAGE);
}

static enum top_effect keys(struct top_model *model, const char *text)
{
    enum top_effect answer = TOP_REDRAW;
    for (; *text != '\0'; text++) {
        answer = top_model_key(model, *text == '\n' ? TOP_KEY_ENTER : (uint32_t)*text);
    }
    return answer;
}

static void test_filter(void **)
{
    struct top_model model;
    struct top_request request;
    begin(&model);
    assert_int_equal(keys(&model, "/value > 1q\n"), TOP_FETCH);
    top_model_request(&model, &request);
    assert_string_equal(request.filter, "value > 1q");
    assert_string_equal(request.order, "running desc, start_time desc");
    assert_true(request.force);
    top_request_fini(&request);
    struct top_update update = { .rejected = true,
                                 .error = { .msg = "no such thing" } };
    top_model_take(&model, &update);
    assert_null(model.filter);
    assert_string_equal(model.message, "no such thing");
    assert_int_equal(keys(&model, "s"), TOP_FETCH);
    top_model_request(&model, &request);
    assert_string_equal(request.order, "best");
    top_request_fini(&request);
    top_model_fini(&model);
}

static void test_steer(void **)
{
    struct top_model model;
    struct top_request request;
    begin(&model);
    keys(&model, "p");
    AUTO_FREE char *question = top_model_confirmation(&model);
    assert_non_null(strstr(question, "Pause svm?"));
    top_model_request(&model, &request); /* it looks on while it waits */
    assert_false(request.action.wanted);
    top_request_fini(&request);
    assert_int_equal(keys(&model, "n"), TOP_REDRAW);
    assert_int_equal(keys(&model, "py"), TOP_FETCH);
    top_model_request(&model, &request);
    assert_true(request.action.wanted && request.action.verb == STEER_PAUSE);
    assert_string_equal(request.action.sweep, "a1");
    top_request_fini(&request);
    keys(&model, "r"); /* the first one runs */
    assert_int_equal(model.prompt, TOP_PROMPT_NONE);
    assert_int_equal(keys(&model, "jry"), TOP_FETCH);
    top_model_request(&model, &request);
    assert_true(request.action.verb == STEER_RETRY && request.action.trial == 2);
    top_request_fini(&request);
    assert_int_equal(keys(&model, "q"), TOP_QUIT);
    top_model_fini(&model);
}

static void test_pages(void **)
{
    struct top_model model;
    struct top_request request;
    begin(&model);
    assert_int_equal(keys(&model, "jj"), TOP_REDRAW);
    assert_int_equal(keys(&model, "j"), TOP_FETCH); /* beyond the last */
    top_model_request(&model, &request);
    assert_string_equal(request.token, "T2");
    top_request_fini(&request);
    take(&model, "{\"trials\": [{\"number\": 0, \"state\": \"finished\"}]}");
    assert_int_equal(keys(&model, "j"), TOP_REDRAW);
    assert_int_equal(model.chosen, 0);
    assert_int_equal(keys(&model, "k"), TOP_FETCH);
    take(&model, PAGE);
    assert_int_equal(model.chosen, 1); /* the last of the page before */
    /* What is chosen stays so where it went. */
    take(&model, "{\"trials\": [{\"number\": 4}, {\"number\": 1}, {\"number\": 0}]}");
    assert_int_equal(model.row, 1);
    assert_int_equal(top_model_key(&model, TOP_KEY_TAB), TOP_FETCH);
    assert_string_equal(model.sweep, "b2");
    assert_null(model.trials);
    top_model_fini(&model);
}

static void test_log(void **)
{
    struct top_model model;
    AUTO_CANVAS struct canvas canvas = { .rows = 0 };
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(100000);
    begin(&model);
    assert_int_equal(keys(&model, "\n"), TOP_FETCH);
    struct top_update update = {
        .sweep = mem_strdup("a1"),
        .trial = parse("{\"number\": 3, \"attempts\": 1, \"state\": \"running\"}"),
        .points = parse("[{\"step\": 1, \"value\": 0.5}, {\"step\": 2, \"value\": 1}]"),
        .log = parse(
            "{\"data\": \"one\\n10%\\r20%\\r\\u001b[31mred\\n\", \"next\": 20}")
    };
    model.force = false;
    top_model_take(&model, &update);
    top_update_fini(&update);
    assert_int_equal(model.open.points_read, 2);
    assert_int_equal(model.open.log_read, 20);
    canvas_init(&canvas, 24, 80);
    top_view(&model, 0, &canvas);
    canvas_lines(&canvas, &out);
    assert_non_null(strstr(strbuf_cstr(&out), "\n one\n red\n"));
    assert_null(strchr(strbuf_cstr(&out), '\x1b'));
    keys(&model, "kkkkkk"); /* not beyond the first line */
    assert_int_equal(model.open.above, 2);
    top_model_key(&model, TOP_KEY_ESCAPE);
    assert_int_equal(model.mode, TOP_SWEEP);
    top_model_fini(&model);
}

/* Every page on a terminal of any size. */
static void test_sizes(void **)
{
    struct top_model model;
    begin(&model);
    for (int rows = 0; rows < 60; rows += rows < 24 ? 1 : 9) {
        for (int cols = 0; cols < 210; cols += cols < 40 ? 1 : 17) {
            for (int mode = TOP_SWEEP; mode <= TOP_HELP; mode++) {
                AUTO_CANVAS struct canvas canvas = { .rows = 0 };
                model.mode = (enum top_mode)mode;
                top_model_resize(&model, rows, cols);
                canvas_init(&canvas, rows, cols);
                top_view(&model, 0, &canvas);
            }
        }
    }
    top_model_fini(&model);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_canvas), TEST(test_canvas_edges), TEST(test_layout),
        TEST(test_trend),  TEST(test_filter),       TEST(test_steer),
        TEST(test_pages),  TEST(test_log),          TEST(test_sizes),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed;
}
