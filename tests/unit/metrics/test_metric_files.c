/* SPDX-License-Identifier: Apache-2.0 */
/* test_metric_files.c – files of metrics as programs and people write them: what is the
 * curve of the one that is asked for. */
#include "metrics/formats/metric_file.h"
#include "tests/lib/test.h"

#include "base/limits.h"
#include "base/num.h"
#include "base/strbuf.h"
#include "base/sys/fsx.h"

#include <string.h>

#define BYTES_MAX ((size_t)1 << 22)

struct rig {
    struct metric_file *file;
    struct metric_names *names;
    struct metric_points points;
    struct strbuf text;
};

static void rig_open(struct rig *rig, enum metric_file_kind kind, const char *name)
{
    *rig = (struct rig){ .file = metric_file_create(kind, ""),
                         .names = metric_names_create() };
    metric_names_want(rig->names, name);
    strbuf_init(&rig->text, BYTES_MAX);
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
    return (struct metric_sink){ rig->names, &rig->points, 9, "log" };
}

static void feed(struct rig *rig, struct str text)
{
    struct metric_sink sink = sink_of(rig);
    assert_true(metric_file_feed(rig->file, text, &sink));
}

/* "step=value …" of the metric's points since the last call. */
static const char *curve(struct rig *rig, const char *name)
{
    strbuf_reset(&rig->text);
    for (size_t i = 0; i < rig->points.items.len; i++) {
        const struct agent_point *point = &rig->points.items.ptr[i];
        char number[NUM_TEXT_SIZE];
        num_format_f64(point->value, number);
        if (strcmp(point->name, name) == 0) {
            strbuf_addf(&rig->text, "%s%lld=%s", rig->text.len > 0 ? " " : "",
                        (long long)point->step, number);
        }
    }
    vec_reset(&rig->points.items);
    return strbuf_cstr(&rig->text);
}

/* The curve of `loss`, read whole and byte by byte. */
static void
check(enum metric_file_kind kind, const char *text, size_t len, const char *expected)
{
    for (size_t step = len; step > 0; step = step > 1 ? 1 : 0) {
        struct rig rig;
        rig_open(&rig, kind, "loss");
        for (size_t at = 0; at < len; at += step) {
            feed(&rig, str_from_n(text + at, step));
        }
        struct metric_sink sink = sink_of(&rig);
        metric_file_end(rig.file, &sink);
        const char *found = curve(&rig, "loss");
        if (strcmp(found, expected) != 0) {
            fail_msg("'%.*s' gives '%s', not '%s'", (int)len, text, found, expected);
        }
        rig_close(&rig);
    }
}

struct example {
    const char *text;
    const char *curve;
};

static void
check_all(enum metric_file_kind kind, const struct example *examples, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        check(kind, examples[i].text, strlen(examples[i].text), examples[i].curve);
    }
}

#define CHECK_ALL(kind, examples) check_all(kind, examples, ARRAY_LEN(examples))

static void every_separator_is_found(void **)
{
    static const struct example examples[] = {
        { "epoch,loss\n1,.9\n2,0.5", "1=0.9 2=0.5" },
        { "epoch, loss\r\n1, 0.9\r\n", "1=0.9" },
        { "epoch;loss\r1;0,9\r2;0,5\r", "1=0.9 2=0.5" },
        { "epoch\tloss\n1\t0.9\n", "1=0.9" },
        { "epoch   loss\n  1   0.9\n 10   0.5\n", "1=0.9 10=0.5" },
        { "| epoch | loss |\n|------:|-----:|\n|     1 |  0.9 |\n", "1=0.9" },
        { "\"epoch\",\"loss\"\n\"1\",\"0.9\"\n", "1=0.9" },
        { "\"epoch\",\"loss\"\n\"1\",1,0.9\n\"2\",2,0.5\n", "1=0.9 2=0.5" },
        { ",epoch,loss\n0,1,0.9\n1,2,0.5\n", "1=0.9 2=0.5" },
        { "loss\n0.9\n0.5\n", "0=0.9 1=0.5" },
        { "\xEF\xBB\xBF"
          "epoch,loss\n1,0.9\n",
          "1=0.9" },
        { "sep=;\nepoch;loss\n1;0,9\n", "1=0.9" },
        { "Run 5, May 2026\n\nepoch,loss\n1,0.9\n", "1=0.9" },
        { "# lr=0.1\n# epoch loss\n1.0e+00 9.0e-01\n", "1=0.9" },
    };
    CHECK_ALL(METRIC_FILE_TABLE, examples);
    CHECK_ALL(METRIC_FILE_TEXT, examples);
    static const char wide[] = "\xFF\xFE"
                               "e\0p\0o\0c\0h\0\t\0l\0o\0s\0s\0\r\0\n\0"
                               "1\0\t\0"
                               "0\0,\0"
                               "5\0\r\0\n\0";
    check(METRIC_FILE_TABLE, wide, sizeof wide - 1, "1=0.5");
}

