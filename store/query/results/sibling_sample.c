/* SPDX-License-Identifier: Apache-2.0 */
/* sibling_sample.c – groups some siblings, to tell a search from repetitions without
 * reading all its runs. */
#include "store/query/results/results.h"

/* Neighbours, so that folds which repeat are seen to. */
#define FIRST_SIBLINGS 24
#define LAST_SIBLINGS  8

static struct run_table
read_siblings(struct db *db, const uint64_t *runs, size_t len, size_t first)
{
    struct run_table results = { .has_over = false };
    for (size_t i = 0; i < len; i++) {
        if (i >= first && i + LAST_SIBLINGS < len) {
            continue;
        }
        struct result_run *run = run_table_add_run(&results, NULL);
        struct stmt *row = stmt_of(db, SQL_MEMBER_ROW, runs[i]);
        run->name = mem_strdup(stmt_next(row) ? text_or(col_text(row, 1), "") : "");
        stmt_end(row);
        run->key = runs[i];
        run->counts = true;
        result_params_read(db, &results, run);
    }
    run_table_group(&results);
    return results;
}

struct run_table siblings_sample(struct db *db, const uint64_t *runs, size_t len)
{
    return read_siblings(db, runs, len, FIRST_SIBLINGS);
}

bool siblings_only_look_alike(struct db *db, const uint64_t *runs, size_t len)
{
    AUTO_RUN_TABLE struct run_table all = read_siblings(db, runs, len, len);
    const struct result_param *name = run_table_param(&all, RESULT_RUN_NAME);
    const struct result_param *commit = run_table_param(&all, RESULT_COMMIT);
    return name->values.len + commit->values.len > 0;
}

static bool runs_are_splits(struct db *db, const uint64_t *runs, size_t len)
{
    uint64_t first = stmt_u64(stmt_of(db, SQL_SPLIT_OF, runs[0]));
    bool differ = false;
    for (size_t i = 0; i < len; i++) {
        uint64_t split = stmt_u64(stmt_of(db, SQL_SPLIT_OF, runs[i]));
        if (split == DATA_PHASE_NONE) {
            return false;
        }
        differ = differ || split != first;
    }
    return differ;
}

static bool have_other_values(const struct configuration *a,
                              const struct configuration *b)
{
    bool found = false;
    for (size_t i = 0; i < a->values.len && !found; i++) {
        const struct result_value *other =
            value_list_find(&b->values, a->values.ptr[i]->param);
        found = other != NULL && other != a->values.ptr[i];
    }
    return found;
}

/* Different models report the same metric. The steps of a pipeline do not, and the
 * final fit beside some folds has no number. */
static bool
are_rivals(struct db *db, const struct configuration *a, const struct configuration *b)
{
    const struct result_run *one = a->runs.ptr[0];
    const struct result_run *other = b->runs.ptr[0];
    if (have_other_values(a, b)) {
        return true;
    }
    struct stmt *row = stmt_of(db, SQL_RUNS_SHARE_METRIC, one->key);
    bind_u64(row, other->key);
    return stmt_u64(row) != 0 && (one->fold == NULL) == (other->fold == NULL);
}

static bool sample_has_rivals(struct db *db, const uint64_t *runs, size_t len)
{
    AUTO_RUN_TABLE struct run_table sample = siblings_sample(db, runs, len);
    const configuration_list *all = &sample.configurations;
    bool found = false;
    for (size_t i = 1; i < all->len && !found; i++) {
        for (size_t k = 0; k < i && !found; k++) {
            found = are_rivals(db, all->ptr[i], all->ptr[k]);
        }
    }
    return found;
}

/* In most searches, the first two runs show it. */
bool siblings_are_rivals(struct db *db, const uint64_t *runs, size_t len)
{
    return len > 1
           && (sample_has_rivals(db, runs, 2) || sample_has_rivals(db, runs, len))
           && !runs_are_splits(db, runs, len);
}
