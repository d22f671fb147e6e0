/* SPDX-License-Identifier: Apache-2.0 */
/* test_log_rule.c – rules of `on_log` on lines of output. */
#include "core/spec/sweep_spec.h"
#include "metrics/metric_line.h"
#include "tests/lib/test.h"

#include "base/limits.h"
#include "base/strbuf.h"

#include <string.h>

static char tags[] = "device=(?<device>\\w+)(?: on (?<host>\\w+))?";
static char bad[] = "^error: ";
static char slow[] = "(?:a+)+[!?]";

/* "action name=text; …" of what the lines set off. */
static void
hits_of(struct log_rule *rules, size_t len, const char *text, struct strbuf *out)
{
    struct metric_rules *all = NULL;
    struct err err = {};
    assert_ok(metric_rules_create(NULL, 0, &all, &err), &err);
    assert_ok(metric_rules_add_log(all, rules, len, &err), &err);
    struct metric_names *names = metric_names_create();
    struct metric_points points = {};
    struct str rest = str_from(text);
    struct str line;
    while (str_split_next(&rest, '\n', &line)) {
        metric_line(all, names, line, 5000, &points);
    }
    struct log_hit hit;
    while (metric_names_take_hit(names, &hit)) {
        strbuf_addf(out, "%u %s=%s;", (unsigned)hit.action,
                    hit.name != NULL ? hit.name : "", hit.text);
        mem_free(hit.name);
        mem_free(hit.text);
    }
    vec_fini(&points.items);
    metric_names_destroy(names);
    metric_rules_destroy(all);
}

static void lines_set_off_what_they_match(void **)
{
    static struct log_rule rules[] = { { tags, LOG_TAG }, { bad, LOG_FAIL_SWEEP } };
    static const struct {
        const char *text;
        const char *hits;
    } table[] = {
        { "all is well\nloss=1", "" },
        { "device=gpu0", "8 device=gpu0;" },
        { "device=gpu0 on node7", "8 device=gpu0;8 host=node7;" },
        { "an error: no", "" },
        { "10%\rerror: disk\t\xff full", "4 =error: disk   full;" },
        { "\x1b[31merror: red\x1b[0m", "4 =error: red;" },
        { "error: one\nerror: two\ndevice=a\ndevice=b", "4 =error: one;8 device=a;" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(4096);
        hits_of(rules, ARRAY_LEN(rules), table[i].text, &out);
        assert_string_equal(strbuf_cstr(&out), table[i].hits);
    }
}

/* A pattern that takes its time on each line takes an attempt's share, no more; what
 * was not searched is counted. */
static void slow_patterns_have_a_share(void **)
{
    struct log_rule rules[] = { { slow, LOG_NO_RETRY } };
    struct metric_rules *all = NULL;
    struct err err = {};
    assert_ok(metric_rules_create(NULL, 0, &all, &err), &err);
    assert_ok(metric_rules_add_log(all, rules, 1, &err), &err);
    struct metric_names *names = metric_names_create();
    struct metric_points points = {};
    char line[1000];
    memset(line, 'a', sizeof line);
    size_t lines = 10000;
    for (size_t i = 0; i < lines; i++) { /* within a second */
        metric_line(all, names, str_from_n(line, sizeof line), 5000, &points);
    }
    uint64_t searched = lines - metric_names_unsearched(names);
    assert_true(searched > 0);
    assert_true(searched <= SEARCH_STEPS_PER_SECOND / PATTERN_STEPS_MAX + 1);
    /* A second later there is time again. */
    uint64_t before = metric_names_unsearched(names);
    metric_line(all, names, STR_LIT("aa!"), 6000, &points);
    assert_int_equal(metric_names_unsearched(names), before);
    struct log_hit hit;
    assert_true(metric_names_take_hit(names, &hit));
    assert_string_equal(hit.text, "aa!");
    mem_free(hit.text);
    vec_fini(&points.items);
    metric_names_destroy(names);
    metric_rules_destroy(all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(lines_set_off_what_they_match),
        TEST(slow_patterns_have_a_share),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
