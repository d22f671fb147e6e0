/* SPDX-License-Identifier: Apache-2.0 */
/* test_printed.c – what programs print, without a word in the sweep file: each row of
 * tests/fixtures/printed/right.tsv names a file, an objective, and its steps and last
 * value there. codebases.log has logs with several series. */
#include "core/spec/sweep_spec.h"
#include "metrics/metric_line.h"
#include "tests/lib/test.h"

#include "base/strbuf.h"
#include "base/sys/fsx.h"
#include "base/text.h"

#include <string.h>

#define BYTES_MAX ((size_t)1 << 20)
#define COLUMNS   4

static char *read_all(const char *name)
{
    AUTO_FREE char *path = mem_printf("%s/%s", FIXTURES, name);
    struct strbuf text = STRBUF_INIT(BYTES_MAX);
    struct err err = {};
    assert_ok(fsx_read_file(path, &text, &err), &err);
    return strbuf_take(&text);
}

static void read_text(const char *text,
                      int64_t line_ms,
                      struct metric_names *names,
                      struct metric_points *points)
{
    struct metric_rules *rules = NULL;
    struct err err = {};
    assert_ok(metric_rules_create(NULL, 0, &rules, &err), &err);
    struct str rest = str_from(text);
    struct str line;
    int64_t time_ms = 0;
    while (str_split_next(&rest, '\n', &line)) {
        time_ms += line_ms;
        metric_line(rules, names, line, time_ms, points);
    }
    metric_line_end(rules, names, time_ms, points);
    assert_int_equal(metric_names_unsearched(names), 0);
    metric_rules_destroy(rules);
}

/* Steps and last value of the objective, as right.tsv has them. */
static char *curve_of(const char *objective, const struct metric_points *points)
{
    AUTO_STRBUF struct strbuf steps = STRBUF_INIT(BYTES_MAX);
    char value[NUM_TEXT_SIZE] = "none";
    for (size_t i = 0; i < points->items.len; i++) {
        const struct agent_point *point = &points->items.ptr[i];
        if (str_eq_c(str_from(objective), point->name)) {
            strbuf_addf(&steps, steps.len > 0 ? ",%lld" : "%lld",
                        (long long)point->step);
            num_format_f64(point->value, value);
        }
    }
    return mem_printf("%s\t%s", strbuf_cstr(&steps), value);
}

static void check_row(struct str row)
{
    char *columns[COLUMNS] = {};
    struct str cell;
    size_t len = 0;
    while (len < COLUMNS && str_split_next(&row, '\t', &cell)) {
        columns[len++] = mem_printf("%.*s", STR_ARG(cell));
    }
    assert_int_equal(len, COLUMNS);
    assert_non_null(columns[1]);
    AUTO_FREE char *file = mem_printf("%s.txt", columns[0]);
    AUTO_FREE char *text = read_all(file);
    struct metric_names *names = metric_names_create();
    struct metric_points points = {};
    metric_names_want(names, columns[1]);
    read_text(text, 1000, names, &points);
    AUTO_FREE char *got = curve_of(columns[1], &points);
    AUTO_FREE char *right = mem_printf("%s\t%s", columns[2], columns[3]);
    if (strcmp(got, right) != 0) {
        fail_msg("%s: %s is %s, not %s", file, columns[1], got, right);
    }
    vec_fini(&points.items);
    metric_names_destroy(names);
    for (size_t i = 0; i < COLUMNS; i++) {
        mem_free(columns[i]);
    }
}

static void objectives_are_found(void **)
{
    AUTO_FREE char *rows = read_all("right.tsv");
    struct str rest = str_from(rows);
    struct str row;
    while (str_split_next(&rest, '\n', &row)) {
        if (row.len > 0 && row.ptr[0] != '#') {
            check_row(row);
        }
    }
}

/* ---- several series ---- */

/* Prints "POINTS; REPORT" as in codebases.log, and returns the last note, or NULL. */
static char *
read_series(const char *log, const char *metric, unsigned use, struct strbuf *out)
{
    struct metric_names *names = metric_names_create();
    struct metric_points points = {};
    struct metric_note note = {};
    char *last = NULL;
    metric_names_use(names, metric, use);
    read_text(log, 1, names, &points);
    for (size_t i = 0; i < points.items.len; i++) {
        const struct agent_point *point = &points.items.ptr[i];
        char value[NUM_TEXT_SIZE];
        num_format_f64(point->value, value);
        if (strcmp(point->name, metric) == 0) {
            strbuf_addf(out, "%s%lld=%s", out->len > 0 ? " " : "",
                        (long long)point->step, value);
        }
    }
    while (metric_names_take_note(names, &note)) {
        mem_free(last);
        last = note.text;
    }
    bool warns = str_starts(str_from(last), STR_LIT("warning: "));
    strbuf_adds(out, last == NULL ? "; silent" : warns ? "; warning" : "; note");
    vec_fini(&points.items);
    metric_names_destroy(names);
    return last;
}

