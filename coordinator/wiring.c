/* SPDX-License-Identifier: Apache-2.0 */
/* wiring.c – the one place that names the samplers.
 *
 * Owns: nothing. Knows: how an engine comes back from a store.
 * Does not know: loops, threads, sockets. */
#include "coordinator/wiring.h"

#include <string.h>

#include "base/mem.h"
#include "coordinator/engine/engine.h"
#include "pruners/registry.h"
#include "samplers/registry.h"
#include "store/access/access.h"
#include "store/store.h"

struct replay {
    struct engine *engine;
    const struct wiring_options *options;
};

const struct pruner_registry *wiring_pruners(void)
{
    return &pruner_registry_all;
}

const struct sampler_registry *wiring_samplers(void)
{
    return &sampler_registry_all;
}

static enum err_code
replay_record(void *ctx, const struct record *record, struct err *err)
{
    struct replay *replay = ctx;
    struct err why = {};
    UNUSED(err);
    if (engine_replay(replay->engine, record, &why) != ERR_OK
        && replay->options->warn != NULL) {
        replay->options->warn(replay->options->warn_ctx, &why);
    }
    return ERR_OK;
}

static struct engine_config config_of(const struct wiring_options *options)
{
    return (struct engine_config){ .lease_ms = options->lease_ms,
                                   .user_slots = options->user_slots,
                                   .no_jobs = options->no_jobs,
                                   .is_on_demand = options->is_on_demand,
                                   .samplers = options->samplers != NULL
                                                   ? options->samplers
                                                   : wiring_samplers(),
                                   .pruners = &pruner_registry_all };
}

/* Brings back the curves that early stopping compares with; they are metrics, not
 * events. */
struct curve_feed {
    struct engine *engine;
    struct store *store; /* one of these three */
    struct store_reader *reader;
    const char *home;
    enum err_code code;
    struct err *err;
};

static void feed_curve(void *ctx, const struct engine_curve *curve)
{
    struct curve_feed *feed = ctx;
    struct curve_points points = {};
    struct curve_ref ref = { .run_key = curve->run_key,
                             .attempt = curve->key.attempt,
                             .metric = curve->metric,
                             .upto = curve->upto };
    if (feed->code == ERR_OK && feed->store == NULL && feed->reader == NULL) {
        feed->code = store_reader_open(feed->home, &feed->reader, feed->err);
    }
    if (feed->code != ERR_OK) {
        return;
    }
    feed->code = feed->store != NULL
                     ? store_curve(feed->store, &ref, &points, feed->err)
                     : store_reader_curve(feed->reader, &ref, &points, feed->err);
    if (feed->code == ERR_OK) {
        engine_replay_curve(feed->engine, curve, points.steps.ptr, points.values.ptr,
                            points.steps.len);
    }
    curve_points_fini(&points);
}

enum err_code
wiring_load_curves(struct engine *engine, const char *home, struct err *err)
{
    struct curve_feed feed = { .engine = engine, .home = home, .err = err };
    engine_each_curve(engine, feed_curve, &feed);
    store_reader_close(feed.reader);
    return feed.code;
}

