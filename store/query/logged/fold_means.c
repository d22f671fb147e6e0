/* SPDX-License-Identifier: Apache-2.0 */
/* fold_means.c – gives a run the metrics of its folds that it lacks itself, as means.
 */
#include "store/query/logged/logged.h"

#include <math.h>

#include "store/query/results/results.h"
#include "store/track/run_set.h"

/* So many children tell folds from a search, whose other children need not be read. */
#define CHILDREN_SAMPLED 16
/* In a larger set, the parents are taken from the index. */
#define RUNS_ASKED_MAX 1000

typedef VEC(uint64_t) key_list;

static key_list read_keys(struct stmt *row)
{
    key_list keys = {};
    while (stmt_next(row)) {
        vec_push(&keys, col_u64(row, 0));
    }
    return keys;
}

/* The run's metrics; with `only`, at most that one. */
static key_list metrics_of(struct db *db, uint64_t run, int64_t only)
{
    struct stmt *row =
        stmt_of(db, only != 0 ? SQL_LATEST_KEY_OF_RUN : SQL_LATEST_KEYS_OF_RUN, run);
    if (only != 0) {
        bind_i64(row, only);
    }
    return read_keys(row);
}

/* `chosen` has a bit for each of the children. */
static bool
are_folds(struct db *db, uint64_t parent, const key_list *children, uintptr_t chosen)
{
    uint64_t runs[CHILDREN_SAMPLED] = {};
    size_t len = 0;
    for (size_t i = 0; i < children->len; i++) {
        if ((chosen >> i & 1) != 0) {
            runs[len++] = children->ptr[i];
        }
    }
    /* A single child is no series of folds, unless the others have failed. */
    return len > 1 ? !siblings_are_rivals(db, runs, len)
                   : stmt_u64(stmt_of(db, SQL_FAILED_FOLDS, parent)) != 0;
}

static key_list sample_children(struct db *db, uint64_t run)
{
    struct stmt *row = stmt_of(db, SQL_FIRST_FOLDS, run);
    bind_i64(row, CHILDREN_SAMPLED);
    return read_keys(row);
}

bool run_has_folds(struct db *db, uint64_t run)
{
    AUTO_VEC key_list children = sample_children(db, run);
    return are_folds(db, run, &children, UINTPTR_MAX);
}

struct map_u64 fold_metrics(struct db *db, uint64_t run, int64_t only)
{
    AUTO_VEC key_list children = sample_children(db, run);
    CLEANUP(map_u64_fini) struct map_u64 holders = {};
    CLEANUP(map_u64_fini) struct map_u64 verdicts = {};
    struct map_u64 found = {};
    for (size_t i = 0; i < children.len; i++) {
        AUTO_VEC key_list keys = metrics_of(db, children.ptr[i], only);
        CLEANUP(map_u64_fini)
        struct map_u64 repeated =
            only == 0 ? repeated_params(db, children.ptr[i]) : (struct map_u64){};
        for (size_t k = 0; k < keys.len; k++) {
            if (map_u64_has(&repeated, keys.ptr[k])) {
                continue;
            }
            uintptr_t others = (uintptr_t)map_u64_get(&holders, keys.ptr[k]);
            map_u64_set(&holders, keys.ptr[k], map_number(others | (uintptr_t)1 << i));
        }
    }
    uint64_t key = 0;
    void *bits = nullptr;
    for (size_t at = 0; map_u64_next(&holders, &at, &key, &bits);) {
        uintptr_t chosen = (uintptr_t)bits;
        if (!map_u64_has(&verdicts, chosen)) {
            map_u64_set(&verdicts, chosen,
                        map_number(are_folds(db, run, &children, chosen)));
        }
        AUTO_VEC key_list own = metrics_of(db, run, (int64_t)key);
        if (own.len == 0 && map_u64_get(&verdicts, chosen) != nullptr) {
            map_u64_set(&found, key, nullptr);
        }
    }
    return found;
}

/* The runs that an analysis ranks this one among. *cache owns them, and keeps those of
 * every search, because the runs of several come in any order. */
