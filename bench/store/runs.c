/* SPDX-License-Identifier: Apache-2.0 */
/* runs.c – fills a new home with many finished trials, through the store's own door:
 * records in batches, as the coordinator's writer applies them.
 *
 * Each trial has the params lr (any float), depth (1 to 12) and kernel (one of four).
 * Those of the oldest fifth also have solver (one of two), and one in twenty has data
 * (a long path). Each has the tag model (one of 5,000), and one point of each of the
 * metrics m0 … m9; m0 is any float, the others are rounded ever more, so that m9 has
 * ten values. Prints counts and seconds as JSON.
 *
 * usage: bench_runs HOME RUNS [RUNS_A_SWEEP]
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/num.h"
#include "base/rng.h"
#include "base/sys/clock.h"
#include "store/store.h"

/* Trials in one transaction. */
#define BATCH   2000
#define METRICS 10
/* Created, assigned, started, points, note, ended. */
#define RECORDS_A_TRIAL 6
#define FIRST_MS        INT64_C(1750000000000)

/* What the records of one trial point to. */
struct trial {
    struct record records[RECORDS_A_TRIAL];
    struct rec_param params[5];
    size_t params_len;
    char path[128];
    char texts[3][NUM_TEXT_SIZE];
    double x[3];
    struct rec_note note;
    char tag[NUM_TEXT_SIZE];
    uint32_t names[METRICS];
    int64_t steps[METRICS], times[METRICS];
    double values[METRICS];
};

struct bench {
    struct store *store;
    struct rng rng;
    uint64_t next_run;
    uint32_t sweep;
    struct run_id sweep_id;
    int64_t now_ms;
    bool is_old;          /* the trial is in the oldest fifth */
    struct trial *trials; /* BATCH of them */
};

static const char *const metric_names[METRICS] = { "m0", "m1", "m2", "m3", "m4",
                                                   "m5", "m6", "m7", "m8", "m9" };
static const char *const kernels[] = { "linear", "rbf", "poly", "sigmoid" };

static void apply(struct bench *bench, struct record *const *records, size_t len)
{
    struct err err = {};
    if (store_apply(bench->store, records, len, &err) != ERR_OK
        || (store_checkpoint_due(bench->store) == STORE_DUE_NOW
            && store_checkpoint(bench->store, &err) != ERR_OK)) {
        fprintf(stderr, "bench_runs: %s\n", err.msg);
        exit(1);
    }
}

static void begin_sweep(struct bench *bench)
{
    uint8_t bytes[16];
    for (size_t i = 0; i < sizeof bytes; i++) {
        bytes[i] = (uint8_t)rng_below(&bench->rng, 256);
    }
    bench->sweep++;
    bench->sweep_id = run_id_from_bytes(bytes);
    AUTO_FREE char *name = mem_printf("sweep-%u", (unsigned)bench->sweep);
    const struct rec_note tags[] = {
        { .kind = NOTE_TAG, .name = "team", .value = "vision" }
    };
    struct record record = { .kind = REC_SWEEP_CREATED,
                             .time.ms = bench->now_ms,
                             .key.sweep = bench->sweep,
                             .run_key = bench->next_run++ };
    record.as.sweep_created = (struct rec_sweep_created){ .run_id = bench->sweep_id,
                                                          .name = name,
                                                          .metric = "m0",
                                                          .tags = tags,
                                                          .tags_len = 1,
                                                          .text = "sweep: 1\n",
                                                          .directory = "/data" };
    struct record *all[] = { &record };
    apply(bench, all, 1);
}

static void draw(struct bench *bench, struct trial *trial)
{
    double lr = exp(-10 * rng_uniform(&bench->rng));
    uint64_t depth = 1 + rng_below(&bench->rng, 12);
    const char *kernel = kernels[rng_below(&bench->rng, 4)];
    num_format_f64(lr, trial->texts[0]);
    num_format_f64((double)depth, trial->texts[1]);
    trial->params[0] = (struct rec_param){ "lr", VALUE_FLOAT, trial->texts[0] };
    trial->params[1] = (struct rec_param){ "depth", VALUE_INT, trial->texts[1] };
    trial->params[2] = (struct rec_param){ "kernel", VALUE_STR, kernel };
    trial->params_len = 3;
    if (bench->is_old) {
        const char *solver = rng_below(&bench->rng, 2) == 0 ? "adam" : "sgd";
        trial->params[trial->params_len++] =
            (struct rec_param){ "solver", VALUE_STR, solver };
    }
    if (rng_below(&bench->rng, 20) == 0) {
        (void)snprintf(
            trial->path, sizeof trial->path,
            "s3://datasets/vision/classification/augmented/train/shard-%u.tar",
            (unsigned)rng_u32(&bench->rng));
        trial->params[trial->params_len++] =
            (struct rec_param){ "data", VALUE_STR, trial->path };
    }
    num_format_f64((double)rng_below(&bench->rng, 5000), trial->tag);
    trial->note =
        (struct rec_note){ .kind = NOTE_TAG, .name = "model", .value = trial->tag };
    for (uint32_t i = 0; i < METRICS; i++) {
        double digits = pow(10, METRICS - (int)i);
        double value = rng_uniform(&bench->rng);
        trial->names[i] = i;
        trial->steps[i] = 0;
        trial->times[i] = bench->now_ms;
        trial->values[i] = i == 0 ? value : floor(value * digits) / digits;
    }
}