static void numbers_are_judged_over_the_file(void **)
{
    static const struct example examples[] = {
        { "epoch,loss\n1,\"1,234.5\"\n", "1=1234.5" },
        { "epoch;loss\n1;1,234\n2;0,9\n", "1=1.234 2=0.9" },
        { "epoch,loss,acc\n1,\"1,234\",0.1\n", "1=1234" },
        { "epoch;loss\n1;1,234\n2;2,345\n", "1=NaN 2=NaN" },
        { "epoch,loss,acc\n1,0,95,0,2\n2,0,75,0,5\n", "1=0.95 2=0.75" },
        { "epoch,loss\n1,0,95\n2,1\n", "1=0.95 2=1" },
        { "epoch,loss,acc\n1,0,95,0,2\n2,1,0,5\n", "1=0.95 2=NaN" },
        { "epoch,loss,acc\n1,tensor(0.5, device='x'),0.1\n", "1=0.5" },
        { "name,loss,good\nWAHR,0.5,TRUE\nFALSCH,NaN,FALSE\n", "0=0.5 1=NaN" },
    };
    CHECK_ALL(METRIC_FILE_TABLE, examples);
}

static void no_older_value_takes_the_place_of_the_last(void **)
{
    static const struct example examples[] = {
        { "epoch,loss\n1,0.9\n2,0.5\n3,diverged\n", "1=0.9 2=0.5 3=NaN" },
        { "epoch,loss\n1,0.9\n2,0.5\n3,\n4,\n", "1=0.9 2=0.5 4=NaN" },
        { "epoch,loss,acc\n1,0.9,1\n2,0.5,1\n3,NA,1\n", "1=0.9 2=0.5 3=NaN" },
        { "epoch,loss\n1,0.9\n2,-nan\n", "1=0.9 2=NaN" },
        { "loss\n0.9\n0.5\n?\n", "0=0.9 1=0.5 2=NaN" },
        /* … but a column may have gaps. */
        { "epoch,acc,loss\n1,1,0.9\n2,1,\n3,1,0.5\n4,1,\n", "1=0.9 3=0.5" },
        { "epoch,loss\n1,0.9\n2,0.5\n,\n,\n", "1=0.9 2=0.5" },
        { "epoch,acc,loss\n0,1,0.9\n1,1,\n2,1,\n", "0=0.9" },
        { "step,acc,loss\n1,,0.9\n2,,0.8\n2,0.5,\n", "1=0.9 2=0.8" },
    };
    CHECK_ALL(METRIC_FILE_TABLE, examples);
    struct rig rig;
    rig_open(&rig, METRIC_FILE_TABLE, "loss");
    feed(&rig, STR_LIT("epoch,loss\n1,0.9\n2,diverged\n3,diverged\n"));
    AUTO_FREE char *remark = metric_names_take_remark(rig.names);
    assert_string_equal(remark, "log: 'loss' counts as NaN where it is not a number");
    assert_null(metric_names_take_remark(rig.names));
    rig_close(&rig);
}

