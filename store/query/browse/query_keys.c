/* SPDX-License-Identifier: Apache-2.0 */
/* query_keys.c – the `keys` query: the names of the parameters, metrics and tags in a
 * selection, most useful first.
 *
 * A sample of the runs shows the common names, which decides their order. The indexes
 * then supply the names that the sample lacks, and settle whether a parameter varies,
 * so both are exact. If that takes long because most entries belong to other runs, the
 * sample is extended to all runs instead. */

#include <stdlib.h>

#include "base/base.h"
#include "base/minmax.h"
#include "core/metric_name.h"
#include "store/query/browse/arguments.h"
#include "store/query/browse/browse.h"

#define KEYS_DEFAULT 200
#define SAMPLE_RUNS  256
/* The sample ends earlier if its runs have many names each. */
#define SAMPLE_ROWS 50000
/* Steps of SQLite for searching the indexes; reading a run takes about as many. */
#define PROBE_STEPS_PER_RUN 200
/* A prime, so that its multiples visit each position once, in a scattered order. */
#define SAMPLE_STRIDE UINT64_C(2654435761)

struct key {
    int64_t id;
    char *name;        /* NULL: it does not match `q` */
    char *first_value; /* of a parameter */
    bool varies;
    size_t runs;    /* in the sample */
    size_t repeats; /* of these runs, those in which a metric repeats a parameter */
    int priority;
};

struct key_finder {
    const struct selection *selection;
    const struct run_set *runs;
    enum filter_entity entity;
    const char *query;     /* part of the name */
    const char *objective; /* the metric to list first; NULL: none */
    size_t sampled;        /* runs */
    struct map_u64 keys;   /* owned, by id */
};

static void key_destroy(struct key *key)
{
    mem_free(key->name);
    mem_free(key->first_value);
    mem_free(key);
}

/* `value` is NULL unless it is a parameter. */
static struct key *note_key(struct key_finder *finder, int64_t id, const char *value)
{
    struct key *key = map_u64_get(&finder->keys, (uint64_t)id);
    if (key == NULL) {
        key = mem_alloc(sizeof *key);
        *key = (struct key){ .id = id, .first_value = mem_strdup(value) };
        map_u64_set(&finder->keys, (uint64_t)id, key);
    } else if (value != NULL && !key->varies) {
        key->varies = strcmp(key->first_value, value) != 0;
    }
    return key;
}

static uint64_t sampled_run(const struct run_set *runs, size_t n)
{
    return runs->runs.ptr[n * SAMPLE_STRIDE % runs->runs.len];
}

static void note_fold_metrics(struct key_finder *finder, uint64_t run)
{
    CLEANUP(map_u64_fini)
    struct map_u64 keys = fold_metrics(finder->selection->db, run, 0);
    uint64_t id = 0;
    void *unused = nullptr;
    for (size_t at = 0; map_u64_next(&keys, &at, &id, &unused);) {
        note_key(finder, (int64_t)id, nullptr)->runs++;
    }
}

static void extend_sample(struct key_finder *finder, size_t runs_max, size_t rows_max)
{
    enum sql_id sql = finder->entity == FILTER_PARAM    ? SQL_BROWSE_PARAM_KEYS
                      : finder->entity == FILTER_METRIC ? SQL_BROWSE_METRIC_KEYS
                                                        : SQL_BROWSE_TAG_KEYS;
    size_t end = MIN_OF(finder->runs->runs.len, runs_max);
    for (size_t rows = 0; finder->sampled < end && rows < rows_max; finder->sampled++) {
        uint64_t run = sampled_run(finder->runs, finder->sampled);
        struct map_u64 CLEANUP(map_u64_fini) repeated =
            finder->entity == FILTER_METRIC
                ? repeated_params(finder->selection->db, run)
                : (struct map_u64){};
        struct stmt *row = stmt_of(finder->selection->db, sql, run);
        for (; stmt_next(row); rows++) {
            struct key *key = note_key(finder, col_i64(row, 0), col_text(row, 1));
            key->runs++;
            key->repeats += map_u64_has(&repeated, col_u64(row, 0)) ? 1 : 0;
        }
        if (finder->entity == FILTER_METRIC && finder->sampled < SAMPLE_RUNS) {
            note_fold_metrics(finder, run);
        }
    }
}

