/* SPDX-License-Identifier: Apache-2.0 */
/* test_wandb_file.c – W&B's records: the choice of steps, and random files that are cut
 * and damaged anywhere. */
#include "base/minmax.h"
#include "metrics/formats/formats.h"
#include "tests/lib/test.h"
#include "tests/lib/wandb_records.h"

#include <math.h>
#include <string.h>

#include "base/bits.h"
#include "base/num.h"
#include "base/rng.h"

#define BYTES_MAX ((size_t)1 << 20)
#define NO_STEP   (-1)
#define ROWS      24
#define SEEDS     60

struct rig {
    struct wandb_curves *curves;
    struct wandb_file *file;
    struct metric_points points;
    struct metric_sink sink;
    struct strbuf text; /* config entries, and then points */
};

static void on_config(void *ctx, const char *name, const char *value)
{
    struct rig *rig = ctx;
    strbuf_addf(&rig->text, "%s:%s ", name, value);
}

static void rig_init(struct rig *rig, enum wandb_file_kind kind)
{
    *rig = (struct rig){ .curves = wandb_curves_create(),
                         .sink = { metric_names_create(), &rig->points, 0, NULL },
                         .text = STRBUF_INIT(BYTES_MAX) };
    rig->file = wandb_file_create(kind, rig->curves, on_config, rig);
}

static void rig_fini(struct rig *rig)
{
    wandb_file_destroy(rig->file);
    wandb_curves_destroy(rig->curves);
    metric_names_destroy(rig->sink.names);
    vec_fini(&rig->points.items);
    strbuf_fini(&rig->text);
}

/* `pairs` is "key=JSON;key=JSON". */
static void put_items(struct strbuf *out, const char *pairs)
{
    struct str pair;
    for (struct str rest = str_from(pairs); str_split_next(&rest, ';', &pair);) {
        AUTO_STRBUF struct strbuf item = STRBUF_INIT(BYTES_MAX);
        size_t equals = str_chr(pair, '=');
        wandb_put_bytes(&item, 1, str_sub(pair, 0, equals));
        wandb_put_bytes(&item, 16, str_sub(pair, equals + 1, pair.len));
        wandb_put_bytes(out, 1, strbuf_str(&item));
    }
}

/* Appends a call of wandb.log to the hook's file, or a row to a run file. */
static void
put_history(struct strbuf *file, bool blocks, const char *pairs, int64_t step)
{
    AUTO_STRBUF struct strbuf history = STRBUF_INIT(BYTES_MAX);
    AUTO_STRBUF struct strbuf inner = STRBUF_INIT(BYTES_MAX);
    AUTO_STRBUF struct strbuf record = STRBUF_INIT(BYTES_MAX);
    put_items(&history, pairs);
    if (step != NO_STEP) {
        wandb_put_number(&inner, 1, (uint64_t)step);
        wandb_put_bytes(&history, 2, strbuf_str(&inner));
        strbuf_reset(&inner);
    }
    wandb_put_bytes(&inner, 10, strbuf_str(&history));
    wandb_put_bytes(&record, blocks ? 2 : 100, strbuf_str(blocks ? &history : &inner));
    wandb_put_record(file, strbuf_str(&record), blocks);
}

/* Feeds one call for each part of `calls`, which '|' separates. A part that begins with
 * 'S' updates the summary, and one with 'C' the config. */
static void feed_calls(struct rig *rig, const char *calls)
{
    AUTO_STRBUF struct strbuf file = STRBUF_INIT(BYTES_MAX);
    struct str call;
    for (struct str rest = str_from(calls); str_split_next(&rest, '|', &call);) {
        AUTO_FREE char *pairs = mem_strndup(call.ptr, call.len);
        AUTO_STRBUF struct strbuf update = STRBUF_INIT(BYTES_MAX);
        AUTO_STRBUF struct strbuf record = STRBUF_INIT(BYTES_MAX);
        if (pairs[0] != 'S' && pairs[0] != 'C') {
            put_history(&file, false, pairs, NO_STEP);
            continue;
        }
        put_items(&update, pairs + 1);
        wandb_put_bytes(&record, pairs[0] == 'S' ? 3 : 5, strbuf_str(&update));
        wandb_put_bytes(&record, 200, STR_LIT(""));
        wandb_put_record(&file, strbuf_str(&record), false);
    }
    assert_true(wandb_file_feed(rig->file, strbuf_str(&file), &rig->sink));
}