static void a_further_header_names_other_metrics(void **)
{
    static const struct example examples[] = {
        { "epoch,loss\n1,0.9\n\ntest_loss,test_acc\n0.6,0.93\n", "1=0.9" },
        { "epoch,loss\n1,0.9\ntest_loss,test_acc\n0.6,0.93\n", "1=0.9" },
        { "epoch loss\n1 0.9\n\naccuracy f1\n0.6 0.93\n", "1=0.9" },
        { "loss,acc\n0.9,0.1\nf1,auc\n0.6,0.93\n", "0=0.9" },
        { "epoch,loss\n1,0.9\n\naccuracy\n0.93\n", "1=0.9" },
        { "epoch,loss\n1,0.9\n\nclass,f1\ncat,0.6\ndog,0.93\n", "1=0.9" },
        { "epoch,loss\n1,0.9\n2,0.5\nepoch,loss\n1,0.8\n", "1=0.9 2=0.5 3=0.8" },
        { "stage,loss\na,0.9\nb,bad\nc,0.5\n", "0=0.9 1=NaN 2=0.5" },
    };
    CHECK_ALL(METRIC_FILE_TABLE, examples);
    struct rig rig;
    rig_open(&rig, METRIC_FILE_TABLE, "loss");
    feed(&rig, STR_LIT("epoch,loss\n1,0.9\n\ntest_loss,test_acc\n0.6,0.93\n"));
    struct metric_points all = rig.points;
    assert_int_equal(all.items.len, 3);
    assert_string_equal(all.items.ptr[2].name, "test_acc");
    rig_close(&rig);
}

static void curves_go_on(void **)
{
    static const struct example examples[] = {
        { "epoch,loss\n0.5,3\n1.0,2\n1.5,1\n", "0=3 1=2 2=1" },
        { "epoch,loss\n1,3\n1.5,2\n2,1\n2,0\n", "1=3 2=2 3=1 3=0" },
        { "epoch,loss\n1,4\n2,3\n1,2\n2,1\n", "1=4 2=3 3=2 4=1" },
        { "epoch,loss\n0,4\n1,3\n0,2\n1,1\n", "0=4 1=3 2=2 3=1" },
        { "epoch,step,loss\n1,10,4\n1,20,3\n2,10,2\n", "10=4 20=3 30=2" },
        { "epoch,loss\n1,2\n2,1\nmean,1.5\nbest,1\n", "1=2 2=1" },
        { "step,loss\n\"500\",3\n\"1,000\",2\n\"1,500\",1\n", "500=3 1000=2 1500=1" },
        { "epoch,loss\n3,1\n2,2\n1,3\n", "3=1 2=2 1=3" }, /* the newest first */
    };
    CHECK_ALL(METRIC_FILE_TABLE, examples);
}

static void folds_give_their_mean(void **)
{
    static const struct example examples[] = {
        { "fold,epoch,loss\n1,1,4\n1,2,1\n2,1,2\n2,2,2\n3,1,3\n3,2,6\n", "1=3 2=3" },
        /* One may end earlier. */
        { "Fold,epoch,loss\n1,1,4\n2,1,2\n2,2,0\n", "1=3 2=2" },
        { "cv,loss\nfold1,1\nfold2,2\nfold3,6\n", "0=3" },
        { "fold,loss\n1,1\n2,2\n3,6\nmean,3\nstd,2\n", "0=3" },
        { "fold,epoch,loss\n1,0.5,4\n2,0.5,2\n2,1.0,0\n", "0=3 1=2" },
        { "epoch,cv,loss\n1,0.5,4\n", "1=4" }, /* a score */
    };
    static const struct example lines[] = {
        { "{\"fold\": 1, \"loss\": 1}\n{\"fold\": 2, \"loss\": 2}\n", "0=1.5" },
        { "[{\"fold\": 1, \"loss\": [3, 1]}, {\"fold\": 2, \"loss\": [5, 3]}]",
          "0=4 1=2" },
        { "{\"fold_1\": {\"loss\": [3, 1]}, \"fold_2\": {\"loss\": [5, 3]}}",
          "0=4 1=2" },
        { "{\"fold_1\": {\"loss\": 3}, \"fold_2\": {\"loss\": 5}}", "0=4" },
    };
    CHECK_ALL(METRIC_FILE_TABLE, examples);
    CHECK_ALL(METRIC_FILE_TEXT, lines);
}

