/* SPDX-License-Identifier: Apache-2.0 */
/* searches.c – how long searches take in a home made by bench_runs.
 *
 * Each question is asked ROUNDS times with other constants, as the coordinator asks:
 * arguments to the text of the answer, a page of 100 runs with their params, metrics
 * and tags. Prints one row a question: p50, p99 and worst in ms, and how many runs a
 * page had on average.
 *
 * usage: bench_searches HOME [ROUNDS [PART_OF_NAME]]
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/json.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/rng.h"
#include "base/sort.h"
#include "base/sys/clock.h"
#include "store/store.h"

#define PAGE 100
/* Text of one answer. */
#define ANSWER_BYTES_MAX ((size_t)64 * 1024 * 1024)

/* In texts: %m one of ten metrics, %f a number in [0, 1), %k a kernel, %d a depth, %t a
 * model, %s the id of a sweep. */
struct question {
    const char *name;
    const char *filter;
    const char *order_by; /* NULL: newest first */
};

static const struct question questions[] = {
    { "newest first", "", NULL },
    { "by a metric", "", "metrics.%m DESC" },
    { "by a metric of any value", "", "metrics.m0" },
    { "by a metric with ten values", "", "metrics.m9 DESC" },
    { "metric > x, by that metric", "metrics.m0 > %f", "metrics.m0" },
    { "metric > x and param = y, by that metric",
      "metrics.m0 > %f and params.kernel = '%k'", "metrics.m0 DESC" },
    { "metric > x, by another metric", "metrics.m1 > %f", "metrics.m0" },
    { "three metrics > x", "metrics.m0 > %f and metrics.m1 > %f and metrics.m2 > %f",
      NULL },
    { "param = y, a quarter of the runs", "params.kernel = '%k'", NULL },
    { "two params = y, one run in 48", "params.kernel = '%k' and params.depth = '%d'",
      "metrics.m0" },
    { "tag = t, one run in 5000", "tags.model = '%t'", NULL },
    { "tag = t, by a metric", "tags.model = '%t'", "metrics.%m" },
    { "tag LIKE 't%', one run in 400", "tags.model LIKE '%d%%'", NULL },
    { "tag LIKE '%t', one run in 5000 or more", "tags.model LIKE '%%%t'", NULL },
    { "tag = t of the sweep, all runs", "tags.team = 'vision'", "metrics.%m" },
    { "children of one run", "tags.mlflow.parentRunId = '%s'", NULL },
    { "children of one run, by a metric", "tags.mlflow.parentRunId = '%s'",
      "metrics.%m DESC" },
    { "param = y, no run has it", "params.kernel = 'none'", "metrics.m0" },
    { "two tags that no run has together", "tags.model = '%t' and tags.model != '%t'",
      "metrics.m0" },
    { "by a param", "", "params.lr" },
    { "by a param, descending", "", "params.lr DESC" },
    { "by a param with 12 numbers", "", "params.depth DESC" },
    { "by a param with 4 strings", "", "params.kernel" },
    { "by a param with 2 strings, of old runs only", "", "params.solver DESC" },
    { "by a param with long values, of one run in 20", "", "params.data DESC" },
    { "param < x, by that param", "params.lr < %f", "params.lr DESC" },
    { "param = y, by that param", "params.kernel = '%k'", "params.kernel" },
    { "two params = y, by a third", "params.kernel = '%k' and params.depth = '%d'",
      "params.lr" },
    { "metric > x, by a param", "metrics.m1 > %f", "params.depth" },
    { "tag = t, by a param", "tags.model = '%t'", "params.lr" },
    { "children of one run, by a param", "tags.mlflow.parentRunId = '%s'",
      "params.lr DESC" },
    { "children of one run, by a param with 4 strings",
      "tags.mlflow.parentRunId = '%s'", "params.kernel" },
};

struct bench {
    struct store_reader *reader;
    struct rng rng;
    json_t *sweeps;
};

