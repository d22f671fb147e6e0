/* SPDX-License-Identifier: Apache-2.0 */
/* restored_params.c – compares trials that start from one checkpoint. */
#include "store/query/restored_params.h"

#include <math.h>

#include "base/glob.h"
#include "base/json_reader.h"
#include "core/spec/spec_continue.h"
#include "store/query/population.h"

/* A program that ignores a parameter does so from its first trials on. */
#define TRIALS_CHECKED 32
/* Coarser curves, as of an accuracy, may be equal by chance. */
#define CURVE_RESOLUTION_MAX 1e-3
/* These may end a training, without changing its curve. */
#define LENGTH_PARAMS "*epoch* *step* *iter* *rounds *patience*"

#define REMEDY "set the value again after loading the optimizer and the scheduler"

static bool is_learning_rate(struct str name)
{
    return str_eq_nocase_c(name, "lr") || str_eq_nocase_c(name, "learning_rate")
           || str_starts(name, STR_LIT("lr-")); /* Lightning adds the optimizer */
}

/* "train/lr" and "optim.lr" are both "lr". */
static struct str last_part(const char *name)
{
    const char *base = text_base_name(name);
    return str_from(strrchr(base, '.') != NULL ? strrchr(base, '.') + 1 : base);
}

static bool reports_param(const char *metric, const char *param)
{
    return str_eq(last_part(metric), last_part(param))
           || (is_learning_rate(last_part(metric))
               && is_learning_rate(last_part(param)));
}

/* The unit of its last digit, since the program may have printed it rounded. */
static double resolution_of(double value)
{
    double unit = pow(10, floor(log10(fabs(value))));
    while (unit > 1e-6 * fabs(value) && fabs(remainder(value, unit)) > 1e-6 * unit) {
        unit /= 10;
    }
    return unit;
}

static json_t *params_of(struct store_reader *reader, uint64_t run)
{
    AUTO_JSON json_t *trial = json_object();
    put_chosen_params(reader, trial, run);
    return json_incref(json_object_get(trial, "params"));
}

/* `row` gives the metrics that both runs report alike. If one of them is a parameter in
 * which they differ, returns "was given …, but reports …"; owned. */
static char *find_unchanged(struct store_reader *reader,
                            struct stmt *row,
                            uint64_t run,
                            uint64_t other)
{
    AUTO_JSON json_t *own = params_of(reader, run);
    AUTO_JSON json_t *old = params_of(reader, other);
    char *text = nullptr;
    while (text == nullptr && stmt_next(row)) {
        const char *name = nullptr;
        const json_t *given = nullptr;
        double reported = col_f64(row, 1);
        json_object_foreach(own, name, given)
        {
            double change =
                json_number_value(given) / json_number_value(json_object_get(old, name))
                - 1;
            if (text == nullptr && reports_param(col_text(row, 0), name)
                && isfinite(change)
                && fabs(change * reported) >= resolution_of(reported)) {
                text = mem_printf("was given %s = %g, but reports %s = %g", name,
                                  json_number_value(given), col_text(row, 0), reported);
            }
        }
    }
    stmt_end(row);
    return text;
}

static struct stmt *
compare_runs(struct store_reader *reader, enum sql_id sql, uint64_t run, uint64_t other)
{
    struct stmt *row = stmt_of(&reader->db, sql, run);
    bind_u64(row, other);
    return row;
}

/* The source continues too, so both report the same steps. A scheduler changes their
 * values alike, and equal ones show that the copy's parameter has no effect. */