static void folds_may_have_files_of_their_own(void **)
{
    static const char *const texts[] = { "epoch,loss\n1,4\n2,1\n",
                                         "epoch,loss\n1,2\n" };
    struct rig rig;
    rig_open(&rig, METRIC_FILE_TABLE, "loss");
    struct metric_sink sink = sink_of(&rig);
    struct fold_curves *folds = fold_curves_create();
    for (uint64_t i = 0; i < ARRAY_LEN(texts); i++) {
        struct metric_file *file = metric_file_create(METRIC_FILE_TABLE, "");
        metric_file_of_fold(file, folds, i + 1);
        assert_true(metric_file_feed(file, str_from(texts[i]), &sink));
        metric_file_end(file, &sink);
        metric_file_destroy(file);
        assert_string_equal(curve(&rig, "loss"), "");
    }
    fold_curves_emit(folds, &sink);
    assert_string_equal(curve(&rig, "loss"), "1=3 2=1.5");
    fold_curves_destroy(folds);
    rig_close(&rig);
    assert_int_equal(fold_of_path("/w/fold3/log.csv", "/w/fold3/*.csv"), 0);
    assert_int_equal(fold_of_path("/w/unfolded/1.csv", "/w/*/1.csv"), 0);
    assert_int_not_equal(fold_of_path("/w/fold_3/log.csv", "/w/*/log.csv"), 0);
    assert_int_equal(fold_of_path("/w/cv3/a.csv", "/w/*/*.csv"),
                     fold_of_path("/w/cv3/b.csv", "/w/*/*.csv"));
}

static void json_of_any_shape_is_read(void **)
{
    static const struct example examples[] = {
        { "{\"epoch\": 1, \"loss\": 0.9}\n{\"epoch\": 2, \"loss\": NaN}",
          "1=0.9 2=NaN" },
        { "{\n  \"loss\": 0.5,\n  \"more\": {\"x\": 1}\n}\n{\n  \"loss\": 0.4\n}\n",
          "0=0.5 1=0.4" },
        { "[{\"epoch\": 1, \"loss\": 0.9},\n {\"epoch\": 2, \"loss\": 0.5}]",
          "1=0.9 2=0.5" },
        { "[\n{\"epoch\": 1, \"loss\": 0.9},\n{\"epoch\": 2, \"lo", "1=0.9" },
        { "{\"loss\": [0.9, 0.6], \"val_loss\": [1, 2]}", "0=0.9 1=0.6" },
        { "{\"epoch\": [5, 6], \"loss\": [0.9, 0.6]}", "5=0.9 6=0.6" },
        { "{\"params\": {\"loss\": [7]}, \"history\": {\"loss\": [0.9, 0.6]}}",
          "0=0.9 1=0.6" },
        { "{\"loss\": {\"0\": 0.9, \"1\": 0.5}}", "0=0.9 1=0.5" },
        { "{\"1\": {\"loss\": 0.9}, \"2\": {\"loss\": 0.5}}", "1=0.9 2=0.5" },
        { "{\"epoch\": 3, \"log_history\": [{\"step\": 4, \"loss\": 0.9},"
          "{\"step\": 8, \"loss\": 0.5}]}",
          "4=0.9 8=0.5" },
        { "{\"loss\": \"0.5\", \"name\": \"x\", \"done\": true}", "0=0.5" },
        { "{\"step\": 1, \"loss\": 2, \"rates\": [1, 2]}\n", "1=2" },
        { "{\"loss\": [0.9, 0.6, ], }", "0=0.9 1=0.6" },
        { "{\"epoch\": 1, \"loss\": 3}\n{\"epoch\": 2, \"loss\": \"diverged\"}",
          "1=3 2=NaN" },
        { "{'loss': 0.5, 'epoch': 1}\n", "1=0.5" },
        { "{'loss': [0.9, nan], 'name': 'it\"s', 'best': None}", "0=0.9 1=NaN" },
        { "[INFO] loss=0.5\n", "0=0.5" },
        { "{\"loss\": 1, \"loss\": 2}\n{\"loss\": 0.5}\n", "0=1 1=2 2=0.5" },
        { "loss=1\n[INFO] 3, 4\nepoch,loss\n1,0.5\nloss=2\n", "0=1 1=0.5 2=2" },
    };
    CHECK_ALL(METRIC_FILE_TEXT, examples);
}

