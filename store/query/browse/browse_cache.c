/* SPDX-License-Identifier: Apache-2.0 */
/* browse_cache.c – one cache for each reader, for the scope that it served last. */
#include "store/query/browse/browse.h"

#include "base/base.h"

/* The top level, the flat list, and two expanded rows. */
#define LEVELS_MAX 4
/* Smaller families are summarized quickly, and leaving them out bounds the cache. */
#define CHILDREN_MIN 100

struct level {
    bool used, top_level, only_parents, has_first_run;
    uint64_t parent;
    VEC(uint64_t) runs; /* before the filter */
};

struct browse_cache {
    char *scope; /* with the version of the store */
    struct level levels[LEVELS_MAX];
    size_t levels_read;
    struct map_u64 summaries;   /* json_t by run */
    struct map_u64 best_trials; /* json_t by sweep */
    char *filter;               /* of `matches`; NULL: none were read */
    struct matches matches;
};

static void forget_matches(struct browse_cache *cache)
{
    mem_free(mem_take(&cache->filter));
    run_set_fini(&cache->matches.runs);
    run_set_fini(&cache->matches.first_runs);
    run_set_fini(&cache->matches.ancestors);
}

void browse_cache_destroy(struct browse_cache *cache)
{
    if (cache != NULL) {
        for (size_t i = 0; i < LEVELS_MAX; i++) {
            vec_fini(&cache->levels[i].runs);
        }
        map_u64_destroy_all(&cache->summaries, json_decref);
        map_u64_destroy_all(&cache->best_trials, json_decref);
        forget_matches(cache);
        mem_free(cache->scope);
        mem_free(cache);
    }
}

static struct browse_cache *cache_for(struct store_reader *reader,
                                      const struct selection *selection)
{
    const struct search *search = &selection->search;
    AUTO_STRBUF struct strbuf scope = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_addf(&scope, "%lld %d %zu",
                (long long)stmt_i64(stmt_use(&reader->db, SQL_DATA_VERSION), -1),
                (int)search->view, selection->hidden.runs.len);
    for (size_t i = 0; i < search->experiments.len; i++) {
        strbuf_addf(&scope, " %lld", (long long)search->experiments.ptr[i]);
    }
    if (reader->browse == NULL
        || strcmp(reader->browse->scope, strbuf_cstr(&scope)) != 0) {
        browse_cache_destroy(reader->browse);
        reader->browse = mem_alloc(sizeof *reader->browse);
        reader->browse->scope = strbuf_take(&scope);
    }
    return reader->browse;
}

static const struct level *find_or_read_level(struct browse_cache *cache,
                                              const struct selection *selection)
{
    uint64_t parent = selection->search.parent;
    for (size_t i = 0; i < LEVELS_MAX; i++) {
        const struct level *level = &cache->levels[i];
        if (level->used && level->parent == parent
            && level->top_level == selection->top_level
            && level->only_parents == selection->only_parents
            && level->has_first_run == selection->has_first_run) {
            return level;
        }
    }
    AUTO_RUN_SET struct run_set set = selection_level(selection);
    struct level *level = &cache->levels[cache->levels_read++ % LEVELS_MAX];
    vec_fini(&level->runs);
    *level = (struct level){ .used = db_ok(selection->db),
                             .top_level = selection->top_level,
                             .only_parents = selection->only_parents,
                             .has_first_run = selection->has_first_run,
                             .parent = parent };
    for (size_t i = 0; i < set.runs.len; i++) {
        vec_push(&level->runs, set.runs.ptr[i]);
    }
    return level;
}

const struct matches *browse_cache_matches(struct store_reader *reader,
                                           const struct selection *selection)
{
    struct browse_cache *cache = cache_for(reader, selection);
    if (cache->filter == NULL || strcmp(cache->filter, selection->filter) != 0) {
        forget_matches(cache);
        cache->matches = selection_matches(selection);
        cache->filter = db_ok(selection->db) ? mem_strdup(selection->filter) : NULL;
    }
    return &cache->matches;
}

struct run_set browse_cache_runs(struct store_reader *reader,
                                 const struct selection *selection)
{
    const struct matches *matches =
        selection->nested ? browse_cache_matches(reader, selection) : NULL;
    const struct level *level =
        find_or_read_level(cache_for(reader, selection), selection);
    struct run_set set = { .span = 0 };
    for (size_t i = 0; i < level->runs.len; i++) {
        uint64_t run = level->runs.ptr[i];
        bool is_first_run = run == selection->search.parent;
        if (matches == NULL
            || (is_first_run ? run_set_has(&matches->first_runs, run)
                             : run_set_has(&matches->runs, run)
                                   || run_set_has(&matches->ancestors, run))) {
            vec_push(&set.runs, run);
        }
    }
    run_set_seal(&set);
    if (matches == NULL) {
        inherited_filter(selection->db, &selection->search, &set);
    }
    return set;
}

static json_t *
best_trial(struct store_reader *reader, struct browse_cache *cache, uint64_t sweep)
{
    if (!map_u64_has(&cache->best_trials, sweep)) {
        AUTO_JSON json_t *best = children_best_trial(reader, sweep);
        if (db_ok(&reader->db)) {
            map_u64_set(&cache->best_trials, sweep, json_incref(best));
        }
    }
    return map_u64_get(&cache->best_trials, sweep);
}

const json_t *browse_cache_best_trial(struct store_reader *reader,
                                      const struct selection *selection,
                                      uint64_t sweep)
{
    return best_trial(reader, cache_for(reader, selection), sweep);
}

static void copy_summary(const json_t *from, json_t *to)
{
    json_copy_member(from, "children", to, "children");
    json_copy_member(from, "best", to, "best");
    json_copy_member(from, "repeated", to, "repeated");
}

void browse_cache_summarize(struct store_reader *reader,
                            const struct selection *selection,
                            const struct tree_row *rows,
                            size_t len)
{
    struct browse_cache *cache = cache_for(reader, selection);
    for (size_t i = 0; i < len && db_ok(&reader->db); i++) {
        json_t *summary = map_u64_get(&cache->summaries, rows[i].run);
        if (summary != NULL) {
            copy_summary(summary, rows[i].json);
            continue;
        }
        children_summarize(reader, selection, &rows[i]);
        if (rows[i].kind == RUN_SWEEP && json_int(rows[i].json, "children") > 0) {
            json_t *best = best_trial(reader, cache, rows[i].run);
            if (json_is_object(best)) {
                json_put(rows[i].json, "best", json_incref(best));
            }
        }
        if (db_ok(&reader->db) && json_int(rows[i].json, "children") >= CHILDREN_MIN) {
            summary = json_object();
            copy_summary(rows[i].json, summary);
            map_u64_set(&cache->summaries, rows[i].run, summary);
        }
    }
}
