/* SPDX-License-Identifier: Apache-2.0 */
/* test_table.c – cells, numbers and headers as people and programs write them. */
#include "tests/lib/test.h"

#include <math.h>
#include <string.h>

#include "base/num.h"
#include "core/table/table.h"

static void read_next(struct cell_reader *cells)
{
    assert_code(cell_reader_next(cells, NULL), ERR_OK);
}

/* Every cell in brackets, rows parted by '/'. */
static void expect_cells(const char *text, char sep, const char *want)
{
    struct cell_reader cells = { .text = str_from(text), .line = 1, .sep = sep };
    AUTO_STRBUF struct strbuf got = STRBUF_INIT(1000);
    strbuf_init(&cells.cell, 1000);
    while (cells.at < cells.text.len) {
        read_next(&cells);
        strbuf_addf(&got, "[%s]%s", strbuf_cstr(&cells.cell),
                    cells.row_ends ? "/" : "");
    }
    assert_string_equal(strbuf_cstr(&got), want);
    strbuf_fini(&cells.cell);
}

static void cells_are_separated(void **)
{
    expect_cells("a, b,\"c,\"\"d\"\"\"\r\n1,,\"x\ny\"\r2\n", ',',
                 "[a][ b][c,\"d\"]/[1][][x\ny]/[2]/");
    expect_cells("a\t\"b\tc\"\n", '\t', "[a][b\tc]/");
    expect_cells("a\tb\"c\"\t\"\n", '\t', "[a][b\"c\"][\"]/");
    expect_cells("  a   \"b c\"\td  \n1 2\n", SEP_BLANKS, "[a][b c][d]/[1][2]/");
    expect_cells("| a | b c |\n|1|2|\n", '|', "[][a][b c][]/[][1][2][]/");
    expect_cells("a, b\n", SEP_NONE, "[a, b]/");
    expect_cells("1, \"a, b\" ,c \"d\"\n", ',', "[1][a, b ][c \"d\"]/");
    expect_cells("1,tensor(0.5, device='x'),f(,2\n", ',',
                 "[1][tensor(0.5, device='x')][f(][2]/");
}

static void rules_are_passed_over(void **)
{
    struct cell_reader cells = { .text = STR_LIT("|---|:--|\r\n+===+===+\n-1|2\n"),
                                 .line = 1 };
    cell_reader_skip_rules(&cells);
    assert_int_equal(cells.at, 21);
    assert_int_equal(cells.line, 3);
}

static void
expect_number(const char *text, char decimal, enum cell_kind is, double want)
{
    double value = 0;
    enum cell_kind got = cell_parse(str_from(text), &decimal, &value);
    if (got != is || (is == CELL_NUMBER && !(value >= want && value <= want))) {
        fail_msg("'%s' is %d, %.17g", text, (int)got, value);
    }
}