/* `expected` has the config, and "step=value " for each point of the metric `a`. */
static void check_calls(const char *calls, const char *expected)
{
    struct rig rig;
    rig_init(&rig, WANDB_FILE_HOOK);
    wandb_curves_select_run(rig.curves, STR_LIT(""), &rig.sink);
    feed_calls(&rig, calls);
    wandb_curves_end(rig.curves, &rig.sink);
    for (size_t i = 0; i < rig.points.items.len; i++) {
        const struct agent_point *point = &rig.points.items.ptr[i];
        if (strcmp(point->name, "a") == 0) {
            strbuf_addf(&rig.text, "%lld=%g ", (long long)point->step, point->value);
        }
    }
    assert_string_equal(strbuf_cstr(&rig.text), expected);
    rig_fini(&rig);
}

static void steps_come_from_the_row(void **)
{
    check_calls("a=1|b=0|b=0|a=2", "0=1 1=2 ");
    check_calls("a=1;epoch=3|a=2;epoch=3|a=3;epoch=4|a=4", "3=1 3=2 4=3 5=4 ");
    check_calls("a=1;epoch=1;step=50|a=2;epoch=1;step=100|a=3;epoch=2;step=50",
                "50=1 100=2 150=3 ");
    check_calls("a=1;epoch=0|a=2;epoch=1|a=3;epoch=0", "0=1 1=2 2=3 ");
    check_calls("a=1;epoch=0.5|a=2;epoch=1.0|a=3;epoch=1.5", "0=1 1=2 2=3 ");
    check_calls("a=1;epoch=0|a=2|a=3;epoch=1|a=4|a=5;epoch=2", "0=1 1=2 2=3 3=4 4=5 ");
}

static void only_numbers_count(void **)
{
    check_calls("a=true|a=[1]|a=\"x\"|a={\"b\": 1}|a=|a=\"0.5\"|a=-Infinity",
                "0=0.5 1=-inf ");
}

static void null_is_nan_only_at_the_end_of_a_curve_without_gaps(void **)
{
    check_calls("a=1|a=2|a=null|a=null", "0=1 1=2 2=nan ");
    check_calls("a=1|a=null|a=2|a=null", "0=1 1=2 ");
    check_calls("a=null|a=1|a=null", "0=1 ");
}

static void the_summary_replaces_the_result(void **)
{
    check_calls("a=1|a=3|Sa=3|Sa=1", "0=1 1=3 1=1 ");
    check_calls("Sa=3|Sa=3|Sa=1", "0=3 1=3 2=1 ");
}

static void config_entries_have_dotted_names(void **)
{
    check_calls("C_wandb={\"a\": 1};a=\"adam\";b={\"c\": [1, 2], \"d\": true}",
                "a:adam b.c:[1,2] b.d:true ");
}

struct row {
    int64_t step;
    double value;
    size_t end; /* in the file */
};

static double random_value(struct rng *rng)
{
    uint64_t bits = rng_u64(rng);
    double value = 0;
    memcpy(&value, &bits, sizeof value);
    return isfinite(value) ? value : 0.5;
}

/* A string stretches some rows over several chunks, and ends others near a block's end.
 */
static void
random_file(struct rng *rng, bool blocks, struct row *rows, struct strbuf *file)
{
    int64_t step = 0;
    for (size_t i = 0; i < ROWS; i++) {
        uint64_t kind = rng_below(rng, 12);
        size_t block_rest = 32768 - file->len % 32768;
        size_t len = kind == 0 ? (size_t)rng_below(rng, 140000) : 0;
        if (kind == 1 && block_rest > 80) {
            len = block_rest - 55 - (size_t)rng_below(rng, 25);
        }
        step += 1 + (int64_t)rng_below(rng, 1000);
        rows[i] = (struct row){ .step = step, .value = random_value(rng) };
        AUTO_FREE char *pairs =
            mem_printf("a=%.16e;_s=\"%*s\"", rows[i].value, (int)len, "");
        put_history(file, blocks, pairs, step);
        rows[i].end = file->len;
    }
}