static void put(struct bench *bench, char what, uint64_t tag, struct strbuf *out)
{
    static const char *const kernels[] = { "linear", "rbf", "poly", "sigmoid" };
    size_t sweeps = json_array_size(bench->sweeps);
    const json_t *sweep = json_array_get(bench->sweeps, rng_below(&bench->rng, sweeps));
    switch (what) {
    case 'm':
        strbuf_addf(out, "m%d", (int)rng_below(&bench->rng, 10));
        return;
    case 'f':
        strbuf_addf(out, "%.3f", rng_uniform(&bench->rng));
        return;
    case 'k':
        strbuf_adds(out, kernels[rng_below(&bench->rng, 4)]);
        return;
    case 'd':
        strbuf_addf(out, "%d", (int)rng_below(&bench->rng, 12) + 1);
        return;
    case 't':
        strbuf_addf(out, "%llu", (unsigned long long)tag);
        return;
    case 's':
        strbuf_adds(out, json_string_value(json_object_get(sweep, "id")));
        return;
    default:
        strbuf_addc(out, what);
    }
}

static void fill_in(struct bench *bench, const char *text, struct strbuf *out)
{
    uint64_t tag = rng_below(&bench->rng, 5000);
    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '%') {
            put(bench, *++at, tag, out);
        } else {
            strbuf_addc(out, *at);
        }
    }
}

static json_t *arguments(struct bench *bench, const struct question *question)
{
    AUTO_STRBUF struct strbuf filter = STRBUF_INIT(1000);
    AUTO_STRBUF struct strbuf order = STRBUF_INIT(1000);
    json_t *args = json_object();
    fill_in(bench, question->filter, &filter);
    json_put_str(args, "filter", strbuf_cstr(&filter));
    json_put_i64(args, "max_results", PAGE);
    if (question->order_by != NULL) {
        fill_in(bench, question->order_by, &order);
        json_put_str(args, "order_by", strbuf_cstr(&order));
    }
    return args;
}

static json_t *ask(struct bench *bench, const char *verb, const json_t *args)
{
    struct err err = {};
    json_t *answer = NULL;
    if (store_query(bench->reader, verb, args, &answer, &err) != ERR_OK) {
        fprintf(stderr, "bench_searches: %s\n", err.msg);
        exit(1);
    }
    return answer;
}

/* Of this thread, in ms. */
static double cpu_ms(void)
{
    struct timespec t;
    if (clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t) != 0) {
        return 0;
    }
    return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static void measure(struct bench *bench, const struct question *question, size_t rounds)
{
    AUTO_FREE double *times = mem_alloc_array(rounds, sizeof *times);
    AUTO_FREE double *cpu = mem_alloc_array(rounds, sizeof *cpu);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(ANSWER_BYTES_MAX);
    size_t runs = 0;
    for (size_t i = 0; i < rounds; i++) {
        AUTO_JSON json_t *args = arguments(bench, question);
        struct mono begin = clock_mono();
        double used = cpu_ms();
        AUTO_JSON json_t *answer = ask(bench, "search", args);
        strbuf_reset(&text);
        json_emit(answer, &text, false);
        cpu[i] = cpu_ms() - used;
        times[i] = (double)(clock_mono().ns - begin.ns) / 1e6;
        runs += json_array_size(json_object_get(answer, "runs"));
    }
    sort_doubles(times, rounds);
    sort_doubles(cpu, rounds);
    printf("| %s | %.2f | %.2f | %.2f | %.2f | %.1f |\n", question->name,
           cpu[rounds / 2], cpu[rounds * 99 / 100], times[rounds / 2],
           times[rounds * 99 / 100], (double)runs / (double)rounds);
    fflush(stdout);
}

int main(int argc, char **argv)
{
    uint64_t rounds = 100;
    struct err err = {};
    struct bench bench = { .rng = rng_stream(7, 1, STR_LIT("searches"), RNG_TEST) };
    if (argc < 2 || argc > 4
        || (argc >= 3 && num_parse_u64(str_from(argv[2]), &rounds) != ERR_OK)
        || rounds == 0) {
        fprintf(stderr, "usage: bench_searches HOME [ROUNDS [PART_OF_NAME]]\n");
        return 2;
    }
    if (store_reader_open(argv[1], &bench.reader, &err) != ERR_OK) {
        fprintf(stderr, "bench_searches: %s\n", err.msg);
        return 1;
    }
    bench.sweeps = ask(&bench, "ls", NULL);
    printf("| search | CPU p50 | p99 ms | time p50 | p99 ms | runs |\n");
    printf("| --- | --- | --- | --- | --- | --- |\n");
    for (size_t i = 0; i < ARRAY_LEN(questions); i++) {
        if (argc < 4 || strstr(questions[i].name, argv[3]) != NULL) {
            measure(&bench, &questions[i], rounds);
        }
    }
    json_decref(bench.sweeps);
    store_reader_close(bench.reader);
    return 0;
}