/* Each name that a note offers must read the line that the note shows for it. */
static void check_offered_names(const char *log, struct str note)
{
    struct str after_name = STR_LIT("', as in `");
    for (size_t end = str_find(note, after_name); end < note.len;
         end = str_find(note, after_name)) {
        size_t begin = end;
        while (note.ptr[begin - 1] != '\'' || note.ptr[begin - 2] != ' ') {
            begin--;
        }
        AUTO_FREE char *name = mem_printf("%.*s", (int)(end - begin), note.ptr + begin);
        note = str_sub(note, end + after_name.len, note.len);
        AUTO_STRBUF struct strbuf got = STRBUF_INIT(BYTES_MAX);
        AUTO_FREE char *again = read_series(log, name, 0, &got);
        struct str used = str_from(again);
        used.len = str_find(used, STR_LIT("Not using"));
        struct str example = str_sub(note, 0, str_chr(note, '`'));
        if (got.ptr[0] == ';'
            || (again != NULL && str_find(used, example) == used.len)) {
            print_error("'%s' does not select `%.*s`: %s\n", name, STR_ARG(example),
                        got.ptr);
            fail();
        }
    }
}

static bool check_expectation(struct str title, const char *log, struct str line)
{
    struct str metric = {};
    struct str read = {};
    assert_true(str_split_next(&line, ';', &metric)
                && str_split_next(&line, ';', &read));
    unsigned use = str_eq_c(read, " min")   ? USE_LEAST
                   : str_eq_c(read, " max") ? USE_MOST
                                            : 0;
    use |= str_eq_c(read, " pruned") ? USE_PRUNED : 0u;
    use |= str_eq_c(read, " folds") ? USE_FOLD_MEAN : 0u;
    AUTO_FREE char *name = mem_printf("%.*s", STR_ARG(metric));
    AUTO_STRBUF struct strbuf got = STRBUF_INIT(BYTES_MAX);
    AUTO_FREE char *note = read_series(log, name, use, &got);
    if (!str_eq(strbuf_str(&got), str_trim(line))) {
        print_error("%.*s: '%s' is %s, not%.*s\n%s\n", STR_ARG(title), name,
                    strbuf_cstr(&got), STR_ARG(line), note != NULL ? note : "");
        return false;
    }
    check_offered_names(log, str_from(note));
    return true;
}

static void add_unescaped(struct str line, struct strbuf *log)
{
    for (size_t i = 0; i < line.len; i++) {
        char c = line.ptr[i];
        if (c == '\\') {
            c = str_at(line, ++i) == 't' ? '\t' : '\r';
        }
        strbuf_addc(log, c);
    }
    strbuf_addc(log, '\n');
}

static void series_are_kept_apart(void **)
{
    AUTO_FREE char *text = read_all("codebases.log");
    AUTO_STRBUF struct strbuf log = STRBUF_INIT(BYTES_MAX);
    struct str rest = str_from(text);
    struct str title = {};
    struct str line;
    size_t checked = 0;
    size_t right = 0;
    while (str_split_next(&rest, '\n', &line)) {
        if (str_starts(line, STR_LIT("== "))) {
            title = line;
            strbuf_reset(&log);
        } else if (str_starts(line, STR_LIT("?? "))) {
            checked++;
            right +=
                check_expectation(title, strbuf_cstr(&log), str_sub(line, 3, line.len));
        } else {
            add_unescaped(line, &log);
        }
    }
    assert_true(checked > 0);
    assert_int_equal(right, checked);
}

static void the_phase_of_a_result_is_known(void **)
{
    static const struct {
        const char *metric, *log;
        enum data_phase phase;
    } cases[] = {
        { "loss", "Train loss: 1", DATA_PHASE_TRAIN },
        { "loss", "epoch 1 loss: 1", DATA_PHASE_TRAIN },
        { "loss", "epoch 1 Loss: 1", DATA_PHASE_TRAIN },
        { "loss", "Train loss: 1\nVal loss: 2", DATA_PHASE_VALIDATION },
        { "loss", "epoch 1 loss: 1\n[test] loss: 2", DATA_PHASE_TEST },
        { "loss", "loss: 1", DATA_PHASE_NONE },
        { "loss", "epoch 1 loss: 1\nepoch 1 Val loss: 2", DATA_PHASE_NONE },
        { "val_loss", "epoch 1 val_loss: 1", DATA_PHASE_NONE },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct metric_names *names = metric_names_create();
        struct metric_points points = {};
        metric_names_want(names, cases[i].metric);
        read_text(cases[i].log, 1, names, &points);
        if (metric_names_phase(names, cases[i].metric) != cases[i].phase) {
            fail_msg("'%s' has another phase", cases[i].log);
        }
        vec_fini(&points.items);
        metric_names_destroy(names);
    }
}

static void an_early_training_value_may_be_the_best(void **)
{
    for (unsigned use = USE_LEAST; use <= USE_MOST; use++) {
        struct metric_names *names = metric_names_create();
        struct metric_points points = {};
        metric_names_use(names, "loss", use);
        read_text("Train loss: 1\nTrain loss: 1\nVal loss: 3\nVal loss: 2", 100000,
                  names, &points);
        assert_int_equal(metric_names_phase(names, "loss"),
                         use == USE_LEAST ? DATA_PHASE_TRAIN : DATA_PHASE_VALIDATION);
        vec_fini(&points.items);
        metric_names_destroy(names);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(objectives_are_found),
                                        TEST(series_are_kept_apart),
                                        TEST(the_phase_of_a_result_is_known),
                                        TEST(an_early_training_value_may_be_the_best) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
