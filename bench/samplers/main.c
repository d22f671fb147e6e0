/* SPDX-License-Identifier: Apache-2.0 */
/* main.c – measures samplers: how good, how fast; see README.md.
 * Owns what the command line says. Knows its spelling. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/compiler.h"
#include "base/mem.h"
#include "base/num.h"
#include "bench/samplers/bench.h"
#include "core/spec/space.h"
#include "pruners/registry.h"
#include "samplers/registry.h"
#include "samplers/samplers.h"

static const char usage[] =
    "usage: bench_samplers sweeps|spikes|quality|forecast|speed|serve|list [--key "
    "value]...\n"
    "  sweeps   regrets of noisy sweeps on a simulated clock, as JSON; with\n"
    "           --recordings DIR  --irrelevant 0|1  --guess none|usual|bad\n"
    "           --earlier none|related|unrelated\n"
    "           --diverge PERCENT of the trials stay at the worst value\n"
    "           --cliff none|huge|chance  --linear 0|1  --plain 0|1\n"
    "  spikes   regret and steps of N trials whose curves have spikes\n"
    "  quality  best values found, as JSON {problem: {label: {best: {trials: "
    "[...]}}}}\n"
    "  forecast how often what was forecast of more trials came true\n"
    "  speed    CPU time of one suggestion\n"
    "  serve    print a problem's space, then the value of each point given on stdin\n"
    "  list     names of the problems, their spaces and known minima\n"
    "  --sampler NAME (random)    --options 'KEY: VALUE, ...' of the sampler\n"
    "  --problems A,B,... (all)   --tables DIR: also the tables described there\n"
    "  --made A..B: also the functions drawn by these numbers\n"
    "  --seeds A..B (1..20)       --trials N (200)\n"
    "  --outstanding P (1)        --order fifo|random (fifo)\n"
    "  --stop 'pruner: RULE, ...': trials are trainings that may be stopped, and N "
    "the\n"
    "                      work of so many whole ones\n"
    "  --noise 0|1 (0)            --label TEXT (the sampler's name)\n"
    "  --dims D (20)  --history N (1000)  --repeat N (51): for speed\n"
    "  --more 'KEY: VALUE' of the sweep file, such as order: [x1, x2]\n";

static void die(const char *what, const char *which)
{
    fprintf(stderr, "bench_samplers: %s '%s'\n%s", what, which, usage);
    exit(2);
}

void bench_must(enum err_code code, const struct err *err)
{
    if (code != ERR_OK) {
        fprintf(stderr, "bench_samplers: %s\n", err->msg);
        exit(1);
    }
}

struct study *bench_study(const struct bench *bench, const char *space, uint64_t seed)
{
    struct err err = {};
    struct study *study = NULL;
    char *AUTO_FREE text =
        mem_printf("space: %s\nsearch: {sampler: %s, seed: %llu%s%s}\n%s\n", space,
                   bench->sampler, (unsigned long long)seed,
                   bench->options[0] != '\0' ? ", " : "", bench->options, bench->more);
    bench_must(study_create(text, STUDY_MINIMIZE, &study, &err), &err);
    return study;
}

/* Five numbers and two choices that no problem looks at. */
#define IRRELEVANT                                                                     \
    ", i1: {float: [0, 1]}, i2: {float: [0, 1]}, i3: {float: [0, 1]}, "                \
    "i4: {float: [0, 1]}, i5: {int: [1, 8]}, i6: [a, b], i7: [a, b, c, d]"

struct sweep_spec *bench_spec(const struct bench *bench, const struct problem *problem)
{
    struct err err = {};
    struct sweep_spec *spec = NULL;
    char *AUTO_FREE text =
        mem_printf("sweep: 1\nname: bench\nobjective: {metric: loss}\nspace: %.*s%s}\n"
                   "search: {sampler: %s%s%s}\nstop: {%s}\n%s\n",
                   (int)(strrchr(problem->space, '}') - problem->space), problem->space,
                   bench->irrelevant ? IRRELEVANT : "", bench->sampler,
                   bench->options[0] != '\0' ? ", " : "", bench->options,
                   bench->stop != NULL ? bench->stop : "pruner: none", bench->more);
    const struct sweep_spec_input input = {
        .text = text,
        .text_len = strlen(text),
        .source = problem->name,
        .samplers = &sampler_registry_all,
        .pruners = &pruner_registry_all,
        .command_optional = true,
    };
    bench_must(sweep_spec_parse(&input, &spec, &err), &err);
    if (bench->plain && spec->sampler == &sampler_auto) {
        static struct sampler_ops plain;
        plain = sampler_auto;
        plain.suggest = auto_plain_suggest;
        spec->sampler = &plain;
    }
    for (size_t i = 0; bench->linear && i < spec->space->len; i++) {
        spec->space->params[i].log = false;
    }
    return spec;
}

/* Takes a number of at least 1. */
static void take_count(const char *value, uint64_t *out)
{
    if (num_parse_u64(str_from(value), out) != ERR_OK || *out == 0) {
        die("not a count:", value);
    }
}

