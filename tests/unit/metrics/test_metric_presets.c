/* SPDX-License-Identifier: Apache-2.0 */
/* test_metric_presets.c – presets against what the programs printed: every file of
 * tests/fixtures/output through the preset its name begins with, compared with the
 * points in the file of that name that ends in .points. WINNOW_WRITE=1 writes those
 * anew. */
#include "core/spec/metric_presets.h"
#include "core/spec/sweep_spec.h"
#include "metrics/metric_line.h"
#include "tests/lib/test.h"

#include "base/strbuf.h"
#include "base/sys/fsx.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#define BYTES_MAX ((size_t)1 << 20)

static char *read_all(const char *name, const char *ending)
{
    AUTO_FREE char *path = mem_printf("%s/%s%s", FIXTURES, name, ending);
    struct strbuf text = STRBUF_INIT(BYTES_MAX);
    struct err err = {};
    assert_ok(fsx_read_file(path, &text, &err), &err);
    return strbuf_take(&text);
}

/* "name#step=value" of every point, one a line. */
static void read_points(const char *preset, const char *text, struct strbuf *out)
{
    const struct metric_source source = { .kind = METRIC_PRESET,
                                          .text = mem_strdup(preset) };
    struct metric_rules *rules = NULL;
    struct err err = {};
    assert_ok(metric_rules_create(&source, 1, &rules, &err), &err);
    struct metric_names *names = metric_names_create();
    struct metric_points points = {};
    struct str rest = str_from(text);
    struct str line;
    while (str_split_next(&rest, '\n', &line)) {
        metric_line(rules, names, line, 1, &points);
    }
    metric_line_end(rules, names, 1, &points);
    for (size_t i = 0; i < points.items.len; i++) {
        char number[NUM_TEXT_SIZE];
        num_format_f64(points.items.ptr[i].value, number);
        strbuf_addf(out, "%s#%lld=%s\n", points.items.ptr[i].name,
                    (long long)points.items.ptr[i].step, number);
    }
    assert_int_equal(metric_names_unsearched(names), 0);
    vec_fini(&points.items);
    metric_names_destroy(names);
    metric_rules_destroy(rules);
    mem_free(source.text);
}

static void check_file(const char *name)
{
    AUTO_FREE char *preset = mem_strdup(name);
    preset[strcspn(preset, "-")] = '\0';
    AUTO_FREE char *text = read_all(name, ".txt");
    AUTO_STRBUF struct strbuf got = STRBUF_INIT(BYTES_MAX);
    read_points(preset, text, &got);
    if (getenv("WINNOW_WRITE") != NULL) {
        AUTO_FREE char *path = mem_printf("%s/%s.points", FIXTURES, name);
        struct err err = {};
        assert_ok(fsx_write_atomic(path, got.ptr, got.len, 0644, &err), &err);
        return;
    }
    AUTO_FREE char *expected = read_all(name, ".points");
    if (strcmp(strbuf_cstr(&got), expected) != 0) {
        fail_msg("%s gives\n%s", name, strbuf_cstr(&got));
    }
}

static void what_programs_print_is_read(void **)
{
    size_t seen = 0;
    DIR *dir = opendir(FIXTURES);
    assert_non_null(dir);
    for (struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir)) {
        size_t len = strlen(entry->d_name);
        if (len > 4 && strcmp(entry->d_name + len - 4, ".txt") == 0) {
            entry->d_name[len - 4] = '\0';
            check_file(entry->d_name);
            seen++;
        }
    }
    closedir(dir);
    assert_true(seen >= metric_presets_len);
}

static void every_preset_is_told_apart(void **)
{
    for (size_t i = 0; i < metric_presets_len; i++) {
        assert_ptr_equal(metric_preset_find(metric_presets[i].name),
                         &metric_presets[i]);
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(BYTES_MAX);
        read_points(metric_presets[i].name, "", &out);
        assert_int_equal(out.len, 0);
    }
    assert_null(metric_preset_find("xgb"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_programs_print_is_read),
        TEST(every_preset_is_told_apart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
