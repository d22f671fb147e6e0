/* SPDX-License-Identifier: Apache-2.0 */
/* problem.c – the functions and the tables, as problems.
 * Owns tables in memory. Knows how a table's rows map to configurations. Does not know
 * samplers. */
#include "bench/samplers/problem.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/rng.h"
#include "base/strbuf.h"
#include "base/sys/fsx.h"
#include "samplers/sampler.h"

#define FILE_BYTES_MAX ((size_t)256 * 1024 * 1024)

enum {
    RANGE_POINTS = 1000
};

/* ---- values ---- */

static size_t row_of(const struct table *table, const double *x)
{
    uint64_t row = 0;
    for (size_t i = 0; i < table->dims; i++) {
        row = row * table->radix[i] + (uint64_t)x[i];
    }
    return (size_t)row;
}

double problem_value(const struct problem *problem, const double *x)
{
    if (problem->function != NULL) {
        return problem->function->value(x);
    }
    if (problem->made != NULL) {
        return made_value(problem->made, x);
    }
    if (problem->recording != NULL) {
        return recording_value(problem->recording, x);
    }
    return problem->table.mean[row_of(&problem->table, x)];
}

double problem_noisy(const struct problem *problem, const double *x, uint64_t draw)
{
    const struct table *table = &problem->table;
    if (table->seeds == 0) {
        struct rng rng = rng_stream(draw, 0, STR_LIT("noise"), RNG_TEST);
        return problem_value(problem, x) + 0.1 * problem->range * rng_normal(&rng);
    }
    return table->value[row_of(table, x) * table->seeds + draw % table->seeds];
}

struct sim_curve
problem_train(const struct problem *problem, const double *x, uint64_t draw)
{
    if (problem->recording != NULL) {
        return recording_train(problem->recording, x, draw);
    }
    struct rng rng = rng_stream(draw, 0, STR_LIT("duration"), RNG_TEST);
    struct sim_curve out = { .objective = problem_noisy(problem, x, draw),
                             .seconds = mem_alloc(sizeof(double)) };
    out.seconds[0] = 0.5 + rng_uniform(&rng);
    (void)curve_add(&out.curve, 1, out.objective);
    return out;
}

/* ---- the set ---- */

static struct problem *add(struct problems *problems)
{
    problems->all =
        mem_realloc_array(problems->all, problems->len + 1, sizeof *problems->all);
    struct problem *problem = &problems->all[problems->len++];
    *problem = (struct problem){ .name = NULL };
    return problem;
}

/* What the values of random points reach; up to the known minimum. */
static double range_of(const struct problem *problem)
{
    struct study *study = NULL;
    uint32_t trial = 0;
    double most = problem->least;
    char *AUTO_FREE text =
        mem_printf("space: %s\nsearch: {sampler: random, seed: 1}\n", problem->space);
    bool open = study_create(text, STUDY_MINIMIZE, &study, NULL) == ERR_OK;
    for (size_t i = 0; open && i < RANGE_POINTS; i++) {
        open = study_ask(study, &trial, NULL) == ERR_OK;
        if (open) {
            most = fmax(most, problem_value(problem, study_point(study, trial)));
        }
    }
    study_destroy(study);
    return most - problem->least;
}

void problems_add_functions(struct problems *problems)
{
    for (size_t i = 0; i < FUNCTIONS_NR; i++) {
        struct problem *problem = add(problems);
        problem->name = mem_strdup(functions[i].name);
        problem->space = mem_strdup(functions[i].space);
        problem->least = functions[i].least;
        problem->function = &functions[i];
        problem->range = range_of(problem);
    }
}

void problems_add_made(struct problems *problems, uint64_t first, uint64_t last)
{
    for (uint64_t number = first; number <= last; number++) {
        struct problem *problem = add(problems);
        problem->made = made_create(number);
        problem->name = mem_strdup(made_name(problem->made));
        problem->space = made_space(problem->made);
        problem->range = range_of(problem);
    }
}