/* ---- the indexes ---- */

static struct stmt open_entries(const struct key_finder *finder, const char *direction)
{
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    sql_add(&sql, "SELECT x.run, x.value");
    search_add_index(&sql, &finder->selection->search, finder->entity, 0);
    if (finder->entity == FILTER_PARAM) {
        strbuf_addf(&sql.text, " ORDER BY x.as_number %s, x.value %s", direction,
                    direction);
    }
    return sql_open(&sql, finder->selection->db);
}

/* Notes the first index entry of a name that belongs to the selection, if any. */
static bool probe_name(struct key_finder *finder, struct stmt *entries, int64_t id)
{
    stmt_again(entries);
    bind_i64(entries, id);
    while (stmt_next(entries)) {
        if (run_set_has(finder->runs, col_u64(entries, 0))) {
            note_key(finder, id,
                     finder->entity == FILTER_PARAM ? col_text(entries, 1) : NULL);
            return true;
        }
    }
    return false;
}

static struct stmt *matching_names(const struct key_finder *finder)
{
    struct stmt *names = stmt_use(finder->selection->db, SQL_BROWSE_NAMES);
    bind_text(names, finder->query);
    return names;
}

/* A parameter varies if its least and greatest values differ. False: too slow. */
static bool probe_names(struct key_finder *finder)
{
    struct db *db = finder->selection->db;
    AUTO_VEC VEC(int64_t) ids = {};
    for (struct stmt *names = matching_names(finder); stmt_next(names);) {
        vec_push(&ids, col_i64(names, 0));
    }
    AUTO_STMT struct stmt ascending = open_entries(finder, "ASC");
    AUTO_STMT struct stmt descending = open_entries(finder, "DESC");
    db_limit(db, PROBE_STEPS_PER_RUN * (int64_t)(finder->runs->runs.len + ids.len));
    for (size_t i = 0; i < ids.len && db_ok(db); i++) {
        const struct key *key = map_u64_get(&finder->keys, (uint64_t)ids.ptr[i]);
        bool param = finder->entity == FILTER_PARAM;
        if ((key == NULL || (param && !key->varies))
            && probe_name(finder, &ascending, ids.ptr[i]) && param) {
            probe_name(finder, &descending, ids.ptr[i]);
        }
    }
    return search_end_limit(db);
}

/* ---- the lists ---- */

/* Trials have most tags of their sweep. */
static bool is_inherited(const struct key_finder *finder, const char *name)
{
    struct db *db = finder->selection->db;
    uint64_t parent = finder->selection->search.parent;
    if (finder->entity != FILTER_TAG || parent == 0 || finder->runs->runs.len == 0
        || !search_tag_inherits(name)) {
        return false;
    }
    struct stmt *row = stmt_of(db, SQL_SWEEP_HAS_TAG, parent);
    bind_text(row, name);
    return stmt_i64(row, 0) != 0;
}

/* A metric that only repeats a parameter is found by a search for its name. */
static bool is_listed(const struct key_finder *finder, const struct key *key)
{
    return key->repeats == 0 || key->repeats < key->runs || finder->query[0] != '\0';
}

/* Lower comes first. */
static int priority_of(const struct key_finder *finder, const struct key *key)
{
    struct str name = str_from(key->name);
    if (finder->entity == FILTER_PARAM) {
        return key->varies ? 0 : 1;
    }
    if (finder->entity == FILTER_TAG) {
        return str_starts(name, STR_LIT("mlflow."))
               || str_starts(name, STR_LIT("winnow."));
    }
    if (finder->objective != NULL && str_eq_c(name, finder->objective)) {
        return -1;
    }
    return str_starts(name, STR_LIT("system/"))
               ? 2
               : metric_role_of(name) == METRIC_ROLE_AUXILIARY;
}

