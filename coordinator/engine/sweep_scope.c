/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_scope.c – finds sweeps by id, name or `last` among those that a caller sees.
 * The store resolves references by the same rules (SQL_REF_NAME and SQL_REF_LAST). */
#include "coordinator/engine/sweep_scope.h"

#include "coordinator/engine/cells.h"
#include "coordinator/engine/engine_state.h"
#include "coordinator/engine/selection.h"
#include "core/internal_sweep.h"

#define REF_PREFIX_MIN   6
#define CANDIDATES_SHOWN 4
#define CANDIDATES_BYTES 1024

void sweep_scope_fini(struct sweep_scope *scope)
{
    map_u64_fini(&scope->hidden);
}

bool sweep_scope_hides(const struct sweep_scope *scope, uint32_t sweep)
{
    return scope != NULL && map_u64_has(&scope->hidden, sweep);
}

void engine_set_has_users(struct engine *engine, bool has_users)
{
    engine->has_users = has_users;
}

bool sweep_is_own(const struct engine *engine,
                  const struct sweep *sweep,
                  const char *user)
{
    return !engine->has_users || strcmp(sweep->user->name, text_or(user, "")) == 0;
}

void sweep_scope_fill(struct sweep_scope *scope,
                      const struct engine *engine,
                      sweep_visible_fn is_visible,
                      void *ctx)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->sweeps, &pos, NULL, &item)) {
        const struct sweep *sweep = item;
        if (!is_visible(ctx, sweep->key, sweep_is_own(engine, sweep, scope->user))) {
            map_u64_set(&scope->hidden, sweep->key, NULL);
        }
    }
}

/* Iterates over the visible sweeps, oldest first; NULL at the end. */
static struct sweep *
next_sweep(const struct engine *engine, const struct sweep_scope *scope, size_t *pos)
{
    void *item = NULL;
    while (map_u64_next(&engine->sweeps, pos, NULL, &item)) {
        struct sweep *sweep = item;
        if (!sweep->leaving && !sweep_scope_hides(scope, sweep->key)) {
            return sweep;
        }
    }
    return NULL;
}

static bool is_internal(const struct sweep *sweep)
{
    return internal_sweep_matches(sweep->spec->name, sweep->spec->text);
}

static bool is_repetition(const struct sweep *sweep)
{
    for (size_t i = 0; i < sweep->spec->tags_len; i++) {
        if (strcmp(sweep->spec->tags[i].key, TAG_REPRODUCES) == 0) {
            return true;
        }
    }
    return false;
}

/* The matrix that the sweep stands for in a search, or NULL. */
static const struct cells *matrix_of(const struct sweep *sweep)
{
    return sweep_representative(sweep) == sweep ? sweep->matrix : NULL;
}

static bool has_name(const struct sweep *sweep, const char *name, bool or_matrix)
{
    const struct cells *matrix = or_matrix ? matrix_of(sweep) : NULL;
    return strcmp(sweep->spec->name, name) == 0
           || (matrix != NULL && strcmp(matrix->name, name) == 0);
}

/* The newest sweep of that name or, for NULL, the newest that is not internal. Prefers
 * sweeps that are not internal, then the caller's own, then originals (for NULL) or
 * cells that are not removed. */
static struct sweep *find_newest(const struct engine *engine,
                                 const struct sweep_scope *scope,
                                 const char *name,
                                 bool or_matrix)
{
    struct sweep *newest = NULL;
    int best_rank = 0;
    size_t pos = 0;
    for (struct sweep *sweep = NULL;
         (sweep = next_sweep(engine, scope, &pos)) != NULL;) {
        if (name != NULL ? !has_name(sweep, name, or_matrix) : is_internal(sweep)) {
            continue;
        }
        int rank = is_internal(sweep) ? 0 : 4;
        rank += sweep_is_own(engine, sweep, scope != NULL ? scope->user : NULL) ? 2 : 0;
        bool yields = name == NULL
                          ? is_repetition(sweep)
                          : sweep->is_removed && strcmp(sweep->spec->name, name) == 0;
        rank += yields ? 0 : 1;
        if (rank >= best_rank) {
            newest = sweep;
            best_rank = rank;
        }
    }
    return newest;
}

struct sweep *engine_sweep_by_name(const struct engine *engine,
                                   const struct sweep_scope *scope,
                                   const char *name)
{
    return find_newest(engine, scope, name, false);
}

/* Counts the sweeps whose run id begins with `ref`; *sweep_out is one of them. */
static size_t count_prefix(const struct engine *engine,
                           const struct sweep_scope *scope,
                           const char *ref,
                           struct sweep **sweep_out)
{
    size_t len = strlen(ref);
    size_t found = 0;
    size_t pos = 0;
    for (struct sweep *sweep = NULL;
         (sweep = next_sweep(engine, scope, &pos)) != NULL;) {
        const struct cells *matrix = matrix_of(sweep);
        if (len >= REF_PREFIX_MIN
            && (strncmp(sweep->run_id.hex, ref, len) == 0
                || (matrix != NULL && strncmp(matrix->id.hex, ref, len) == 0))) {
            *sweep_out = sweep;
            found++;
        }
    }
    return found;
}

