/* SPDX-License-Identifier: Apache-2.0 */
/* test_figure.c – labels, ticks, contours, and SVG for extreme input. The figures of
 * `winnow plot` are tested in tests/e2e/results/test_plot_svg.py. */
#include "tests/lib/test.h"

#include <float.h>
#include <math.h>
#include <string.h>

#include "figure/figure.h"
#include "figure/internal.h"

#define SVG_BYTES_MAX ((size_t)16 * 1024 * 1024)

/* Evenly scattered points in the unit square. */
static struct figure_point scattered(size_t i)
{
    return (struct figure_point){ fmod(0.5 + (double)i * 0.7548776662, 1),
                                  fmod(0.5 + (double)i * 0.5698402910, 1) };
}

static void test_labels_wrap_at_separators_and_keep_their_end(void **)
{
    AUTO_LABEL struct label two = label_wrap("encoder.attention_dropout", 8, 90, 2);
    assert_int_equal(two.lines.len, 2);
    assert_string_equal(two.lines.ptr[0], "encoder.attention_");
    assert_string_equal(two.lines.ptr[1], "dropout");
    AUTO_LABEL struct label one = label_wrap("encoder.attention_dropout_12", 8, 60, 1);
    assert_string_equal(one.lines.ptr[0], "encod…ut_12");
    assert_true(one.width <= 60);
    AUTO_LABEL struct label wide = label_wrap("学習率学習率学習率", 8, 26, 2);
    assert_string_equal(wide.lines.ptr[0], "学習率");
    assert_string_equal(wide.lines.ptr[1], "学…率");
    AUTO_LABEL struct label none = label_wrap(NULL, 8, 60, 1);
    assert_int_equal(none.lines.len, 0);
}

static void test_similar_names_keep_what_tells_them_apart(void **)
{
    static const char *const items[] = { "none", "resnet_18_with_a_long_suffix",
                                         "resnet_101_with_a_long_suffix" };
    struct label_names names = { items, ARRAY_LEN(items), 8, 60, 1 };
    AUTO_LABEL struct label whole = label_wrap_among(&names, 0);
    assert_string_equal(whole.lines.ptr[0], "none");
    AUTO_LABEL struct label head = label_wrap_among(&names, 2);
    assert_string_equal(head.lines.ptr[0], "resnet_101…");
    names.width = 36;
    AUTO_LABEL struct label middle = label_wrap_among(&names, 1);
    assert_string_equal(middle.lines.ptr[0], "…18…");
}

static void assert_ticks(struct scale scale, const char *expected, size_t minor)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(4096);
    struct ticks ticks;
    ticks_choose(&ticks, &scale, 6);
    for (size_t i = 0; i < ticks.len; i++) {
        const struct tick_label *label = &ticks.labels[i];
        strbuf_addf(&text, "%s%s%s%s", i > 0 ? " " : "", label->text,
                    label->exponent[0] != '\0' ? "^" : "", label->exponent);
    }
    assert_string_equal(strbuf_cstr(&text), expected);
    assert_int_equal(ticks.minor_len, minor);
}

static void test_ticks(void **)
{
    assert_ticks(scale_numbers(-0.21, 0.61, false), "−0.2 0.0 0.2 0.4 0.6", 0);
    assert_ticks(scale_numbers(0, 6.1e-6, false), "0 2×10^−6 4×10^−6 6×10^−6", 0);
    assert_ticks(scale_numbers(1e7, 2e7, false),
                 "1.0×10^7 1.2×10^7 1.4×10^7 1.6×10^7 1.8×10^7 2.0×10^7", 0);
    assert_ticks(scale_numbers(0.9999991, 1.0000041, false),
                 "1.000000 1.000001 1.000002 1.000003 1.000004", 0);
    assert_ticks(scale_numbers(0.95e-4, 0.11, true), "10^−4 10^−3 10^−2 10^−1", 24);
    assert_ticks(scale_numbers(15, 270, true), "20 50 100 200", 6);
    assert_ticks(scale_numbers(0.5e-12, 2, true), "10^−12 10^−9 10^−6 10^−3 10^0", 8);
    assert_ticks(scale_numbers(0.21, 0.29, true), "0.22 0.24 0.26 0.28", 0);
}