/* Everything that happened to one trial. */
static void make_trial(struct bench *bench, struct trial *trial, uint32_t number)
{
    struct record *r = trial->records;
    draw(bench, trial);
    for (size_t i = 0; i < RECORDS_A_TRIAL; i++) {
        r[i] = (struct record){ .time.ms = bench->now_ms,
                                .key = { bench->sweep, number, i == 0 ? 0 : 1 },
                                .run_key = bench->next_run };
    }
    r[0].kind = REC_TRIAL_CREATED;
    r[0].as.trial_created =
        (struct rec_trial_created){ .x = trial->x,
                                    .x_len = 3,
                                    .run_id = run_id_of_trial(&bench->sweep_id, number),
                                    .params = trial->params,
                                    .params_len = trial->params_len };
    r[1].kind = REC_ASSIGNED;
    r[1].as.assigned = (struct rec_assigned){ .agent = 1, .revision = 1 };
    r[2].kind = REC_STARTED;
    r[2].as.started = (struct rec_started){ .time_ms = bench->now_ms, .pid = 1 };
    r[3].kind = REC_POINTS;
    r[3].seq = METRICS;
    r[3].as.points = (struct rec_points){ .first_seq = 1,
                                          .len = METRICS,
                                          .names = metric_names,
                                          .names_len = METRICS,
                                          .name = trial->names,
                                          .step = trial->steps,
                                          .time_ms = trial->times,
                                          .value = trial->values };
    r[4].kind = REC_NOTES;
    r[4].as.notes = (struct rec_notes){ &trial->note, 1 };
    r[5].kind = REC_ENDED;
    r[5].as.ended = (struct rec_ended){ .end = END_EXITED,
                                        .state = TRIAL_FINISHED,
                                        .has_value = true,
                                        .value = trial->values[0],
                                        .end_ms = bench->now_ms + 900 };
    bench->next_run++;
    bench->now_ms += (int64_t)rng_below(&bench->rng, 3);
}

static void fill(struct bench *bench, uint64_t runs, uint64_t a_sweep)
{
    static struct record *all[BATCH * RECORDS_A_TRIAL];
    size_t len = 0;
    for (uint64_t i = 0; i < runs; i++) {
        if (i % a_sweep == 0) {
            apply(bench, all, len);
            len = 0;
            begin_sweep(bench);
        }
        struct trial *trial = &bench->trials[len / RECORDS_A_TRIAL];
        bench->is_old = i < runs / 5;
        make_trial(bench, trial, (uint32_t)(i % a_sweep));
        for (size_t k = 0; k < RECORDS_A_TRIAL; k++) {
            all[len++] = &trial->records[k];
        }
        if (len == ARRAY_LEN(all)) {
            apply(bench, all, len);
            len = 0;
        }
    }
    apply(bench, all, len);
}

static void add_agent(struct bench *bench)
{
    struct record record = { .kind = REC_AGENT, .time.ms = bench->now_ms };
    record.as.agent =
        (struct rec_agent){ .agent = 1, .id = "node1", .host = "node1", .slots = 8 };
    struct record *all[] = { &record };
    apply(bench, all, 1);
}

int main(int argc, char **argv)
{
    uint64_t runs = 0;
    uint64_t a_sweep = 10000;
    if (argc < 3 || argc > 4 || num_parse_u64(str_from(argv[2]), &runs) != ERR_OK
        || (argc == 4 && num_parse_u64(str_from(argv[3]), &a_sweep) != ERR_OK)
        || a_sweep == 0) {
        fprintf(stderr, "usage: bench_runs HOME RUNS [RUNS_A_SWEEP]\n");
        return 2;
    }
    struct err err = {};
    struct bench bench = { .rng = rng_stream(7, 0, STR_LIT("runs"), RNG_TEST),
                           .next_run = 1,
                           .now_ms = FIRST_MS,
                           .trials = mem_alloc_array(BATCH, sizeof(struct trial)) };
    if (store_open(argv[1], &bench.store, &err) != ERR_OK) {
        fprintf(stderr, "bench_runs: %s\n", err.msg);
        return 1;
    }
    struct mono begin = clock_mono();
    add_agent(&bench);
    fill(&bench, runs, a_sweep);
    double seconds = (double)(clock_mono().ns - begin.ns) / 1e9;
    store_close(bench.store);
    mem_free(bench.trials);
    printf("{\"runs\":%llu,\"points\":%llu,\"seconds\":%.3f}\n",
           (unsigned long long)runs, (unsigned long long)(runs * METRICS), seconds);
    return 0;
}