static void what_is_written_anew_says_what_is_new(void **)
{
    static const char *const texts[][2] = {
        { "{\"loss\": [0.9]}", "0=0.9" },
        { "{\"loss\": [0.9, 0.6]}", "1=0.6" },
        { "{\"loss\": [0.9, 0.6], \"acc\": [1, 2]}", "" },
        { "{\"acc\": [1, 2, 3], \"loss\": [0.9, 0.6, 0.4]}", "2=0.4" },
    };
    struct rig rig;
    rig_open(&rig, METRIC_FILE_TEXT, "loss");
    struct metric_sink sink = sink_of(&rig);
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        metric_file_again(rig.file);
        feed(&rig, str_from(texts[i][0]));
        metric_file_rest(rig.file, &sink);
        assert_string_equal(curve(&rig, "loss"), texts[i][1]);
    }
    rig_close(&rig);
    /* Another training in the same file is no old one. */
    rig_open(&rig, METRIC_FILE_TABLE, "loss");
    feed(&rig, STR_LIT("epoch,loss\n1,0.9\n2,0.5\n"));
    assert_string_equal(curve(&rig, "loss"), "1=0.9 2=0.5");
    metric_file_again(rig.file);
    feed(&rig, STR_LIT("epoch,loss\n1,0.8\n2,0.4\n"));
    assert_string_equal(curve(&rig, "loss"), "3=0.8 4=0.4");
    rig_close(&rig);
}

/* A whole training on one line. */
static void long_json_is_read(void **)
{
    struct rig rig;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(BYTES_MAX);
    strbuf_adds(&text, "{\"loss\": [0");
    for (int i = 1; i < 50000; i++) {
        strbuf_addf(&text, ", %d", i);
    }
    strbuf_adds(&text, "]}");
    assert_true(text.len > 4 * LINE_BYTES_MAX);
    rig_open(&rig, METRIC_FILE_TEXT, "loss");
    for (size_t at = 0; at < text.len; at += 1000) {
        feed(&rig, str_sub(strbuf_str(&text), at, 1000));
    }
    struct metric_sink sink = sink_of(&rig);
    metric_file_end(rig.file, &sink);
    assert_int_equal(rig.points.items.len, 50000);
    assert_int_equal(rig.points.items.ptr[49999].step, 49999);
    rig_close(&rig);
}

static void check_tool(enum metric_file_kind kind,
                       const char *file,
                       const char *name,
                       const char *expected)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(BYTES_MAX);
    AUTO_FREE char *path = mem_printf("%s/%s", FIXTURES, file);
    struct err err = {};
    struct rig rig;
    assert_ok(fsx_read_file(path, &text, &err), &err);
    rig_open(&rig, kind, name);
    struct metric_sink sink = sink_of(&rig);
    feed(&rig, strbuf_str(&text));
    metric_file_end(rig.file, &sink);
    assert_string_equal(curve(&rig, name), expected);
    rig_close(&rig);
}

static void files_of_other_tools_are_read(void **)
{
    static const struct {
        const char *file;
        enum metric_file_kind kind;
        const char *name;
        const char *curve;
    } table[] = {
        { "lightning-2.6-metrics.csv", METRIC_FILE_TABLE, "val_loss",
          "3=2.5929505825042725 7=1.2241498231887817 11=0.5852681398391724 "
          "15=0.28320932388305664" },
        { "keras-3.15-csvlogger.csv", METRIC_FILE_TABLE, "val_mae",
          "0=1.577967643737793 1=1.5041581392288208 2=1.4438811540603638 "
          "3=1.3772753477096558 4=1.3150018453598022" },
        { "catboost-1.2-test_error.tsv", METRIC_FILE_TABLE, "Logloss",
          "0=0.4429768162 1=0.3126364694 2=0.2321559299 3=0.1883884304 4=0.1475832516 "
          "5=0.1347940601 6=0.1256591665 7=0.1152695382" },
        { "ray-tune-2.54-result.json", METRIC_FILE_TEXT, "loss",
          "1=0.300511 2=0.150511 3=0.100511" },
        { "transformers-5.17-trainer_state.json", METRIC_FILE_TEXT, "eval_loss",
          "4=0.6891173124313354 8=0.6867710947990417 12=0.6857296824455261" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        check_tool(table[i].kind, table[i].file, table[i].name, table[i].curve);
        /* `file` reads tables too. */
        check_tool(METRIC_FILE_TEXT, table[i].file, table[i].name, table[i].curve);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_separator_is_found),
        TEST(numbers_are_judged_over_the_file),
        TEST(no_older_value_takes_the_place_of_the_last),
        TEST(a_further_header_names_other_metrics),
        TEST(curves_go_on),
        TEST(folds_give_their_mean),
        TEST(folds_may_have_files_of_their_own),
        TEST(json_of_any_shape_is_read),
        TEST(what_is_written_anew_says_what_is_new),
        TEST(long_json_is_read),
        TEST(files_of_other_tools_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
