/* SPDX-License-Identifier: Apache-2.0 */
/* test_batch_check.c – the independence check on models that are C functions. */
#include "serving/worker/worker.h"

#include <math.h>
#include <stdlib.h>

#include "base/rng.h"
#include "serving/worker/internal.h"
#include "tests/lib/test.h"

#define ROWS 12

/* A call of the model, and the row to predict. */
struct call {
    double x[ROWS]; /* NaN: missing */
    size_t len, at;
    struct rng *rng;
};

typedef double (*model_fn)(const struct call *call);

struct model {
    struct program program;
    model_fn predict;
    struct rng rng;
    struct responses responses;
    size_t calls;
};

static double mean(const struct call *call)
{
    double sum = 0;
    double count = 0;
    for (size_t i = 0; i < call->len; i++) {
        sum += isnan(call->x[i]) ? 0 : call->x[i];
        count += !isnan(call->x[i]);
    }
    return count > 0 ? sum / count : 0;
}

static double own(const struct call *call)
{
    return isnan(call->x[call->at]) ? -1 : call->x[call->at];
}

static double centered(const struct call *call)
{
    return own(call) - mean(call);
}

static double slightly_centered(const struct call *call)
{
    return own(call) - 1e-5 * mean(call);
}

static double offset(const struct call *call)
{
    return 1e6 + 0.01 * centered(call);
}

static double rank(const struct call *call)
{
    double below = 0;
    for (size_t i = 0; i < call->len; i++) {
        below += call->x[i] < own(call);
    }
    return below;
}

static double outlier(const struct call *call)
{
    return centered(call) > 500;
}

static double imputed(const struct call *call)
{
    return isnan(call->x[call->at]) ? mean(call) : own(call);
}

static double noisy_float(const struct call *call)
{
    return (double)((float)(own(call) / 7) * (1 + 1.2e-7F * (float)(call->len % 5)));
}

static double noisy_double(const struct call *call)
{
    return own(call) / 7 + 1e-13 * (double)call->len;
}

/* A float32 network, whose output is rescaled as a double. */
static double noisy_rescaled(const struct call *call)
{
    return own(call) / 7 * (call->len > 1 ? 1 + 3e-6 * (double)(1 + call->at % 3) : 1);
}

static double counted(const struct call *call)
{
    return (double)call->len;
}

static double coin(const struct call *call)
{
    return (double)rng_below(call->rng, 2);
}

static double jittered(const struct call *call)
{
    return own(call) + (double)rng_below(call->rng, 1000000) / 1e8;
}

static void submit(struct program *program, const struct batch *batch)
{
    struct model *model = container_of(program, struct model, program);
    struct call call = { .rng = &model->rng };
    struct str rest = batch->rows;
    struct str line;
    while (str_split_next(&rest, '\n', &line) && line.len > 0) {
        call.x[call.len++] = line.ptr[0] == 'n' ? (double)NAN : strtod(line.ptr, NULL);
    }
    model->calls++;
    responses_reset(&model->responses);
    for (size_t i = 0; i < batch->counts_len; i++) {
        for (size_t k = 0; k < batch->counts[i]; k++, call.at++) {
            strbuf_addf(&model->responses.text, "%c%.17g", k == 0 ? '[' : ',',
                        model->predict(&call));
        }
        strbuf_addc(&model->responses.text, ']');
        responses_next(&model->responses, ERR_OK);
    }
}

/* Equal rows, then different ones, and last an outlier and a missing value. */
static void add_rows(size_t batch, struct strbuf *rows)
{
    for (size_t i = 0; i < ROWS; i++) {
        if (batch == 41 && i == 3) {
            strbuf_adds(rows, "null\n");
        } else {
            strbuf_addf(rows, "%zu\n",
                        batch < 20              ? 5
                        : batch == 40 && i == 2 ? 1000
                                                : 1 + (batch * 31 + i * 7) % 97);
        }
    }
}

/* Runs 100 batches, of one-row requests or of one request. */
static void
expect(model_fn predict, enum batch_check_kind kind, enum batch_verdict verdict)
{
    static const struct program_ops ops = { .submit = submit };
    static const uint32_t singles[ROWS] = { 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1 };
    static const uint32_t all = ROWS;
    struct model model = { .program.ops = &ops,
                           .predict = predict,
                           .rng = rng_stream(1, 0, STR_LIT("check"), RNG_TEST) };
    struct batch_check *check = batch_check_create();
    bool by_row = kind == BATCH_CHECK_ROWS;
    responses_init(&model.responses);
    for (size_t batch = 0; batch < 100; batch++) {
        AUTO_STRBUF struct strbuf rows = STRBUF_INIT(1000);
        const struct link_response *responses = NULL;
        size_t len = 0;
        add_rows(batch, &rows);
        struct link_frame work = { .head = "{}",
                                   .rows = strbuf_str(&rows),
                                   .counts = by_row ? &all : singles,
                                   .counts_len = by_row ? 1 : ROWS,
                                   .check = kind };
        batch_check_predict(check, &model.program, &work);
        do {
            responses = responses_list(&model.responses);
            len = model.responses.list.len;
        } while (!batch_check_completed(check, &responses, &len));
        assert_int_equal(len, work.counts_len);
        assert_int_equal(responses[len - 1].code != ERR_OK,
                         batch_check_verdict(check) == BATCH_DEPENDENT);
        if (predict == centered && batch >= 20) {
            assert_int_equal(responses[0].code, ERR_INTERNAL);
        }
    }
    assert_int_equal(batch_check_verdict(check), verdict);
    assert_in_range(model.calls, 100, 200);
    batch_check_destroy(check);
    responses_fini(&model.responses);
}

static void dependence_is_found(void **)
{
    static const model_fn models[] = { centered, slightly_centered, offset, rank,
                                       outlier,  imputed,           counted };
    for (size_t i = 0; i < ARRAY_LEN(models); i++) {
        expect(models[i], BATCH_CHECK_REQUESTS, BATCH_DEPENDENT);
        expect(models[i], BATCH_CHECK_ROWS, BATCH_DEPENDENT);
    }
}

static void rounding_is_tolerated(void **)
{
    static const model_fn models[] = { own, noisy_float, noisy_double, noisy_rescaled };
    for (size_t i = 0; i < ARRAY_LEN(models); i++) {
        expect(models[i], BATCH_CHECK_REQUESTS, BATCH_INDEPENDENT);
        expect(models[i], BATCH_CHECK_ROWS, BATCH_INDEPENDENT);
    }
}

static void randomness_is_told_apart(void **)
{
    expect(coin, BATCH_CHECK_ROWS, BATCH_UNVERIFIABLE);
    expect(jittered, BATCH_CHECK_ROWS, BATCH_UNVERIFIABLE);
    expect(coin, BATCH_CHECK_REQUESTS, BATCH_DEPENDENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(dependence_is_found),
        TEST(rounding_is_tolerated),
        TEST(randomness_is_told_apart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