enum err_code problems_add_recordings(struct problems *problems,
                                      const char *dir,
                                      const char *names,
                                      struct err *err)
{
    struct str rest = str_from(names);
    struct str name = {};
    while (str_split_next(&rest, ',', &name)) {
        char *AUTO_FREE path = mem_printf("%s/%.*s.json", dir, STR_ARG(name));
        struct recording *recording = NULL;
        enum err_code code = recording_read(path, &recording, err);
        if (code == ERR_NOTFOUND) {
            continue;
        }
        if (code != ERR_OK) {
            return code;
        }
        *add(problems) = (struct problem){ .name = mem_strndup(name.ptr, name.len),
                                           .space = recording_space(recording),
                                           .least = recording_least(recording),
                                           .recording = recording,
                                           .guess = recording_guess(recording) };
    }
    return ERR_OK;
}

void problems_fini(struct problems *problems)
{
    for (size_t i = 0; i < problems->len; i++) {
        struct problem *problem = &problems->all[i];
        mem_free(problem->name);
        mem_free(problem->space);
        made_destroy(problem->made);
        recording_destroy(problem->recording);
        mem_free(problem->guess);
        mem_free(problem->table.radix);
        mem_free(problem->table.value);
        mem_free(problem->table.mean);
    }
    mem_free(problems->all);
}

const struct problem *problems_find(const struct problems *problems, const char *name)
{
    for (size_t i = 0; i < problems->len; i++) {
        if (strcmp(problems->all[i].name, name) == 0) {
            return &problems->all[i];
        }
    }
    return NULL;
}

const struct problem *problems_related(const struct problems *problems,
                                       const struct problem *problem)
{
    size_t prefix = strcspn(problem->name, "-") + 1;
    for (size_t i = 0; i < problems->len; i++) {
        const struct problem *other = &problems->all[i];
        if (other != problem && strncmp(other->name, problem->name, prefix) == 0) {
            return other;
        }
    }
    return NULL;
}

/* ---- reading tables ---- */

/* Indexes of choices: scikit-learn's defaults, a plain network with Adam's default
 * rate, and a residual cell. */
static double *table_guess(const char *space)
{
    static const struct {
        const char *space;
        double x[9];
    } guesses[] = { { "hpobench", { 4, 8, 0, 4, 4 } },
                    { "hpolib", { 0, 0, 2, 0, 0, 1, 1, 2, 2 } },
                    { "nasbench201", { 3, 0, 3, 1, 0, 1 } } };
    for (size_t i = 0; i < ARRAY_LEN(guesses); i++) {
        if (strcmp(space, guesses[i].space) == 0) {
            return mem_dup(guesses[i].x, sizeof guesses[i].x);
        }
    }
    return NULL;
}

static enum err_code
read_space(struct problem *problem, const json_t *params, struct err *err)
{
    struct table *table = &problem->table;
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(JSON_BYTES_MAX);
    table->dims = json_array_size(params);
    table->radix = mem_alloc_array(table->dims, sizeof *table->radix);
    table->rows = 1;
    for (size_t i = 0; i < table->dims; i++) {
        const json_t *param = json_array_get(params, i);
        const char *name = NULL;
        const char *kind = NULL;
        const json_t *choices = NULL;
        enum err_code code = json_get_str(param, "name", "param", &name, err);
        if (code == ERR_OK) {
            code = json_get_str(param, "kind", "param", &kind, err);
        }
        if (code == ERR_OK) {
            code = json_get_array(param, "choices", "param", &choices, err);
        }
        if (code != ERR_OK) {
            return code;
        }
        table->radix[i] = json_array_size(choices);
        table->rows *= json_array_size(choices);
        strbuf_addf(&text, "%s%s: {choice: ", i == 0 ? "{" : ", ", name);
        json_emit(choices, &text, false);
        strbuf_adds(&text, strcmp(kind, "cat") == 0 ? ", ordered: false}" : "}");
    }
    strbuf_adds(&text, "}");
    problem->space = strbuf_take(&text);
    return ERR_OK;
}

/* One line: its numbers to the front of the row, repeated where some are missing; the
 * row is NaN where all are, a configuration nobody trained. */
static enum err_code read_row(struct table *table, size_t row, struct str line)
{
    double *values = &table->value[row * table->seeds];
    struct str field = {};
    double sum = 0;
    size_t len = 0;
    for (size_t seed = 0; seed < table->seeds; seed++) {
        if (!str_split_next(&line, ',', &field)) {
            return ERR_INVALID;
        }
        field = str_trim(field);
        if (field.len == 0) {
            continue;
        }
        if (num_parse_f64(field, &values[len]) != ERR_OK) {
            return ERR_INVALID;
        }
        sum += values[len++];
    }
    for (size_t i = len; i < table->seeds; i++) {
        values[i] = len > 0 ? values[i - len] : (double)NAN;
    }
    table->mean[row] = len > 0 ? sum / (double)len : (double)NAN;
    return ERR_OK;
}