/* Feeds the bytes in random pieces. Each row must appear exactly when its last byte has
 * been fed, and none from the offset `damage` on. Returns the reader's last result. */
static bool feed_and_compare(struct rng *rng,
                             bool blocks,
                             struct str bytes,
                             const struct row *rows,
                             size_t damage)
{
    struct rig rig;
    bool intact = true;
    size_t complete = 0;
    rig_init(&rig, blocks ? WANDB_FILE_RUN : WANDB_FILE_HOOK);
    for (size_t at = 0; at < bytes.len && intact;) {
        size_t max = rng_below(rng, 2) == 0 ? 9 : 20000;
        struct str piece = str_sub(bytes, at, (size_t)rng_below(rng, max));
        intact = wandb_file_feed(rig.file, piece, &rig.sink);
        at += piece.len;
        while (complete < ROWS && rows[complete].end <= (MIN_OF(at, damage))) {
            complete++;
        }
        assert_int_equal(rig.points.items.len, complete);
    }
    for (size_t i = 0; i < rig.points.items.len; i++) {
        assert_int_equal(rig.points.items.ptr[i].step, rows[i].step);
        assert_int_equal(f64_bits(rig.points.items.ptr[i].value),
                         f64_bits(rows[i].value));
    }
    rig_fini(&rig);
    return intact;
}

static void random_files_are_read_exactly_up_to_any_damage(void **)
{
    size_t detected = 0;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct rng rng = rng_stream(seed, 0, STR_LIT("wandb"), RNG_TEST);
        bool blocks = seed % 2 == 0;
        struct row rows[ROWS];
        AUTO_STRBUF struct strbuf file = STRBUF_INIT(ROWS * BYTES_MAX);
        random_file(&rng, blocks, rows, &file);
        assert_true(feed_and_compare(&rng, blocks, strbuf_str(&file), rows, SIZE_MAX));
        /* The last bytes of a row are never padding, which has no checksum. */
        size_t damage = rows[rng_below(&rng, ROWS)].end - 1;
        file.ptr[damage] = (char)(file.ptr[damage] ^ 1 << rng_below(&rng, 7));
        detected += !feed_and_compare(&rng, blocks, strbuf_str(&file), rows, damage);
    }
    assert_int_equal(detected, SEEDS);
}

static void padding_of_every_length_is_skipped(void **)
{
    for (int len = 32710; len < 32740; len++) {
        AUTO_STRBUF struct strbuf file = STRBUF_INIT(BYTES_MAX);
        AUTO_FREE char *pairs = mem_printf("_s=\"%*s\"", len, "");
        struct rig rig;
        rig_init(&rig, WANDB_FILE_RUN);
        put_history(&file, true, pairs, 0);
        put_history(&file, true, "a=1", 1);
        assert_true(wandb_file_feed(rig.file, strbuf_str(&file), &rig.sink));
        assert_int_equal(rig.points.items.len, 1);
        rig_fini(&rig);
    }
}

static void other_files_are_rejected(void **)
{
    struct rig rig;
    rig_init(&rig, WANDB_FILE_RUN);
    assert_false(wandb_file_feed(rig.file, STR_LIT("loss=0.5\n"), &rig.sink));
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(steps_come_from_the_row),
        TEST(only_numbers_count),
        TEST(null_is_nan_only_at_the_end_of_a_curve_without_gaps),
        TEST(the_summary_replaces_the_result),
        TEST(config_entries_have_dotted_names),
        TEST(random_files_are_read_exactly_up_to_any_damage),
        TEST(padding_of_every_length_is_skipped),
        TEST(other_files_are_rejected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