static char *check_copies(struct store_reader *reader, uint64_t sweep)
{
    struct stmt *row = stmt_of(&reader->db, SQL_COPIES, sweep);
    char *text = nullptr;
    for (int i = 0; i < TRIALS_CHECKED && text == nullptr && stmt_next(row); i++) {
        uint64_t copy = col_u64(row, 0);
        uint64_t source = member_source(reader, copy);
        AUTO_FREE char *found = find_unchanged(
            reader, compare_runs(reader, SQL_SAME_AS_SOURCE, copy, source), copy,
            source);
        if (found != nullptr) {
            text = mem_printf(
                "trial %u %s, like the trial that it copies: its checkpoint "
                "restores the old value, so mutations have no effect; " REMEDY,
                col_u32(row, 1), found);
        }
    }
    stmt_end(row);
    return text;
}

struct branch {
    uint64_t run, source;
    uint32_t number;
};

/* The first parameter in which two branches with one curve differ; owned, or NULL. */
static char *find_ineffective(struct store_reader *reader,
                              struct branch a,
                              struct branch b,
                              int64_t first_step)
{
    struct stmt *row = compare_runs(reader, SQL_SAME_CURVE, a.run, b.run);
    bind_i64(row, first_step);
    bool is_same = false;
    while (stmt_next(row)) {
        double value = col_f64(row, 0);
        is_same |= resolution_of(value) < CURVE_RESOLUTION_MAX * fabs(value);
    }
    AUTO_JSON json_t *own = params_of(reader, a.run);
    AUTO_JSON json_t *other = params_of(reader, b.run);
    const char *name = nullptr;
    const json_t *value = nullptr;
    json_object_foreach(own, name, value)
    {
        if (is_same && !json_equal(value, json_object_get(other, name))
            && !glob_match_any(LENGTH_PARAMS, name)) {
            return mem_strdup(name);
        }
    }
    return nullptr;
}

/* `before` is the previous trial. */
static char *check_branch(struct store_reader *reader,
                          struct branch own,
                          struct branch before,
                          const struct trial_source *source)
{
    bool has_sibling = before.run != 0 && before.source == own.source;
    AUTO_FREE char *found = find_unchanged(
        reader, compare_runs(reader, SQL_STAYS_AS_SOURCE, own.run, own.source), own.run,
        own.source);
    if (found == nullptr && has_sibling) {
        found = find_unchanged(
            reader, compare_runs(reader, SQL_SAME_SERIES, own.run, before.run), own.run,
            before.run);
    }
    if (found != nullptr) {
        return mem_printf(
            "trial %u %s: the checkpoint of %s restores the old value, so "
            "the new one has no effect; " REMEDY,
            own.number, found, source->name);
    }
    found = has_sibling ? find_ineffective(reader, own, before, source->next_step)
                        : nullptr;
    return found == nullptr
               ? nullptr
               : mem_printf(
                   "trials %u and %u have the same curve, so their %s has no "
                   "effect: the checkpoint of %s may restore the old value; " REMEDY,
                   before.number, own.number, found, source->name);
}

/* Only a source with steps is trained further; other programs load no optimizer. */
static char *check_branches(struct store_reader *reader,
                            uint64_t sweep,
                            const struct continue_spec *spec)
{
    struct branch before = {};
    char *text = nullptr;
    for (uint32_t i = 0; i < TRIALS_CHECKED && i < spec->sources.len && text == nullptr;
         i++) {
        const struct trial_source *source = &spec->sources.ptr[i];
        uint8_t uuid[16];
        uuid_from_hex(source->run, uuid);
        struct stmt *row = stmt_of(&reader->db, SQL_BRANCH, sweep);
        bind_i64(row, i);
        bind_blob(row, uuid, sizeof uuid);
        if (source->next_step > 0 && stmt_next(row)) {
            struct branch own = { col_u64(row, 0), col_u64(row, 1), i };
            text = check_branch(reader, own, before, source);
            before = own;
        }
        stmt_end(row);
    }
    return text;
}

char *
restored_param_warning(struct store_reader *reader, uint64_t sweep, const char *text)
{
    AUTO_CONTINUE_SPEC struct continue_spec *spec = continue_spec_stored(text);
    return spec != nullptr ? check_branches(reader, sweep, spec)
                           : check_copies(reader, sweep);
}
