/* SPDX-License-Identifier: Apache-2.0 */
/* engine_points.c – points that the user brings: to try next, or with results from
 * elsewhere as history for the sampler.
 * Owns the reading of both and the answers. Knows spaces and JSON. Does not know when a
 * queued trial runs, nor what a sampler makes of a result.
 *
 * Points to try are taken all or none. Of results those outside the space are counted
 * and left out: a table from another sweep rarely fits whole.
 */
#include "coordinator/engine/commands/commands.h"

#include <math.h>
#include <string.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"
#include "core/spec/guess.h"
#include "core/spec/point.h"
#include "core/spec/space_map.h"

/* ---- to try ---- */

static enum err_code read_points(const struct sweep *sweep,
                                 const json_t *list,
                                 double *points,
                                 struct err *err)
{
    const struct space *space = sweep->spec->space;
    for (size_t i = 0; i < json_array_size(list); i++) {
        enum err_code code = point_from_json(space, json_array_get(list, i),
                                             points + i * space->len, err);
        if (code != ERR_OK) {
            (void)err_wrap(err, "point %zu", i + 1);
            return code;
        }
    }
    return ERR_OK;
}

static void reply_enqueued(const struct sweep *sweep,
                           uint64_t token,
                           size_t len,
                           struct effects *effects)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    strbuf_addf(&text, "{\"id\":\"%s\",\"name\":\"%s\",\"state\":\"%s\",\"trials\":[",
                sweep->run_id.hex, sweep->spec->name, sweep_state_name(sweep->state));
    for (size_t i = 0; i < len; i++) {
        strbuf_addf(&text, "%s%zu", i > 0 ? "," : "", sweep->trials.len - len + i);
    }
    strbuf_adds(&text, "]}");
    engine_reply(effects, token, ERR_OK, strbuf_take(&text));
}

static void enqueue(struct engine *engine,
                    struct sweep *sweep,
                    const double *points,
                    size_t len,
                    const char *cause,
                    struct effects *effects)
{
    size_t dims = sweep->spec->space->len;
    if (sweep_state_is_final(sweep->state)) {
        engine_reopen_sweep(engine, sweep, cause, effects);
    }
    for (size_t i = 0; i < len; i++) {
        struct new_trial made = { .x = points + i * dims,
                                  .cursor = sweep->cursor,
                                  .enqueued = true,
                                  .by_user = true };
        engine_create_trial(engine, sweep, made, effects);
    }
}

static enum err_code on_enqueue(struct engine *engine,
                                struct sweep *sweep,
                                const struct event *event,
                                const json_t *list,
                                struct effects *effects,
                                struct err *err)
{
    size_t len = json_array_size(list);
    if (sweep->misfit) {
        return err_set(err, ERR_STATE,
                       "the stored events of sweep '%s' are inconsistent",
                       sweep->spec->name);
    }
    if (len == 0) {
        return err_set(err, ERR_INVALID, "there is no point to enqueue");
    }
    if (sweep->trials.len + len > TRIALS_MAX) {
        return err_set(err, ERR_TOOBIG, "a sweep has at most %u trials", TRIALS_MAX);
    }
    AUTO_FREE double *points =
        mem_alloc_array(len * sweep->spec->space->len, sizeof *points);
    enum err_code code = read_points(sweep, list, points, err);
    if (code == ERR_OK) {
        enqueue(engine, sweep, points, len, event->as.steer.cause, effects);
        reply_enqueued(sweep, event->token, len, effects);
    }
    return code;
}

/* ---- the guess ---- */

/* A trial of the sweep is at x, a point of its newest space, and was not cancelled. */
static bool has_trial_at(const struct sweep *sweep, const double *x)
{
    const struct space *space = sweep->spec->space;
    AUTO_FREE double *mapped = mem_alloc_array(space->len, sizeof *mapped);
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        if (trial->state != TRIAL_CANCELLED
            && space_map_point(trial->revision->spec->space, space, trial->x, mapped)
            && point_equals(space, mapped, x)) {
            return true;
        }
    }
    return false;
}