enum err_code wiring_engine(struct store *store,
                            const struct wiring_options *options,
                            struct engine **out,
                            struct err *err)
{
    struct engine_config config = config_of(options);
    config.home_id = store_home_id(store);
    enum err_code code = store_next_run_key(store, &config.next_run_key, err);
    if (code == ERR_OK) {
        code = store_next_sweep(store, &config.next_sweep, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    struct replay replay = { .engine = engine_create(&config), .options = options };
    struct curve_feed feed = { .engine = replay.engine, .store = store, .err = err };
    engine_set_has_users(replay.engine, policy_has_users(store_policy(store)));
    code = store_replay(store, replay_record, &replay, err);
    if (code == ERR_OK) {
        engine_each_curve(replay.engine, feed_curve, &feed);
        code = feed.code;
    }
    if (code != ERR_OK) {
        engine_destroy(replay.engine);
        return code;
    }
    *out = replay.engine;
    return ERR_OK;
}

/* ---- one trial, or a sweep without its trials ---- */

/* An engine that knows a few trials of a sweep, as if they were the first. */
struct replay_one {
    struct replay replay;
    const struct siblings *of;
    char *name;         /* of its sweep, once that is known */
    int64_t resumed_ms; /* when its sweep went on after a pause; 0: never */
    bool was_over;      /* its sweep had ended: then it goes on without a new count */
};

/* Other sweeps matter only where they have the same name. */
static bool is_other(struct replay_one *one, const struct record *record)
{
    if (record->kind != REC_SWEEP_CREATED) {
        return (record->kind == REC_SWEEP_STATE || record->kind == REC_SWEEP_EDITED
                || record->kind == REC_MODEL)
               && record->run_key != one->of->sweep;
    }
    const char *name = record->as.sweep_created.name;
    if (record->run_key == one->of->sweep) {
        one->name = mem_strdup(name);
        return false;
    }
    return one->name == NULL || strcmp(one->name, name) != 0;
}

static bool is_of_trial(const struct record *record)
{
    return record->kind != REC_SESSION && record->kind != REC_AGENT
           && record->kind != REC_AGENT_STATE && record->kind != REC_SWEEP_CREATED
           && record->kind != REC_SWEEP_STATE && record->kind != REC_SWEEP_EDITED
           && record->kind != REC_MODEL;
}

/* Which of the trials that matter has that run; their number: none. Keys of runs grow
 * with the numbers of trials. */
static size_t place_of(const struct siblings *of, uint64_t run)
{
    size_t low = 0;
    size_t high = of->runs.len;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (of->runs.ptr[middle] < run) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < of->runs.len && of->runs.ptr[low] == run ? low : of->runs.len;
}

static enum err_code
replay_for_one(void *ctx, const struct record *record, struct err *err)
{
    struct replay_one *one = ctx;
    struct record own = *record;
    size_t place = place_of(one->of, record->run_key);
    bool matters = place < one->of->runs.len;
    if (is_other(one, record) || (is_of_trial(record) && !matters)) {
        engine_replay_time(one->replay.engine, record->time);
        return ERR_OK;
    }
    if (matters) {
        own.key.trial = (uint32_t)place;
    } else if (record->kind == REC_SWEEP_STATE) {
        enum sweep_state state = record->as.sweep_state.state;
        one->resumed_ms = state == SWEEP_RUNNING && !one->was_over ? record->time.ms
                                                                   : one->resumed_ms;
        one->was_over = sweep_state_is_final(state);
    }
    return engine_replay(one->replay.engine, &own, err);
}

static uint32_t count_since(const int64_t *times_ms, size_t len, int64_t since_ms)
{
    uint32_t n = 0;
    for (size_t i = 0; i < len; i++) {
        n += times_ms[i] >= since_ms ? 1u : 0u;
    }
    return n;
}

/* What the engine cannot know of trials that it does not have. */
static struct engine_others others_of(const struct replay_one *one)
{
    const struct siblings *of = one->of;
    struct engine_others others = {
        .last = { of->last_ms },
        .waiting = of->waiting,
        .failed = count_since(of->failed_ms.ptr, of->failed_ms.len, one->resumed_ms),
        .ended = count_since(of->ended_ms.ptr, of->ended_ms.len, one->resumed_ms),
        .has_best = of->has_best,
        .best_value = of->best_value,
        .best_number = of->best_number,
    };
    memcpy(others.counts, of->counts, sizeof others.counts);
    return others;
}

static enum err_code
replay_siblings(struct store_reader *reader, struct replay_one *one, struct err *err)
{
    const struct siblings *of = one->of;
    enum err_code code =
        store_reader_replay_trial(reader, of, replay_for_one, one, err);
    if (code == ERR_OK) {
        struct engine_others others = others_of(one);
        if (!engine_stand_alone(one->replay.engine, of->sweep, of->numbers.ptr,
                                of->numbers.len, &others)) {
            code = err_set(err, ERR_UNSUPPORTED, "other trials matter to it");
        }
    }
    mem_free(one->name);
    return code;
}

enum err_code wiring_engine_of_few(struct store_reader *reader,
                                   const struct wiring_options *options,
                                   const char *sweep,
                                   uint32_t *trial,
                                   struct engine **out,
                                   struct err *err)
{
    struct siblings of = { .trial = 0 };
    enum err_code code =
        store_siblings(reader, sweep, trial, options->trial_alone, &of, err);
    if (code == ERR_OK && of.depends) {
        code = err_set(err, ERR_UNSUPPORTED, "other trials matter to it");
    }
    if (code != ERR_OK) {
        siblings_fini(&of);
        return code;
    }
    struct engine_config config = config_of(options);
    config.home_id = "";
    struct replay_one one = { .replay = { engine_create(&config), options },
                              .of = &of };
    code = replay_siblings(reader, &one, err);
    if (code == ERR_OK) {
        if (trial != NULL) {
            *trial = (uint32_t)place_of(&of, of.trial);
        }
        *out = one.replay.engine;
    } else {
        engine_destroy(one.replay.engine);
    }
    siblings_fini(&of);
    return code;
}

enum err_code wiring_engine_to_ask(struct store_reader *reader,
                                   const struct wiring_options *options,
                                   struct engine **out,
                                   struct err *err)
{
    struct engine_config config = config_of(options);
    config.home_id = "";
    struct replay replay = { .engine = engine_create(&config), .options = options };
    struct curve_feed feed = { .engine = replay.engine, .reader = reader, .err = err };
    enum err_code code = store_reader_replay(reader, replay_record, &replay, err);
    if (code == ERR_OK) {
        engine_each_curve(replay.engine, feed_curve, &feed);
        code = feed.code;
    }
    if (code != ERR_OK) {
        engine_destroy(replay.engine);
        return code;
    }
    *out = replay.engine;
    return ERR_OK;
}
