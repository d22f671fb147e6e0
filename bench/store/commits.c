/* SPDX-License-Identifier: Apache-2.0 */
/* commits.c – measures commit latency. Sends batches of points to the coordinator's
 * store thread, each after the previous one is on disk, and times the round trip from
 * the event loop. Prints counts and milliseconds as JSON.
 *
 * usage: bench_commits HOME SECONDS POINTS_A_COMMIT */
#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

#include "base/mem.h"
#include "base/num.h"
#include "base/sort.h"
#include "base/sys/clock.h"
#include "base/vec.h"
#include "coordinator/store_thread.h"
#include "store/store.h"

#define POINTS_MAX 100000
#define RUN_KEY    2

struct bench {
    uv_loop_t loop;
    struct store_thread *thread;
    struct mono begun, end;
    VEC(double) took_ms;
    uint64_t points; /* a commit */
    uint64_t next_seq;
    struct record record;
    struct record *records[1];
    struct store_batch batch;
    uint32_t *names;
    int64_t *steps, *times;
    double *values;
};

static void fail(const struct err *err)
{
    (void)fprintf(stderr, "bench_commits: %s\n", err->msg);
    exit(1); /* NOLINT(concurrency-mt-unsafe) */
}

static void commit_next(struct bench *bench)
{
    static const char *const names[] = { "loss" };
    for (uint64_t i = 0; i < bench->points; i++) {
        bench->steps[i] = (int64_t)(bench->next_seq + i);
    }
    bench->record = (struct record){ .kind = REC_POINTS,
                                     .key = { 1, 0, 1 },
                                     .run_key = RUN_KEY,
                                     .seq = bench->next_seq + bench->points - 1 };
    bench->record.as.points = (struct rec_points){ .first_seq = bench->next_seq,
                                                   .len = bench->points,
                                                   .names = names,
                                                   .names_len = 1,
                                                   .name = bench->names,
                                                   .step = bench->steps,
                                                   .time_ms = bench->times,
                                                   .value = bench->values };
    bench->next_seq += bench->points;
    bench->begun = clock_mono();
    store_thread_commit(bench->thread, &bench->batch);
}

static void on_committed(void *ctx)
{
    struct bench *bench = ctx;
    struct mono now = clock_mono();
    vec_push(&bench->took_ms, (double)(now.ns - bench->begun.ns) / 1e6);
    if (mono_before(now, bench->end)) {
        commit_next(bench);
    } else {
        uv_stop(&bench->loop);
    }
}

static void on_disk(void *, enum disk_state state, const struct err *err)
{
    if (state == DISK_BLOCKED) {
        fail(err);
    }
}

static void on_failed(void *, const struct err *err)
{
    fail(err);
}

static void put(struct store *store, struct record record)
{
    struct record *records[] = { &record };
    struct err err = {};
    if (store_apply(store, records, 1, &err) != ERR_OK) {
        fail(&err);
    }
}

/* A sweep with a trial that runs. */
static void begin(struct store *store)
{
    static const double x[] = { 0.5 };
    const uint8_t bytes[16] = { 1 };
    const struct attempt_key sweep = { 1, 0, 0 };
    const struct attempt_key attempt = { 1, 0, 1 };
    struct run_id id = run_id_from_bytes(bytes);
    put(store, (struct record){ .kind = REC_SWEEP_CREATED,
                                .key = sweep,
                                .run_key = 1,
                                .as.sweep_created = { .run_id = id,
                                                      .name = "commits",
                                                      .metric = "loss",
                                                      .text = "sweep: 1\n",
                                                      .directory = "/data" } });
    put(store,
        (struct record){
            .kind = REC_AGENT,
            .as.agent = { .agent = 1, .id = "node1", .host = "node1", .slots = 8 } });
    put(store,
        (struct record){ .kind = REC_TRIAL_CREATED,
                         .key = sweep,
                         .run_key = RUN_KEY,
                         .as.trial_created = {
                             .x = x, .x_len = 1, .run_id = run_id_of_trial(&id, 0) } });
    put(store, (struct record){ .kind = REC_ASSIGNED,
                                .key = attempt,
                                .run_key = RUN_KEY,
                                .as.assigned = { .agent = 1, .revision = 1 } });
    put(store, (struct record){ .kind = REC_STARTED,
                                .key = attempt,
                                .run_key = RUN_KEY,
                                .as.started = { .pid = 1 } });
}

static void print(struct bench *bench)
{
    size_t len = bench->took_ms.len;
    double *ms = bench->took_ms.ptr;
    double sum = 0;
    for (size_t i = 0; i < len; i++) {
        sum += ms[i];
    }
    sort_doubles(ms, len);
    printf("{\"commits\":%zu,\"points_per_s\":%.0f,\"p50\":%.3f,\"p99\":%.3f,"
           "\"p999\":%.3f,\"max\":%.3f}\n",
           len, (double)(len * bench->points) / sum * 1000, ms[len / 2],
           ms[len * 99 / 100], ms[len * 999 / 1000], ms[len - 1]);
}

static void run(struct bench *bench, const char *home, uint64_t seconds)
{
    struct err err = {};
    struct store *store = NULL;
    struct store_thread_config config = { .loop = &bench->loop,
                                          .cb = { .committed = on_committed,
                                                  .disk = on_disk,
                                                  .failed = on_failed,
                                                  .trouble = on_failed },
                                          .ctx = bench };
    if (store_open(home, &store, &err) != ERR_OK) {
        fail(&err);
    }
    begin(store);
    if (store_thread_start(&config, store, &bench->thread, &err) != ERR_OK) {
        fail(&err);
    }
    bench->end = mono_add_ms(clock_mono(), (int64_t)seconds * 1000);
    commit_next(bench);
    uv_run(&bench->loop, UV_RUN_DEFAULT);
    store_thread_close(bench->thread, NULL, NULL);
    uv_run(&bench->loop, UV_RUN_DEFAULT);
}

int main(int argc, char **argv)
{
    uint64_t seconds = 0;
    struct bench bench = { .next_seq = 1 };
    if (argc != 4 || num_parse_u64(str_from(argv[2]), &seconds) != ERR_OK
        || num_parse_u64(str_from(argv[3]), &bench.points) != ERR_OK
        || bench.points == 0 || bench.points > POINTS_MAX) {
        (void)fprintf(stderr, "usage: bench_commits HOME SECONDS POINTS_A_COMMIT\n");
        return 2;
    }
    bench.names = mem_alloc_array(bench.points, sizeof *bench.names);
    bench.steps = mem_alloc_array(bench.points, sizeof *bench.steps);
    bench.times = mem_alloc_array(bench.points, sizeof *bench.times);
    bench.values = mem_alloc_array(bench.points, sizeof *bench.values);
    bench.records[0] = &bench.record;
    bench.batch = (struct store_batch){ .records = bench.records, .records_len = 1 };
    if (uv_loop_init(&bench.loop) != 0) {
        return 1;
    }
    run(&bench, argv[1], seconds);
    print(&bench);
    return uv_loop_close(&bench.loop) == 0 ? 0 : 1;
}