/* Fills value and mean with what the file says. */
static enum err_code read_rows(struct table *table, struct str text, struct err *err)
{
    struct str line = {};
    size_t row = 0;
    if (!str_split_next(&text, '\n', &line)) {
        return err_set(err, ERR_INVALID, "no header");
    }
    while (row < table->rows && str_split_next(&text, '\n', &line)) {
        if (read_row(table, row, line) != ERR_OK) {
            return err_set(err, ERR_INVALID, "line %zu: expected %zu numbers", row + 2,
                           table->seeds);
        }
        row++;
    }
    return row == table->rows
               ? ERR_OK
               : err_set(err, ERR_INVALID, "%zu rows, expected %zu", row, table->rows);
}

/* Turns values into distances from the best mean. */
static void measure_from_best(struct table *table, bool maximize)
{
    double sign = maximize ? -1.0 : 1.0;
    double best = HUGE_VAL;
    for (size_t row = 0; row < table->rows; row++) {
        best = fmin(best, sign * table->mean[row]);
    }
    for (size_t row = 0; row < table->rows; row++) {
        table->mean[row] = sign * table->mean[row] - best;
    }
    for (size_t i = 0; i < table->rows * table->seeds; i++) {
        table->value[i] = sign * table->value[i] - best;
    }
}

static enum err_code read_table(struct problem *problem,
                                const char *dir,
                                const json_t *spaces,
                                const json_t *entry,
                                struct err *err)
{
    struct table *table = &problem->table;
    const char *file = NULL;
    const char *space = NULL;
    const char *direction = NULL;
    const json_t *described = NULL;
    const json_t *params = NULL;
    int64_t seeds = 0;
    enum err_code code = json_get_str(entry, "file", "tables", &file, err);
    code = code == ERR_OK ? json_get_str(entry, "space", "tables", &space, err) : code;
    code = code == ERR_OK ? json_get_i64(entry, "seeds", "tables", &seeds, err) : code;
    code = code == ERR_OK ? json_get_object(spaces, space, "spaces", &described, err)
                          : code;
    code = code == ERR_OK ? json_get_str(described, "direction", space, &direction, err)
                          : code;
    code = code == ERR_OK ? json_get_array(described, "params", space, &params, err)
                          : code;
    code = code == ERR_OK ? read_space(problem, params, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    problem->name = mem_strndup(file, strcspn(file, "."));
    problem->guess = table_guess(space);
    table->seeds = (size_t)seeds;
    table->value = mem_alloc_array(table->rows * table->seeds, sizeof *table->value);
    table->mean = mem_alloc_array(table->rows, sizeof *table->mean);
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(FILE_BYTES_MAX);
    char *AUTO_FREE path = fsx_path_join(dir, file);
    code = fsx_read_file(path, &text, err);
    if (code == ERR_OK && read_rows(table, strbuf_str(&text), err) != ERR_OK) {
        code = err_wrap(err, "%s", path);
    }
    measure_from_best(table, strcmp(direction, "maximize") == 0);
    return code;
}

enum err_code
problems_add_tables(struct problems *problems, const char *dir, struct err *err)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(FILE_BYTES_MAX);
    char *AUTO_FREE path = fsx_path_join(dir, "tables.json");
    json_t *AUTO_JSON doc = NULL;
    const json_t *spaces = NULL;
    const json_t *tables = NULL;
    enum err_code code = fsx_read_file(path, &text, err);
    code = code == ERR_OK ? json_parse(strbuf_cstr(&text), text.len, &doc, err) : code;
    code = code == ERR_OK ? json_get_object(doc, "spaces", "", &spaces, err) : code;
    code = code == ERR_OK ? json_get_array(doc, "tables", "", &tables, err) : code;
    for (size_t i = 0; code == ERR_OK && i < json_array_size(tables); i++) {
        code = read_table(add(problems), dir, spaces, json_array_get(tables, i), err);
    }
    return code;
}