/* Then the more common first, then in the order of first use. */
static int compare_keys(const void *a, const void *b)
{
    const struct key *one = a;
    const struct key *other = b;
    return one->priority != other->priority ? one->priority - other->priority
           : one->runs != other->runs       ? (one->runs > other->runs ? -1 : 1)
                                      : (one->id > other->id) - (one->id < other->id);
}

/* Gives whether there are more than `limit`. */
static bool push_keys(struct key_finder *finder, size_t limit, json_t *list)
{
    AUTO_VEC VEC(struct key) found = {}; /* shallow copies */
    for (struct stmt *names = matching_names(finder); stmt_next(names);) {
        struct key *key = map_u64_get(&finder->keys, col_u64(names, 0));
        if (key == NULL && is_inherited(finder, col_text(names, 1))) {
            key = note_key(finder, col_i64(names, 0), NULL);
        }
        if (key != NULL && is_listed(finder, key)) {
            key->name = mem_strdup(col_text(names, 1));
            key->priority = priority_of(finder, key);
            vec_push(&found, *key);
        }
    }
    if (found.len > 0) {
        qsort(found.ptr, found.len, sizeof *found.ptr, compare_keys);
    }
    for (size_t i = 0; i < found.len && i < limit; i++) {
        json_t *item = json_object_with("name", found.ptr[i].name);
        json_push(list, item);
        if (finder->entity == FILTER_PARAM) {
            json_put_bool(item, "varies", found.ptr[i].varies);
        }
    }
    return found.len > limit;
}

static bool list_keys(struct key_finder finder, size_t limit, json_t *result)
{
    extend_sample(&finder, SAMPLE_RUNS, SAMPLE_ROWS);
    if (finder.sampled < finder.runs->runs.len && !probe_names(&finder)) {
        extend_sample(&finder, SIZE_MAX, SIZE_MAX);
    }
    json_t *list = put_array(result, browse_entity_name(finder.entity));
    bool truncated = push_keys(&finder, limit, list);
    map_u64_destroy_all(&finder.keys, key_destroy);
    return truncated;
}

static struct objective_choice choose_objective(const struct selection *selection,
                                                const struct run_set *runs)
{
    uint64_t sample[32];
    const struct search *search = &selection->search;
    struct choice_scope scope = {
        .parent = search->parent,
        .experiment = search->experiments.len == 1 ? search->experiments.ptr[0] : -1,
        .runs = sample,
    };
    for (; scope.runs_len < ARRAY_LEN(sample) && scope.runs_len < runs->runs.len;
         scope.runs_len++) {
        sample[scope.runs_len] = sampled_run(runs, scope.runs_len);
    }
    return objective_choose(selection->db, &scope, NULL, NULL);
}

json_t *query_keys(struct store_reader *reader, struct json_reader *args)
{
    static const enum filter_entity entities[] = { FILTER_PARAM, FILTER_METRIC,
                                                   FILTER_TAG };
    AUTO_SELECTION struct selection selection = selection_read(reader, args);
    struct key_finder finder = { .selection = &selection, .query = "" };
    int64_t limit = KEYS_DEFAULT;
    json_read_opt_str(args, "q", &finder.query);
    json_read_opt_i64(args, "limit", &limit);
    if (limit < 0) {
        json_reader_fail(args, ERR_INVALID, "limit: must not be negative");
    }
    AUTO_RUN_SET struct run_set runs = selection_runs(&selection);
    AUTO_OBJECTIVE_CHOICE struct objective_choice choice =
        choose_objective(&selection, &runs);
    finder.runs = &runs;
    finder.objective = choice.metric;
    json_t *result = json_object();
    bool truncated = false;
    for (size_t i = 0; i < ARRAY_LEN(entities); i++) {
        finder.entity = entities[i];
        truncated = list_keys(finder, (size_t)limit, result) || truncated;
    }
    json_put_bool(result, "truncated", truncated);
    return result;
}