static void take_range(const char *value, uint64_t *first_out, uint64_t *last_out)
{
    struct str text = str_from(value);
    size_t dots = str_find(text, STR_LIT(".."));
    if (num_parse_u64(str_sub(text, 0, dots), first_out) != ERR_OK
        || num_parse_u64(str_sub(text, dots + 2, SIZE_MAX), last_out) != ERR_OK
        || *last_out < *first_out) {
        die("not a range A..B:", value);
    }
}

/* The index of the value among the words, which are separated by '|'. */
static int take_word(const char *value, const char *words)
{
    struct str rest = str_from(words);
    struct str word = {};
    for (int i = 0; str_split_next(&rest, '|', &word); i++) {
        if (str_eq_c(word, value)) {
            return i;
        }
    }
    die("no such word:", value);
    return 0;
}

static bool take_text(const char *key, const char *value, struct bench *bench)
{
    const struct {
        const char *key;
        const char **out;
    } texts[] = { { "--sampler", &bench->sampler },
                  { "--options", &bench->options },
                  { "--more", &bench->more },
                  { "--stop", &bench->stop },
                  { "--problems", &bench->only },
                  { "--label", &bench->label },
                  { "--recordings", &bench->recordings } };
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        if (strcmp(key, texts[i].key) == 0) {
            *texts[i].out = value;
            return true;
        }
    }
    return false;
}

static bool take_number(const char *key, const char *value, struct bench *bench)
{
    const struct {
        const char *key;
        uint64_t *out;
    } counts[] = {
        { "--trials", &bench->trials }, { "--outstanding", &bench->outstanding },
        { "--dims", &bench->dims },     { "--diverge", &bench->diverge },
        { "--plain", &bench->plain },   { "--repeat", &bench->repeat }
    };
    for (size_t i = 0; i < ARRAY_LEN(counts); i++) {
        if (strcmp(key, counts[i].key) == 0) {
            take_count(value, counts[i].out);
            return true;
        }
    }
    if (strcmp(key, "--history") == 0) {
        return num_parse_u64(str_from(value), &bench->history) == ERR_OK;
    }
    return false;
}

static void take(const char *key, const char *value, struct bench *bench)
{
    struct err err = {};
    if (take_text(key, value, bench) || take_number(key, value, bench)) {
        return;
    }
    if (strcmp(key, "--seeds") == 0) {
        take_range(value, &bench->seed_first, &bench->seed_last);
    } else if (strcmp(key, "--made") == 0) {
        uint64_t first = 0;
        uint64_t last = 0;
        take_range(value, &first, &last);
        problems_add_made(&bench->problems, first, last);
    } else if (strcmp(key, "--order") == 0) {
        bench->random_order = take_word(value, "fifo|random") == 1;
    } else if (strcmp(key, "--noise") == 0) {
        bench->noise = take_word(value, "0|1") == 1;
    } else if (strcmp(key, "--irrelevant") == 0) {
        bench->irrelevant = take_word(value, "0|1") == 1;
    } else if (strcmp(key, "--linear") == 0) {
        bench->linear = take_word(value, "0|1") == 1;
    } else if (strcmp(key, "--cliff") == 0) {
        bench->cliff = (enum bench_cliff)take_word(value, "none|huge|chance");
    } else if (strcmp(key, "--guess") == 0) {
        bench->guess = (enum bench_guess)take_word(value, "none|usual|bad");
    } else if (strcmp(key, "--earlier") == 0) {
        bench->earlier = (enum bench_earlier)take_word(value, "none|related|unrelated");
    } else if (strcmp(key, "--tables") == 0) {
        bench_must(problems_add_tables(&bench->problems, value, &err), &err);
    } else {
        die("unknown or wrong:", key);
    }
}

static void list(const struct bench *bench)
{
    for (size_t i = 0; i < bench->problems.len; i++) {
        const struct problem *problem = &bench->problems.all[i];
        printf("%s %.17g\n", problem->name, problem->least);
    }
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(const struct bench *bench);
    } verbs[] = { { "sweeps", bench_sweeps },     { "quality", bench_quality },
                  { "forecast", bench_forecast }, { "speed", bench_speed },
                  { "serve", bench_serve },       { "list", list },
                  { "spikes", bench_spikes } };
    struct bench bench = { .sampler = "random",
                           .options = "",
                           .more = "",
                           .seed_first = 1,
                           .seed_last = 20,
                           .trials = 200,
                           .outstanding = 1,
                           .dims = 20,
                           .history = 1000,
                           .repeat = 51 };
    if (argc < 2 || argc % 2 != 0) {
        die("expected a verb and pairs of key and value, not", argc < 2 ? "" : argv[1]);
    }
    problems_add_functions(&bench.problems);
    for (int i = 2; i < argc; i += 2) {
        take(argv[i], argv[i + 1], &bench);
    }
    if (bench.recordings != NULL) {
        struct err err = {};
        bench_must(problems_add_recordings(&bench.problems, bench.recordings,
                                           bench.only, &err),
                   &err);
    }
    if (bench.label == NULL) {
        bench.label = bench.sampler;
    }
    size_t verb = 0;
    while (verb < ARRAY_LEN(verbs) && strcmp(argv[1], verbs[verb].name) != 0) {
        verb++;
    }
    if (verb == ARRAY_LEN(verbs)) {
        die("no such verb:", argv[1]);
    }
    verbs[verb].run(&bench);
    problems_fini(&bench.problems);
    return 0;
}
