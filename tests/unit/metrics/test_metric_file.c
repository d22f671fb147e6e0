/* SPDX-License-Identifier: Apache-2.0 */
/* test_metric_file.c – metrics files: appended to, written anew, torn, damaged. */
#include "metrics/formats/metric_file.h"
#include "tests/lib/event_file.h"
#include "tests/lib/test.h"

#include "base/limits.h"
#include "base/num.h"
#include "base/strbuf.h"

#include <math.h>
#include <string.h>

/* A file, the attempt it belongs to, and what came out. */
struct rig {
    struct metric_file *file;
    struct metric_names *names;
    struct metric_points points;
    struct strbuf text;
};

static void rig_open(struct rig *rig, enum metric_file_kind kind, const char *prefix)
{
    *rig = (struct rig){ .file = metric_file_create(kind, prefix),
                         .names = metric_names_create() };
    strbuf_init(&rig->text, 1 << 20);
}

static void rig_close(struct rig *rig)
{
    metric_file_destroy(rig->file);
    metric_names_destroy(rig->names);
    vec_fini(&rig->points.items);
    strbuf_fini(&rig->text);
}

static struct metric_sink sink_of(struct rig *rig)
{
    return (struct metric_sink){ .names = rig->names,
                                 .points = &rig->points,
                                 .time_ms = 9 };
}

/* "name#step=value …" of the points since the last call. */
static const char *told(struct rig *rig)
{
    strbuf_reset(&rig->text);
    for (size_t i = 0; i < rig->points.items.len; i++) {
        const struct agent_point *point = &rig->points.items.ptr[i];
        char number[NUM_TEXT_SIZE];
        num_format_f64(point->value, number);
        strbuf_addf(&rig->text, "%s%s#%lld=%s", i > 0 ? " " : "", point->name,
                    (long long)point->step, number);
    }
    vec_reset(&rig->points.items);
    return strbuf_cstr(&rig->text);
}

static bool feed(struct rig *rig, struct str bytes)
{
    struct metric_sink sink = sink_of(rig);
    return metric_file_feed(rig->file, bytes, &sink);
}

/* What a text gives, whole and byte by byte. */
static void
check_text(enum metric_file_kind kind, const char *text, const char *expected)
{
    for (int bytewise = 0; bytewise < 2; bytewise++) {
        struct rig rig;
        rig_open(&rig, kind, "");
        size_t len = strlen(text);
        for (size_t i = 0; i < len; i += bytewise ? 1 : len) {
            assert_true(feed(&rig, str_from_n(text + i, bytewise ? 1 : len)));
        }
        struct metric_sink sink = sink_of(&rig);
        metric_file_end(rig.file, &sink);
        assert_string_equal(told(&rig), expected);
        rig_close(&rig);
    }
}

static void formats_are_told_apart(void **)
{
    static const struct {
        const char *text;
        const char *points;
    } table[] = {
        { "", "" },
        { "\n\n", "" },
        { "epoch,loss,val loss\n1,0.5,0.6\n2,0.4,\n",
          "loss#1=0.5 val loss#1=0.6 loss#2=0.4" },
        { "loss;acc\r\n0.5;nan\r\n0.4;1", "loss#0=0.5 acc#0=NaN loss#1=0.4 acc#1=1" },
        { "a\tStep\tepoch\n1\t10\t1\n2\t20\t1\n", "a#10=1 a#20=2" },
        { "\"x (%)\",\"y,z\",,7\n\"1\",2,3,4\n", "x (%)#0=1 y,z#0=2" },
        { "name,score\nbest,0.5\n", "score#0=0.5" },
        { "{\"epoch\": 1, \"loss\": 0.5}\n{\"epoch\": 2, \"loss\": 0.4}",
          "loss#1=0.5 loss#2=0.4" },
        { "loss=0.5, acc=1\nstep=7 loss=0.4\n", "loss#0=0.5 acc#0=1 loss#7=0.4" },
        { "# made by train.py\nepoch,loss\n3,1\n", "loss#3=1" },
        { "{\n  \"accuracy\": 0.91,\n  \"more\": {\"x\": 1},\n  \"step\": 3\n}\n",
          "accuracy#3=0.91" },
        { "{\n  \"accuracy\": 0.91,\n", "" },
        { "just words\nand more\n", "" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        check_text(METRIC_FILE_TEXT, table[i].text, table[i].points);
    }
    check_text(METRIC_FILE_TABLE, "loss\n0.5\n0.25\n", "loss#0=0.5 loss#1=0.25");
}

static void a_table_that_is_written_anew_says_what_is_new(void **)
{
    struct rig rig;
    rig_open(&rig, METRIC_FILE_TEXT, "");
    assert_true(feed(&rig, STR_LIT("epoch,loss\n1,0.5\n2,0.4\n")));
    assert_string_equal(told(&rig), "loss#1=0.5 loss#2=0.4");
    metric_file_again(rig.file);
    assert_true(feed(&rig, STR_LIT("epoch,loss\n1,0.5\n2,0.4\n3,0.3\n")));
    assert_string_equal(told(&rig), "loss#3=0.3");
    metric_file_again(rig.file); /* one more column changes every row */
    assert_true(
        feed(&rig, STR_LIT("epoch,loss,acc\n1,0.5,\n2,0.4,\n3,0.3,\n4,0.2,1\n")));
    assert_string_equal(told(&rig), "loss#4=0.2 acc#4=1");
    rig_close(&rig);
}

static void an_object_that_is_replaced_gives_each_state(void **)
{
    struct rig rig;
    rig_open(&rig, METRIC_FILE_TEXT, "");
    struct metric_sink sink = sink_of(&rig);
    assert_true(feed(&rig, STR_LIT("{\"loss\": 0.5}")));
    assert_string_equal(told(&rig), "");
    metric_file_rest(rig.file, &sink);
    assert_string_equal(told(&rig), "loss#0=0.5");
    metric_file_again(rig.file);
    assert_true(feed(&rig, STR_LIT("{\"loss\": 0.4}")));
    metric_file_rest(rig.file, &sink);
    metric_file_rest(rig.file, &sink);
    metric_file_end(rig.file, &sink);
    assert_string_equal(told(&rig), "loss#1=0.4");
    rig_close(&rig);
}

static void what_was_there_before_gives_only_the_columns(void **)
{
    struct rig rig;
    rig_open(&rig, METRIC_FILE_TABLE, "");
    metric_file_mute(rig.file, true);
    assert_true(feed(&rig, STR_LIT("lr,loss\n1,0.5\n")));
    metric_file_mute(rig.file, false);
    assert_true(feed(&rig, STR_LIT("2,0.4\n")));
    assert_string_equal(told(&rig), "lr#1=2 loss#1=0.4");
    rig_close(&rig);
}

static void a_quoted_cell_may_have_several_lines(void **)
{
    static const char *const texts[] = {
        "epoch,sample,loss\n1,one,0.5\n2,\"a cat,\n\nloss=7 \"\"or\"\"\n8,9\",0.25\n",
        "epoch,sample,loss\r\n1,\"a\nb\",0.5\r\n2,\"\n\",0.25\r\n",
        "epoch;sample;loss\n1;\"a,\nb\";0,5\n2;c;0,25\n",
        "epoch\tsample\tloss\n1\t\"a\nb\"\t0.5\n2\tc\t0.25\n",
        /* Quotes that were not meant to open. */
        "epoch,loss,sample\n1,0.5,\"a\n2,0.25,\"b\n",
        "epoch\tsample\tloss\n1\t\"a\t0.5\n2\tc\t0.25\n",
    };
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        check_text(METRIC_FILE_TABLE, texts[i], "loss#1=0.5 loss#2=0.25");
        check_text(METRIC_FILE_TEXT, texts[i], "loss#1=0.5 loss#2=0.25");
    }
}