static void test_levels_are_round_and_follow_the_values(void **)
{
    struct figure_surface surface = { .title = "loss" };
    for (size_t i = 0; i < 100; i++) {
        double value = i < 95 ? 0.1013 + 0.001 * (double)i : 731.5;
        vec_push(&surface.samples, ((struct figure_sample){ .value = value }));
    }
    vec_push(&surface.samples, ((struct figure_sample){ .value = (double)NAN }));
    struct levels levels = levels_of(&surface);
    assert_int_equal(levels.bands, LEVELS_BANDS_MAX);
    assert_string_equal(tick_label_of(levels.bounds[0]).text, "0.1");
    assert_string_equal(tick_label_of(levels.bounds[4]).text, "0.15");
    assert_true(levels.bounds[7] < 0.2 && levels.bounds[8] >= 731.5);
    assert_true(fabs(levels_position(&levels, 0.15) - 4) < 1e-9);
    surface.samples.len = 1;
    assert_int_equal(levels_of(&surface).bands, 1);
    surface.samples.len = 0;
    assert_int_equal(levels_of(&surface).bands, 0);
    vec_fini(&surface.samples);
}

/* Holes count negatively, because they are traced in the other direction. */
static double area_of(const struct outline *outline)
{
    double area = 0;
    size_t first = 0;
    for (size_t polygon = 0; polygon < outline->ends.len; polygon++) {
        size_t end = outline->ends.ptr[polygon];
        for (size_t i = first; i < end; i++) {
            struct figure_point a = outline->points.ptr[i];
            struct figure_point b = outline->points.ptr[i + 1 < end ? i + 1 : first];
            area += (a.x * b.y - b.x * a.y) / 2;
        }
        first = end;
    }
    return fabs(area);
}

static void test_outline_closes_along_the_border_and_has_holes(void **)
{
    double distances[41 * 41];
    for (size_t i = 0; i < ARRAY_LEN(distances); i++) {
        size_t row = i / 41;
        distances[i] = hypot((double)(i % 41) / 40 - 0.5, (double)row / 40 - 0.5);
    }
    struct node_grid grid = { 41, 41, distances };
    AUTO_OUTLINE struct outline all = outline_trace(&grid, 0);
    AUTO_OUTLINE struct outline ring = outline_trace(&grid, 0.3);
    AUTO_OUTLINE struct outline corners = outline_trace(&grid, 0.6);
    AUTO_OUTLINE struct outline none = outline_trace(&grid, 1);
    assert_true(fabs(area_of(&all) - 1) < 1e-12);
    assert_int_equal(ring.ends.len, 2);
    assert_true(fabs(area_of(&ring) - (1 - 3.14159 * 0.09)) < 0.002);
    assert_int_equal(corners.ends.len, 4);
    assert_int_equal(none.ends.len, 0);
}

/* The largest error of the estimate of a bowl, away from the border. */
static double bowl_error(size_t len, double noise)
{
    struct figure_sample samples[400];
    for (size_t i = 0; i < len; i++) {
        struct figure_point at = scattered(i);
        double error = noise * (2 * fmod((double)(i * i) * 0.6180339887, 1) - 1);
        samples[i] = (struct figure_sample){ at, pow(at.x - 0.3, 2) + pow(at.y - 0.6, 2)
                                                     + error };
    }
    AUTO_KRIGING struct kriging model = kriging_fit(samples, len);
    double worst = 0;
    for (size_t i = 1000; i < 1100; i++) {
        struct figure_point at = { 0.1 + 0.8 * scattered(i).x,
                                   0.1 + 0.8 * scattered(i).y };
        double truth = pow(at.x - 0.3, 2) + pow(at.y - 0.6, 2);
        worst = fmax(worst, fabs(kriging_estimate(&model, at) - truth));
    }
    return worst;
}

