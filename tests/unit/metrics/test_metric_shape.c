/* SPDX-License-Identifier: Apache-2.0 */
/* test_metric_shape.c – lines of a known shape give what the long way gives: random
 * sentences with random numbers, each read both ways. */
#include "metrics/metric_line.h"
#include "metrics/state/state.h"
#include "tests/lib/test.h"

#include <inttypes.h>
#include <string.h>

#define ROUNDS    200
#define LINES     60
#define PIECES    9
#define SENTENCES 4

static uint64_t state = 0x9e3779b97f4a7c15u;

static uint32_t draw(uint32_t below)
{
    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    return (uint32_t)(state >> 33) % below;
}

static const char *const words[] = {
    "loss",
    " loss=",
    " Loss: ",
    " val_loss: ",
    "Epoch ",
    "/99 ",
    "[",
    "] ",
    ", ",
    " | ",
    " step=",
    " epoch=",
    ":",
    " acc:",
    "train ",
    " Val ",
    "{\"loss\": ",
    "}",
    ", \"x1\": ",
    " fold=",
    "x.y:",
    "%",
    " of ",
    "Mean ",
    "Accuracy of ",
    "images: ",
    "mAP50-95(B)=",
    "s ",
    "tensor(",
    ")",
    "\r",
    " 2026-01-",
    "1e-",
    "'",
    "top-",
    " (",
    "ms",
    "Validation:",
    "Training",
    " baseline ",
    "(val) ",
    " per ",
    " (L)",
    "  ",
    " ",
    " loss ",
    " acc ",
    "step ",
};

static void add_number(struct strbuf *out)
{
    switch (draw(12)) {
    case 0:
        strbuf_adds(out, "nan");
        break;
    case 1:
        strbuf_addf(out, "%u,%03u", draw(2000), draw(1000));
        break;
    case 2:
        strbuf_addf(out, "-%u.%u", draw(9), draw(99));
        break;
    case 3:
        strbuf_addf(out, "%u,%u", draw(9), draw(99));
        break;
    case 4:
        strbuf_addf(out, "%u.%ue-%u", draw(9), draw(99), draw(9));
        break;
    case 5:
    case 6:
    case 7:
        strbuf_addf(out, "%u", draw(3000));
        break;
    default:
        strbuf_addf(out, "%u.%u", draw(20), draw(1000));
    }
}

/* A sentence of words, where 0 is a number. */
static void make_sentence(size_t *sentence)
{
    bool alternates = draw(2) == 0; /* as real lines do */
    for (size_t i = 0; i < PIECES; i++) {
        bool is_number = alternates ? i % 2 == 0 && i > 0 : draw(2) == 0;
        sentence[i] = is_number ? 0 : 1 + draw(ARRAY_LEN(words));
    }
}

static void add_line(const size_t *sentence, struct strbuf *out)
{
    for (size_t i = 0; i < PIECES; i++) {
        if (sentence[i] == 0) {
            add_number(out);
        } else {
            strbuf_adds(out, words[sentence[i] - 1]);
        }
    }
}

static void read_all(struct str text, size_t round, bool shapeless, struct strbuf *out)
{
    struct metric_rules *rules = NULL;
    struct err err = {};
    assert_ok(metric_rules_create(NULL, 0, &rules, &err), &err);
    struct metric_names *names = metric_names_create();
    struct metric_points points = {};
    names->shapeless = shapeless;
    names->splits_epochs = round % 4 == 2;
    metric_names_use(names, "loss", round % 4 == 3 ? USE_LEAST | USE_PRUNED : 0);
    struct str line;
    while (str_split_next(&text, '\n', &line)) {
        metric_line(rules, names, line, 0, &points);
        for (size_t i = 0; i < points.items.len; i++) {
            const struct agent_point *point = &points.items.ptr[i];
            strbuf_addf(out, "%s#%" PRId64 "=%.17g ", point->name, point->step,
                        point->value);
        }
        strbuf_addf(out, " of %.*s\n", STR_ARG(line));
        vec_reset(&points.items);
    }
    vec_fini(&points.items);
    metric_names_destroy(names);
    metric_rules_destroy(rules);
}

static void check_alike(struct str quick, struct str slow)
{
    struct str a;
    struct str b;
    while (str_split_next(&slow, '\n', &b)) {
        assert_true(str_split_next(&quick, '\n', &a));
        if (!str_eq(a, b)) {
            fail_msg("%.*s\n, not %.*s", STR_ARG(a), STR_ARG(b));
        }
    }
}

static void known_shapes_are_read_alike(void **)
{
    size_t points = 0;
    for (size_t round = 0; round < ROUNDS; round++) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT((size_t)1 << 20);
        AUTO_STRBUF struct strbuf quick = STRBUF_INIT((size_t)1 << 20);
        AUTO_STRBUF struct strbuf slow = STRBUF_INIT((size_t)1 << 20);
        size_t sentences[SENTENCES][PIECES];
        for (size_t i = 0; i < SENTENCES; i++) {
            make_sentence(sentences[i]);
        }
        for (size_t i = 0; i < LINES; i++) {
            add_line(sentences[draw(SENTENCES)], &text);
            strbuf_addc(&text, '\n');
        }
        read_all(strbuf_str(&text), round, false, &quick);
        read_all(strbuf_str(&text), round, true, &slow);
        check_alike(strbuf_str(&quick), strbuf_str(&slow));
        points += strchr(strbuf_cstr(&slow), '#') != NULL;
    }
    assert_true(points > ROUNDS / 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(known_shapes_are_read_alike) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