void engine_queue_guess(struct engine *engine,
                        struct sweep *sweep,
                        struct effects *effects)
{
    const double *guess = sweep_spec_unlisted_guess(sweep->spec);
    if (guess == NULL || sweep_state_is_final(sweep->state)
        || sweep_budget_left(sweep) == 0 || sweep->trials.len >= TRIALS_MAX
        || has_trial_at(sweep, guess)) {
        return;
    }
    struct new_trial made = { .x = guess,
                              .cursor = sweep->cursor,
                              .enqueued = true,
                              .by_user = true,
                              .guess = true };
    if (!guess_is_complete(sweep->spec->space, guess)) {
        made.cause = "parameters without a guess were drawn at random";
    }
    engine_create_trial(engine, sweep, made, effects);
}

/* ---- with results ---- */

struct imported {
    struct map_u64 known; /* hashes of all results that the sweep has from elsewhere */
    size_t taken;
    size_t repeated;    /* it has them already */
    size_t outside;     /* not a point of the space */
    size_t no_value;    /* without a value, or of a trial that did not end well */
    size_t over_budget; /* points of a related task for which no trial is left */
    char first_outside[ERR_MSG_SIZE]; /* why, of the first of them */
};

/* False: it has no value to learn from. */
static bool read_result(const json_t *item, struct rec_prior *prior)
{
    const char *state = "finished";
    struct err err = {};
    prior->step = 0;
    enum err_code code = json_opt_str(item, "state", "", &state, &err);
    if (code == ERR_OK) {
        code = json_get_f64(item, "value", "", &prior->value, &err);
    }
    if (code == ERR_OK) {
        code = json_opt_i64(item, "step", "", &prior->step, &err);
    }
    bool finished = strcmp(state, "finished") == 0;
    prior->state = finished ? TRIAL_FINISHED : TRIAL_PRUNED;
    return code == ERR_OK && !isnan(prior->value)
           && (finished || strcmp(state, "pruned") == 0);
}

/* What `values` says besides the objective; list has room for RESULTS_MAX. */
static size_t
read_more(const struct sweep_spec *spec, const json_t *item, struct rec_result *list)
{
    const json_t *values = json_object_get(item, "values");
    size_t len = 0;
    for (size_t i = 1; i < results_len(spec); i++) {
        const struct objective *of = results_at(spec, i);
        list[len].metric = of->metric;
        list[len].read = (uint32_t)objective_reads(of);
        const json_t *value = json_object_get(values, of->metric);
        len += json_f64_value(value, &list[len].value) == ERR_OK ? 1 : 0;
    }
    return len;
}

/* Of a result: its point, values and end. */
static uint64_t result_hash(const double *x, size_t width, struct history_row row)
{
    const double rest[] = { row.loss + 0.0, (double)row.step, (double)row.state };
    uint64_t hash = str_hash64(str_from_n((const char *)rest, sizeof rest));
    for (size_t i = 0; i < width; i++) {
        double value = isnan(x[i]) ? (double)NAN : x[i] + 0.0; /* one zero, one NaN */
        hash = hash * 31 + str_hash64(str_from_n((const char *)&value, sizeof value));
    }
    return hash;
}

static void find_known(const struct sweep *sweep, struct map_u64 *known)
{
    const struct history *history = &sweep->known->history;
    AUTO_FREE double *x = mem_alloc_array(history->width, sizeof *x);
    for (size_t i = 0; i < history_total(history); i++) {
        struct history_row row = history_row_at(history, i, x);
        if (row.trial == HISTORY_PRIOR) {
            map_u64_set(known, result_hash(x, history->width, row), NULL);
        }
    }
}

/* The same file may be imported again, or with a few more rows. */
static bool is_known(const struct sweep *sweep,
                     const struct rec_prior *prior,
                     struct map_u64 *known)
{
    const struct history *history = &sweep->known->history;
    AUTO_FREE double *x = mem_alloc_array(history->width, sizeof *x);
    struct history_row row = sweep_prior_row(sweep, prior, x);
    uint64_t hash = result_hash(x, history->width, row);
    bool has = map_u64_has(known, hash);
    map_u64_set(known, hash, NULL);
    return has;
}

