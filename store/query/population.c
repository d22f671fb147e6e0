/* SPDX-License-Identifier: Apache-2.0 */
/* population.c – follows copies to their sources, which their tags name. */
#include "store/query/population.h"

#include <math.h>

#include "base/json_reader.h"
#include "core/spec/population.h"

/* A program that ignores a parameter does so from its first copies on. */
#define COPIES_CHECKED 32

/* Columns of SQL_MEMBER. */
enum column {
    COL_NUMBER,
    COL_UUID,
    COL_SOURCE,
    COL_SOURCE_STEP,
    COL_FIRST_STEP
};

/* Adds the trial before the others, and returns its source; 0: it has none. */
static uint64_t
prepend_member(struct store_reader *reader, json_t *members, uint64_t run)
{
    struct joined_range attempts = joined_range(&reader->db, run);
    struct stmt *row = stmt_of(&reader->db, SQL_MEMBER, run);
    bind_i64(row, attempts.from);
    if (!stmt_next(row)) {
        return 0;
    }
    json_t *member = json_object();
    uint64_t source = col_u64(row, COL_SOURCE);
    put_col_i64(member, "trial", row, COL_NUMBER);
    put_col_uuid(member, "run_id", row, COL_UUID);
    put_col_i64(member, "source_step", row, COL_SOURCE_STEP);
    put_col_i64(member, "first_step", row, COL_FIRST_STEP);
    stmt_end(row);
    put_chosen_params(reader, member, run);
    IGNORE_ERR(json_array_insert_new(members, 0, member), "the index is valid");
    return source < run ? source : 0; /* users can edit tags */
}

void put_schedule(struct store_reader *reader, json_t *object, uint64_t run)
{
    AUTO_JSON json_t *members = json_array();
    while (run != 0) {
        run = prepend_member(reader, members, run);
    }
    if (json_array_size(members) > 1) {
        json_put(object, "schedule", mem_take(&members));
    }
}

bool has_population(const struct subject *subject)
{
    struct stmt *row = stmt_of(&subject->reader->db, SQL_SWEEP_TEXT_OF, subject->run);
    bool found = stmt_next(row) && spec_text_has_population(col_text(row, 0));
    stmt_end(row);
    return found;
}

void put_best_member(struct store_reader *reader,
                     const struct columns *columns,
                     size_t row,
                     json_t *findings)
{
    json_put_i64(findings, "trial", columns->numbers[row]);
    put_schedule(reader, findings, columns->runs[row]);
}

void clear_copies(const struct subject *subject,
                  const struct columns *columns,
                  bool *rows)
{
    struct stmt *row = stmt_of(&subject->reader->db, SQL_COPIES, subject->run);
    while (stmt_next(row)) {
        rows[columns_row(columns, col_u32(row, 1))] = false; /* or the spare element */
    }
}

/* ---- parameters that a checkpoint restores ---- */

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

/* The source continues too, so both report the same steps. A scheduler changes their
 * values alike, and equal ones show that the copy's parameter has no effect. */
static char *compare_with_source(struct store_reader *reader, uint64_t copy)
{
    AUTO_JSON json_t *pair = json_array();
    uint64_t source = prepend_member(reader, pair, copy);
    prepend_member(reader, pair, source);
    const json_t *old = json_object_get(json_array_get(pair, 0), "params");
    json_t *new = json_object_get(json_array_get(pair, 1), "params");
    char *text = NULL;
    struct stmt *row = stmt_of(&reader->db, SQL_SAME_AS_SOURCE, copy);
    bind_u64(row, source);
    while (text == NULL && stmt_next(row)) {
        const char *name = NULL;
        const json_t *given = NULL;
        double reported = col_f64(row, 1);
        json_object_foreach(new, name, given)
        {
            double change =
                json_number_value(given) / json_number_value(json_object_get(old, name))
                - 1;
            if (text == NULL && reports_param(col_text(row, 0), name)
                && isfinite(change)
                && fabs(change * reported) >= resolution_of(reported)) {
                text = mem_printf(
                    "trial %lld was given %s = %g, but reports %s = %g, like trial "
                    "%lld, "
                    "which it copies: its checkpoint restores the old value, so "
                    "mutations have no effect; set the value again after loading the "
                    "optimizer and the scheduler",
                    json_int(json_array_get(pair, 1), "trial"), name,
                    json_number_value(given), col_text(row, 0), reported,
                    json_int(json_array_get(pair, 0), "trial"));
            }
        }
    }
    stmt_end(row);
    return text;
}

char *restored_param_warning(struct store_reader *reader, uint64_t sweep)
{
    struct stmt *row = stmt_of(&reader->db, SQL_COPIES, sweep);
    char *text = NULL;
    for (int i = 0; i < COPIES_CHECKED && text == NULL && stmt_next(row); i++) {
        text = compare_with_source(reader, col_u64(row, 0));
    }
    stmt_end(row);
    return text;
}