static void long_lines_are_passed_over(void **)
{
    static char line[3 * LINE_BYTES_MAX];
    struct rig rig;
    memset(line, 'x', sizeof line);
    rig_open(&rig, METRIC_FILE_TEXT, "");
    assert_true(feed(&rig, STR_LIT("a=1\nb=2 ")));
    assert_true(feed(&rig, str_from_n(line, sizeof line)));
    assert_true(feed(&rig, str_from_n(line, 100)));
    assert_true(feed(&rig, STR_LIT(" b=3\na=2\n")));
    assert_string_equal(told(&rig), "a#0=1 a#1=2");
    rig_close(&rig);
}

/* ---- TensorBoard ------------------------------------------------------------------
 */

static void scalars_of_both_versions_are_read(void **)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(1 << 20);
    event_file_begin(&bytes);
    event_file_simple(&bytes, 3, "loss/train", 0.1F);
    event_file_long(&bytes, EVENT_RECORD_BYTES_MAX + 1);
    event_file_tensor(&bytes, 4, "epoch (loss)", 0.25F);
    event_file_simple(&bytes, 5, "bad", NAN);
    for (int bytewise = 0; bytewise < 2; bytewise++) {
        struct rig rig;
        rig_open(&rig, METRIC_FILE_EVENTS, "train/");
        for (size_t i = 0; i < bytes.len; i += bytewise ? 1 : bytes.len) {
            assert_true(
                feed(&rig, str_from_n(bytes.ptr + i, bytewise ? 1 : bytes.len)));
        }
        assert_string_equal(told(&rig), "train/loss/train#3=0.1 "
                                        "train/epoch (loss)#4=0.25 train/bad#5=NaN");
        rig_close(&rig);
    }
}

static void damaged_events_end_the_reading(void **)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(1 << 20);
    event_file_begin(&bytes);
    event_file_simple(&bytes, 1, "x", 1);
    size_t good = bytes.len;
    event_file_simple(&bytes, 2, "x", 2);
    for (size_t i = good; i < bytes.len; i++) {
        struct rig rig;
        rig_open(&rig, METRIC_FILE_EVENTS, "");
        bytes.ptr[i] = (char)(bytes.ptr[i] ^ 4);
        assert_false(feed(&rig, strbuf_str(&bytes)));
        bytes.ptr[i] = (char)(bytes.ptr[i] ^ 4);
        assert_string_equal(told(&rig), "x#1=1");
        rig_close(&rig);
    }
    struct rig rig;
    rig_open(&rig, METRIC_FILE_EVENTS, "");
    assert_false(feed(&rig, STR_LIT("epoch,loss\n1,0.5\n")));
    rig_close(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(formats_are_told_apart),
        TEST(a_table_that_is_written_anew_says_what_is_new),
        TEST(an_object_that_is_replaced_gives_each_state),
        TEST(what_was_there_before_gives_only_the_columns),
        TEST(long_lines_are_passed_over),
        TEST(a_quoted_cell_may_have_several_lines),
        TEST(scalars_of_both_versions_are_read),
        TEST(damaged_events_end_the_reading),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