static bool read_imported_point(const struct sweep *sweep,
                                const json_t *item,
                                double *x,
                                struct imported *imported)
{
    struct err err = {};
    if (point_from_json(sweep->spec->space, json_object_get(item, "params"), x, &err)
        == ERR_OK) {
        return true;
    }
    if (imported->outside++ == 0) {
        memcpy(imported->first_outside, err.msg, sizeof err.msg);
    }
    return false;
}

/* The name of the related task that the item is a point of; NULL: it is a result. */
static const char *related_task(const json_t *item)
{
    return json_str(item, "related");
}

/* Points that the file lists and that have no trial yet will get one. */
static bool is_listed(const struct sweep *sweep, const double *x)
{
    const struct sweep_spec *spec = sweep->spec;
    for (size_t k = sweep->enqueued_used; k < spec->enqueued_len; k++) {
        if (point_equals(spec->space, x, spec->enqueued + k * spec->space->len)) {
            return true;
        }
    }
    return false;
}

static void queue_related(struct engine *engine,
                          struct sweep *sweep,
                          const json_t *item,
                          double *x,
                          struct imported *imported,
                          struct effects *effects)
{
    const char *task = related_task(item);
    if (!read_imported_point(sweep, item, x, imported)) {
        return;
    }
    if (has_trial_at(sweep, x) || is_listed(sweep, x)) {
        imported->repeated++;
    } else if (sweep_budget_left(sweep) <= sweep_enqueued_left(sweep)
               || sweep->trials.len >= TRIALS_MAX) {
        imported->over_budget++;
    } else {
        struct new_trial made = { .x = x,
                                  .cursor = sweep->cursor,
                                  .enqueued = true,
                                  .by_user = true,
                                  .related = true,
                                  .cause =
                                      strlen(task) <= CAUSE_BYTES_MAX ? task : NULL };
        imported->taken++;
        engine_create_trial(engine, sweep, made, effects);
    }
}

static void import_one(struct engine *engine,
                       struct sweep *sweep,
                       const json_t *item,
                       double *x,
                       struct imported *imported,
                       struct effects *effects)
{
    struct rec_result results[RESULTS_MAX];
    struct record record = { .kind = REC_PRIOR,
                             .key = { .sweep = sweep->key },
                             .run_key = sweep->run_key,
                             .as.prior = { .x = x, .x_len = sweep->spec->space->len } };
    record.as.prior.results = results;
    record.as.prior.results_len = read_more(sweep->spec, item, results);
    if (!read_result(item, &record.as.prior)) {
        imported->no_value++;
    } else if (!read_imported_point(sweep, item, x, imported)) {
        return;
    } else if (is_known(sweep, &record.as.prior, &imported->known)) {
        imported->repeated++;
    } else {
        imported->taken++;
        engine_emit(engine, effects, &record);
    }
}

static void reply_imported(const struct sweep *sweep,
                           uint64_t token,
                           const struct imported *imported,
                           struct effects *effects)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    strbuf_addf(&text,
                "{\"id\":\"%s\",\"name\":\"%s\",\"state\":\"%s\",\"imported\":%zu,"
                "\"outside\":%zu,\"no_value\":%zu",
                sweep->run_id.hex, sweep->spec->name, sweep_state_name(sweep->state),
                imported->taken, imported->outside, imported->no_value);
    if (imported->outside > 0) {
        strbuf_adds(&text, ",\"first_outside\":");
        json_emit_str(str_from(imported->first_outside), &text);
    }
    if (imported->repeated > 0) {
        strbuf_addf(&text,
                    ",\"repeated\":%zu,\"first_repeated\":\"the sweep has this result "
                    "already\"",
                    imported->repeated);
    }
    if (imported->over_budget > 0) {
        strbuf_addf(&text, ",\"over_budget\":%zu", imported->over_budget);
    }
    strbuf_addc(&text, '}');
    engine_reply(effects, token, ERR_OK, strbuf_take(&text));
}

/* An item's "space" has parameters for an open space, {NAME: as in a sweep file}. */
static enum err_code add_imported_params(struct engine *engine,
                                         struct sweep *sweep,
                                         const json_t *list,
                                         struct effects *effects,
                                         struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(list) && code == ERR_OK; i++) {
        const json_t *params = json_object_get(json_array_get(list, i), "space");
        if (json_is_object(params)) {
            code = engine_extend_space(engine, sweep, params, effects, err);
        }
    }
    return code;
}

