/* SPDX-License-Identifier: Apache-2.0 */
/* population.c – follows copies to their sources, which their tags name. */
#include "store/query/population.h"

#include "base/json_reader.h"
#include "core/spec/population.h"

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

uint64_t member_source(struct store_reader *reader, uint64_t run)
{
    AUTO_JSON json_t *members = json_array();
    return prepend_member(reader, members, run);
}