static void test_kriging_interpolates_and_averages_noise(void **)
{
    assert_true(bowl_error(40, 0) < 0.02);
    assert_true(bowl_error(120, 0.2) < 0.1);
}

static void test_text_is_escaped(void **)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SVG_BYTES_MAX);
    AUTO_FIGURE struct figure figure = { .title =
                                             "<a>&\x01\xff\xef\xbf\xbe]]>\xe5\xad" };
    svg_render(&figure, &out);
    assert_non_null(
        strstr(strbuf_cstr(&out), "<title>&lt;a&gt;&amp; ��]]&gt;��</title>"));
    assert_true(str_is_utf8(strbuf_str(&out)));
}

static void add_everything(struct figure *figure, struct scale scale)
{
    struct figure_axis axis = { scale, "x" };
    struct figure_panel *panel = figure_add_panel(figure, axis, axis);
    struct figure_line *line = panel_add_line(panel, LINE_SERIES, "line");
    const double values[] = { scale.low,   scale.high,       DBL_MAX, -DBL_MAX,
                              (double)NAN, (double)INFINITY, 0,       scale.low };
    panel->surface.title = "z";
    for (size_t i = 0; i < ARRAY_LEN(values); i++) {
        double x = i % 2 == 0 ? scale.low : scale.high;
        panel_add_mark(panel, values[i], values[i], MARKER_FINISHED);
        line_add_point(line, x, values[i]);
        vec_push(&panel->surface.samples,
                 ((struct figure_sample){ { x, scale.low }, values[i % 2] }));
    }
}

static void test_extreme_ranges_give_finite_coordinates(void **)
{
    static const double ranges[][2] = {
        { -DBL_MAX, DBL_MAX },
        { DBL_TRUE_MIN, DBL_MAX },
        { 0, DBL_TRUE_MIN },
        { 1, 1 + DBL_EPSILON },
        { 1e308, 1.1e308 },
        { 1e-310, 2e-310 },
        { 5, 5 },
        { 1e15, 1e15 + 1e5 },
    };
    for (size_t i = 0; i < 2 * ARRAY_LEN(ranges); i++) {
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(SVG_BYTES_MAX);
        AUTO_FIGURE struct figure figure = { .title = "t" };
        add_everything(&figure,
                       scale_numbers(ranges[i / 2][0], ranges[i / 2][1], i % 2));
        svg_render(&figure, &out);
        assert_null(strstr(strbuf_cstr(&out), "nan"));
        assert_null(strstr(strbuf_cstr(&out), "inf"));
        assert_null(strstr(strbuf_cstr(&out), "e+"));
        assert_non_null(strstr(strbuf_cstr(&out), "class=\"ticks\""));
    }
}

static void test_size_is_bounded_by_the_area(void **)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SVG_BYTES_MAX);
    AUTO_FIGURE struct figure figure = { .title = "t" };
    struct figure_axis axis = { scale_numbers(0, 1, false), "x" };
    struct figure_panel *panel = figure_add_panel(&figure, axis, axis);
    struct figure_line *line = panel_add_line(panel, LINE_BEST, NULL);
    for (size_t i = 0; i < 100000; i++) {
        panel_add_mark(panel, scattered(i).x, scattered(i).y, MARKER_FINISHED);
        line_add_point(line, (double)i / 100000, (double)i / 100000);
    }
    svg_render(&figure, &out);
    assert_in_range(out.len, 100000, 1200000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_labels_wrap_at_separators_and_keep_their_end),
        TEST(test_similar_names_keep_what_tells_them_apart),
        TEST(test_ticks),
        TEST(test_levels_are_round_and_follow_the_values),
        TEST(test_outline_closes_along_the_border_and_has_holes),
        TEST(test_kriging_interpolates_and_averages_noise),
        TEST(test_text_is_escaped),
        TEST(test_extreme_ranges_give_finite_coordinates),
        TEST(test_size_is_bounded_by_the_area),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