static void import_all(struct engine *engine,
                       struct sweep *sweep,
                       const json_t *list,
                       struct imported *imported,
                       struct effects *effects)
{
    AUTO_FREE double *x = mem_alloc_array(sweep->spec->space->len, sizeof *x);
    find_known(sweep, &imported->known);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        if (related_task(item) != NULL) {
            queue_related(engine, sweep, item, x, imported, effects);
        } else {
            import_one(engine, sweep, item, x, imported, effects);
        }
    }
    map_u64_fini(&imported->known);
}

static bool has_only_related(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (related_task(json_array_get(list, i)) == NULL) {
            return false;
        }
    }
    return json_array_size(list) > 0;
}

static enum err_code on_import(struct engine *engine,
                               struct sweep *sweep,
                               const struct event *event,
                               const json_t *list,
                               struct effects *effects,
                               struct err *err)
{
    const char *sampler = sweep->spec->sampler->name;
    if (sweep_state_is_final(sweep->state)) {
        return err_set(err, ERR_STATE,
                       "sweep '%s' is %s: continue it with winnow edit, or list the "
                       "results under 'import' in the file of a new sweep",
                       sweep->spec->name, sweep_state_name(sweep->state));
    }
    if (sweep->misfit) {
        return err_set(err, ERR_STATE,
                       "the stored events of sweep '%s' are inconsistent",
                       sweep->spec->name);
    }
    if (!sweep->spec->sampler->learns && !has_only_related(list)) {
        return err_set(err, ERR_STATE, "sampler '%s' does not learn from results",
                       sampler);
    }
    enum err_code code = add_imported_params(engine, sweep, list, effects, err);
    if (code != ERR_OK) {
        return code;
    }
    struct imported imported = { .taken = 0 };
    import_all(engine, sweep, list, &imported, effects);
    reply_imported(sweep, event->token, &imported, effects);
    return ERR_OK;
}

enum err_code engine_read_imports(const struct ev_submit *submit,
                                  const struct sweep_spec *spec,
                                  json_t **list_out,
                                  struct err *err)
{
    if (spec->imports_len == 0) {
        return ERR_OK;
    }
    if (submit->imports_error != NULL) {
        return err_set(err, ERR_INVALID, "%s", submit->imports_error);
    }
    if (submit->imports == NULL) {
        return err_set(err, ERR_INVALID,
                       "the results listed under 'import' were not sent with the sweep "
                       "file: start the sweep with winnow run, submit or ask-tell");
    }
    return json_parse(submit->imports, strlen(submit->imports), list_out, err);
}

void engine_start_sweep(struct engine *engine,
                        struct sweep *sweep,
                        const json_t *imports,
                        struct effects *effects)
{
    struct imported imported = { .taken = 0 };
    engine_queue_guess(engine, sweep, effects);
    if (imports != NULL) {
        struct err err = {};
        IGNORE_ERR(add_imported_params(engine, sweep, imports, effects, &err),
                   "the client has added them to the same file");
        import_all(engine, sweep, imports, &imported, effects);
    }
}

void engine_on_points(struct engine *engine,
                      struct sweep *sweep,
                      const struct event *event,
                      struct effects *effects)
{
    const struct ev_steer *steer = &event->as.steer;
    AUTO_JSON json_t *list = NULL;
    struct err err = {};
    enum err_code code = json_parse(steer->points, steer->points_len, &list, &err);
    if (code == ERR_OK && !json_is_array(list)) {
        code = err_set(&err, ERR_INVALID, "points: expected an array");
    }
    if (code == ERR_OK && sweep->spec->continues != NULL) {
        code = err_set(&err, ERR_STATE,
                       "sweep '%s' has only the trials of 'continue'; start another "
                       "with winnow continue",
                       sweep->spec->name);
    }
    if (code == ERR_OK) {
        code = steer->verb == STEER_ENQUEUE
                   ? on_enqueue(engine, sweep, event, list, effects, &err)
                   : on_import(engine, sweep, event, list, effects, &err);
    }
    if (code != ERR_OK) {
        engine_reply(effects, event->token, code, mem_strdup(err.msg));
    }
}