static struct members *siblings_of(struct db *db, uint64_t run, struct members **cache)
{
    uint64_t parent = stmt_u64(stmt_of(db, SQL_RUN_PARENT_OF, run));
    enum subject_kind kind = parent != 0 ? SUBJECT_RUN : SUBJECT_EXPERIMENT;
    uint64_t key = parent != 0 ? parent : stmt_u64(stmt_of(db, SQL_SUBJECT_RUN, run));
    struct members *found = *cache;
    while (found != nullptr && (found->kind != kind || found->key != key)) {
        found = found->next;
    }
    if (found == nullptr) {
        found = members_read(db, kind, key);
        found->next = *cache;
        *cache = found;
    }
    return found;
}

struct mean_reader {
    struct db *db;
    struct members *siblings; /* borrowed; NULL: read them into the cache */
    struct members *cache;
};

/* It has no folds if the analysis of the run's siblings leaves it out, as its failed
 * folds were not repeated. */
static struct run_summary
read_mean(struct mean_reader *reader, uint64_t run, const char *metric)
{
    struct db *db = reader->db;
    if (stmt_u64(stmt_of(db, SQL_FAILED_FOLDS, run)) != 0) {
        struct members *siblings = reader->siblings != nullptr
                                       ? reader->siblings
                                       : siblings_of(db, run, &reader->cache);
        size_t row = columns_row_of_run(&siblings->columns, run);
        if (row < siblings->columns.rows
            && members_metric(db, siblings, metric)->folds[row] == 0) {
            return (struct run_summary){};
        }
    }
    return parent_value(db, run, search_name(db, metric)).folds;
}

bool fold_mean_read(struct db *db,
                    struct members **cache,
                    uint64_t run,
                    const char *metric,
                    double *out)
{
    int64_t key = search_name(db, metric);
    CLEANUP(map_u64_fini)
    struct map_u64 found = key != 0 ? fold_metrics(db, run, key) : (struct map_u64){};
    if (map_u64_len(&found) == 0) {
        return false;
    }
    struct mean_reader reader = { .db = db, .cache = *cache };
    struct run_summary folds = read_mean(&reader, run, metric);
    *cache = reader.cache;
    *out = folds.len > 0 ? folds.value : (double)NAN;
    return true;
}

void fold_means_overlay(struct db *db,
                        const struct run_set *set,
                        const char *metric,
                        search_value_fn *visit,
                        void *ctx)
{
    int64_t key = search_name(db, metric);
    bool is_small = set->runs.len <= RUNS_ASKED_MAX;
    AUTO_VEC key_list parents =
        is_small ? (key_list){} : read_keys(stmt_use(db, SQL_ALL_PARENTS));
    struct members *cache = nullptr;
    for (size_t i = 0; key != 0 && i < (is_small ? set->runs.len : parents.len); i++) {
        uint64_t run = is_small ? set->runs.ptr[i] : parents.ptr[i];
        double mean = 0;
        if (run_set_has(set, run) && fold_mean_read(db, &cache, run, metric, &mean)
            && !isnan(mean)) {
            visit(ctx, run_set_find(set, run), mean);
        }
    }
    members_destroy(cache);
}

void put_fold_means(struct db *db,
                    struct members *siblings,
                    struct members **cache,
                    json_t *object,
                    uint64_t run)
{
    CLEANUP(map_u64_fini) struct map_u64 keys = fold_metrics(db, run, 0);
    struct mean_reader reader = { .db = db, .siblings = siblings, .cache = *cache };
    uint64_t key = 0;
    void *unused = nullptr;
    for (size_t at = 0; map_u64_next(&keys, &at, &key, &unused);) {
        struct stmt *row = stmt_of(db, SQL_NAME_OF_KEY, key);
        AUTO_FREE char *name = mem_strdup(stmt_next(row) ? col_text(row, 0) : "");
        stmt_end(row);
        struct run_summary folds = read_mean(&reader, run, name);
        if (folds.len > 0) {
            put_named(json_object_get(object, "metrics"), name, json_f64(folds.value));
        }
    }
    *cache = reader.cache;
}