/* The name that `ref` most likely means, or NULL. */
static const char *nearest_name(const struct engine *engine,
                                const struct sweep_scope *scope,
                                const char *ref)
{
    AUTO_VEC VEC(const char *) names = {};
    size_t pos = 0;
    vec_push(&names, "last");
    for (struct sweep *sweep = NULL;
         (sweep = next_sweep(engine, scope, &pos)) != NULL;) {
        vec_push(&names, sweep->spec->name);
        if (matrix_of(sweep) != NULL) {
            vec_push(&names, sweep->matrix->name);
        }
    }
    return str_nearest(str_from(ref), names.ptr, names.len);
}

struct sweep *engine_sweep_by_ref(const struct engine *engine,
                                  const struct sweep_scope *scope,
                                  const char *ref,
                                  struct err *err)
{
    struct sweep *by_id = NULL;
    size_t found = count_prefix(engine, scope, ref, &by_id);
    /* A full id takes precedence, so that a sweep named like it cannot shadow it. */
    struct sweep *named =
        found == 1 && run_id_is_valid(ref)
            ? NULL
            : find_newest(engine, scope, strcmp(ref, "last") == 0 ? NULL : ref, true);
    if (named != NULL || found == 1) {
        return named != NULL ? named : by_id;
    }
    const char *nearest = nearest_name(engine, scope, ref);
    if (found > 1) {
        (void)err_set(
            err, ERR_NOTFOUND,
            "'%s' is ambiguous: it matches %zu sweeps; use more digits of the id", ref,
            found);
    } else if (nearest != NULL) {
        (void)err_set(err, ERR_NOTFOUND, "no sweep '%s', did you mean '%s'?", ref,
                      nearest);
    } else {
        (void)err_set(err, ERR_NOTFOUND, "no sweep '%s'", ref);
    }
    return NULL;
}

struct sweep *engine_sweep_by_run(const struct engine *engine, const char *run_id)
{
    struct sweep *sweep = NULL;
    bool found =
        run_id_is_valid(run_id) && count_prefix(engine, NULL, run_id, &sweep) == 1;
    return found && strcmp(sweep->run_id.hex, run_id) == 0 ? sweep : NULL;
}

/* Fails if the sweeps with the name of `found` belong to several users. */
static enum err_code check_one_owner(const struct engine *engine,
                                     const struct sweep_scope *scope,
                                     const struct sweep *found,
                                     const char *name,
                                     struct err *err)
{
    AUTO_VEC VEC(const void *) named = {};
    AUTO_STRBUF struct strbuf list = STRBUF_INIT(CANDIDATES_BYTES);
    bool is_ambiguous = false;
    size_t pos = 0;
    for (const struct sweep *sweep = NULL;
         (sweep = next_sweep(engine, scope, &pos)) != NULL;) {
        if (has_name(sweep, name, true)) {
            vec_push(&named, sweep);
            is_ambiguous =
                is_ambiguous || strcmp(sweep->user->name, found->user->name) != 0;
        }
    }
    for (size_t i = 0; i < named.len && i < CANDIDATES_SHOWN; i++) {
        const struct sweep *sweep = named.ptr[named.len - 1 - i];
        strbuf_addf(
            &list, "%s%.8s (%.30s)", i > 0 ? ", " : "",
            ref_means_matrix(sweep, name) ? sweep->matrix->id.hex : sweep->run_id.hex,
            sweep->user->name[0] != '\0' ? sweep->user->name : "the home's owner");
    }
    return is_ambiguous
               ? err_set(err, ERR_USAGE,
                         "several users have a sweep '%.60s'; specify an id: %s%s",
                         name, strbuf_cstr(&list),
                         named.len > CANDIDATES_SHOWN ? ", …" : "")
               : ERR_OK;
}

enum err_code engine_find_sweep_in(const struct engine *engine,
                                   const struct sweep_scope *scope,
                                   const char *ref,
                                   uint32_t *sweep_out,
                                   const char **owner_out,
                                   struct err *err)
{
    const struct sweep *sweep = engine_sweep_by_ref(engine, scope, ref, err);
    if (sweep == NULL) {
        return ERR_NOTFOUND;
    }
    if (has_name(sweep, ref, true)
        && !sweep_is_own(engine, sweep, scope != NULL ? scope->user : NULL)
        && check_one_owner(engine, scope, sweep, ref, err) != ERR_OK) {
        return ERR_USAGE;
    }
    *sweep_out = sweep->key;
    *owner_out = engine_sweep_owner(engine, sweep->key);
    return ERR_OK;
}