static void numbers_are_read_in_whole_or_not_at_all(void **)
{
    static const struct {
        const char *text;
        double value;
    } numbers[] = {
        { "0.75", 0.75 },
        { " 7 ", 7 },
        { ".1", 0.1 },
        { "-1e-3", -1e-3 },
        { "0,75", 0.75 },
        { ",5", 0.5 },
        { "1,5e-3", 1.5e-3 },
        { "1,234E+05", 1.234e5 },
        { "1.0D-03", 1e-3 },
        { "1,234.5", 1234.5 },
        { "1.234,5", 1234.5 },
        { "1,234,567", 1234567 },
        { "1.234.567", 1234567 },
        { "12 345,67", 12345.67 },
        { "-1'234.5", -1234.5 },
        { "1\xE2\x80\x99"
          "234",
          1234 },
        { "1\xC2\xA0"
          "234",
          1234 },
        { "\xE2\x88\x92"
          "0.5",
          -0.5 },
        { "97.5 %", 97.5 },
        { "tensor(0.25, device='cuda:0')", 0.25 },
        { "np.float32(0.25)", 0.25 },
        { "[0.25]", 0.25 },
        { "'0.25'", 0.25 },
        { "-inf", -(double)INFINITY },
        { "1.#INF", (double)INFINITY },
    };
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        expect_number(numbers[i].text, '\0', CELL_NUMBER, numbers[i].value);
    }
    expect_number("1,234", '\0', CELL_AMBIGUOUS, 0);
    expect_number("1,234", '.', CELL_NUMBER, 1234);
    expect_number("1,234", ',', CELL_NUMBER, 1.234);
    expect_number("1.234", ',', CELL_NUMBER, 1234);
    expect_number("1.234", '\0', CELL_NUMBER, 1.234);
    static const char *const texts[] = { "x",         "TRUE",     "WAHR",  "2026-12-23",
                                         "12:30",     "1.2.3",    "1,2,3", "0x10",
                                         "12,34,567", "5 apples", "1 2",   "," };
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        expect_number(texts[i], '\0', CELL_TEXT, 0);
    }
    static const char *const nothing[] = {
        "", "  ", "NA", "null", "None", "#N/A", "-"
    };
    for (size_t i = 0; i < ARRAY_LEN(nothing); i++) {
        expect_number(nothing[i], '\0', CELL_EMPTY, 0);
    }
    static const char *const nans[] = { "NaN", "-nan", "-nan(ind)", "1.#QNAN" };
    for (size_t i = 0; i < ARRAY_LEN(nans); i++) {
        char decimal = '\0';
        double value = 0;
        assert_int_equal(cell_parse(str_from(nans[i]), &decimal, &value), CELL_NUMBER);
        assert_true(isnan(value));
    }
}

static void headers_are_told_from_other_lines(void **)
{
    static const struct {
        const char *names, *row;
        char sep;
        enum table_shape shape;
    } headers[] = {
        { "epoch,loss", "1,0.5", ',', SHAPE_EVEN },
        { "epoch, val loss", "1, 0.5", ',', SHAPE_EVEN },
        { "epoch;loss", "1;0,5", ';', SHAPE_EVEN },
        { "epoch\tval loss", "1\t0.5", '\t', SHAPE_EVEN },
        { "epoch  loss", "1 0.5", SEP_BLANKS, SHAPE_EVEN },
        { "| epoch | loss |", "| 1 | 0.5 |", '|', SHAPE_EVEN },
        { "epoch,loss,acc", "1,0.5,", ',', SHAPE_EVEN },
        { "epoch,loss", "1,0.5,", ',', SHAPE_EVEN },
        { "\"epoch\",\"loss\"", "\"1\",1,0.5", ',', SHAPE_INDEX },
        { "epoch loss", "0 1 0.5", SEP_BLANKS, SHAPE_INDEX },
        { "epoch,loss", "1,0,75", ',', SHAPE_COMMAS },
        { "val loss", "0.5", SEP_NONE, SHAPE_EVEN },
    };
    for (size_t i = 0; i < ARRAY_LEN(headers); i++) {
        struct table_fit fit =
            table_fit(str_from(headers[i].names), str_from(headers[i].row), true);
        if (fit.score == 0 || fit.sep != headers[i].sep
            || fit.shape != headers[i].shape) {
            fail_msg("'%s' over '%s' fits by %u with '%c', %d", headers[i].names,
                     headers[i].row, fit.score, fit.sep, (int)fit.shape);
        }
    }
    static const char *const others[][2] = {
        { "1,0.5", "2,0.4" },
        { "epoch,loss", "train,good" },
        { "Results of the second run", "epoch,loss" },
        { "Results of the second run", "1,0.5" },
        { "saving a checkpoint to disk", "done 2 of 9 files so far" },
        { "", "1" },
    };
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        assert_int_equal(
            table_fit(str_from(others[i][0]), str_from(others[i][1]), true).score, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(cells_are_separated),
        TEST(rules_are_passed_over),
        TEST(numbers_are_read_in_whole_or_not_at_all),
        TEST(headers_are_told_from_other_lines),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
