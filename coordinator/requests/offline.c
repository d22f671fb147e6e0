/* SPDX-License-Identifier: Apache-2.0 */
/* offline.c – the offline handlers of core/requests.def.
 *
 * Owns: store and engine for the length of one call. Knows: that a change is made by
 * the same engine that a coordinator runs, so nothing is decided twice. Does not know:
 * loops, threads, agents. The engine is not started: whatever it would tell to agents
 * is due when a coordinator starts. */

#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "coordinator/coordinator.h"
#include "coordinator/engine/explain/explain.h"
#include "coordinator/engine/outbox.h"
#include "coordinator/files/packages.h"
#include "coordinator/pool/pool.h"
#include "coordinator/requests/explain.h"
#include "coordinator/requests/internal.h"
#include "coordinator/requests/requests.h"
#include "coordinator/wiring.h"
#include "store/access/access.h"
#include "store/home_place.h"
#include "store/reserve.h"
#include "store/store.h"

#define REPLY_TOKEN 1

struct offline_request {
    const char *home;
    const char *verb;
    const json_t *args;
    json_t **out;
};

/* Not json_parse: a response may be longer than a document from outside. */
static enum err_code
respond(const struct offline_request *request, const char *text, struct err *err)
{
    *request->out = json_loads(text, JSON_DECODE_ANY, NULL);
    return *request->out != NULL
               ? ERR_OK
               : err_set(err, ERR_INTERNAL, "the response is not valid JSON");
}

/* `audit` goes into the first transaction, if it has a request. */
static enum err_code commit_all(struct store *store,
                                struct outbox *outbox,
                                struct track_op *audit,
                                struct err *err)
{
    struct store_batch batch = { .ops = &audit,
                                 .ops_len = audit->request != NULL ? 1 : 0 };
    while (outbox_seal(outbox, SIZE_MAX, &batch.records, &batch.records_len)) {
        enum err_code code = store_write(store, &batch, err);
        batch.ops_len = 0;
        if (code != ERR_OK) {
            return code;
        }
        outbox_committed(outbox);
    }
    return ERR_OK;
}

static enum err_code no_reply(struct err *err)
{
    return err_set(err, ERR_INTERNAL,
                   "internal error: the engine did not respond to the request");
}

/* Ignores other effects than the reply. */
static void reply_read(const struct effect *effect,
                       enum err_code *code,
                       char **json_out,
                       struct err *err)
{
    if (effect->kind != FX_REPLY || effect->as.reply.token != REPLY_TOKEN) {
        return;
    }
    const char *text = effect->as.reply.text;
    *code = effect->as.reply.code;
    if (*code != ERR_OK) {
        (void)err_set(err, *code, "%s", text != NULL ? text : err_text(*code));
    } else if (json_out != NULL) {
        *json_out = mem_strdup(text != NULL ? text : "{}");
    }
}

/* Takes the engine's answer out of what was released. */
static enum err_code reply_find(struct outbox *outbox, char **json_out, struct err *err)
{
    enum err_code code = no_reply(err);
    struct effect effect;
    while (outbox_next(outbox, &effect)) {
        reply_read(&effect, &code, json_out, err);
        effect_fini(&effect);
    }
    return code;
}

/* Agents that are not worth waiting for get the shortest lease. */
#define ABSENT_LEASE_MS 1

static enum err_code steer_store(struct store *store,
                                 struct engine *engine,
                                 const struct ev_steer *steer,
                                 bool expires_agents,
                                 char **json_out,
                                 struct err *err)
{
    struct effects effects = {};
    struct outbox *outbox = outbox_create();
    struct event event = { .kind = EV_START,
                           .now = clock_mono(),
                           .wall = clock_wall() };
    engine_step(engine, &event, &effects);
    event.kind = EV_STEER;
    event.token = REPLY_TOKEN;
    event.as.steer = *steer;
    struct track_op *audit = mem_alloc(sizeof *audit);
    *audit = (struct track_op){ .endpoint = EP_AUDIT_APPEND,
                                .who = store_owner(),
                                .time_ms = event.wall.ms };
    audit->request = control_audit_step(engine, &event, &audit->who, &effects);
    if (expires_agents) {
        struct event tick = { .kind = EV_TICK,
                              .now = mono_add_ms(event.now, ABSENT_LEASE_MS),
                              .wall = event.wall };
        engine_step(engine, &tick, &effects);
    }
    outbox_add(outbox, &effects);
    enum err_code code = commit_all(store, outbox, audit, err);
    track_op_destroy(audit);
    if (code == ERR_OK) {
        code = reply_find(outbox, json_out, err);
    }
    effects_fini(&effects);
    outbox_destroy(outbox);
    return code;
}

/* Opening for writing would make a store where there is none. */
static enum err_code
open_existing(const char *home, bool dry_run, struct store **out, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(home, "store.db");
    return fsx_exists(path) ? store_open_for(home, dry_run, out, err)
                            : err_set(err, ERR_NOTFOUND, "no store in '%s'", home);
}

/* For commands that free space. */
static enum err_code
open_for_removal(const char *home, bool dry_run, struct store **out, struct err *err)
{
    enum err_code code = open_existing(home, dry_run, out, err);
    while (code == ERR_FULL && !dry_run && reserve_release(home, RESERVE_FOR_REMOVAL)) {
        code = open_existing(home, dry_run, out, err);
    }
    return code;
}

/* Only reads the home, as `winnow plan` must. */
static enum err_code preview_edit(const char *home,
                                  const struct ev_steer *steer,
                                  char **json_out,
                                  struct err *err)
{
    const struct wiring_options options = { .lease_ms = COORDINATOR_LEASE_MS_DEFAULT,
                                            .no_jobs = true };
    struct store_reader *reader = NULL;
    struct engine *engine = NULL;
    enum err_code code = store_reader_open(home, &reader, err);
    if (code != ERR_OK) {
        return code;
    }
    code = wiring_engine_to_ask(reader, &options, &engine, err);
    if (code == ERR_OK) {
        struct effects effects = {};
        const struct event event = { .kind = EV_STEER,
                                     .now = clock_mono(),
                                     .wall = clock_wall(),
                                     .token = REPLY_TOKEN,
                                     .as.steer = *steer };
        const struct event start = { .kind = EV_START,
                                     .now = event.now,
                                     .wall = event.wall };
        engine_step(engine, &start, &effects);
        engine_step(engine, &event, &effects);
        code = no_reply(err);
        for (size_t i = 0; i < effects.list.len; i++) {
            reply_read(&effects.list.ptr[i], &code, json_out, err);
        }
        effects_fini(&effects);
        engine_destroy(engine);
    }
    store_reader_close(reader);
    return code;
}

enum err_code coordinator_offline_steer(const char *home,
                                        const struct ev_steer *steer,
                                        char **json_out,
                                        struct err *err)
{
    if (steer->edit.dry_run) {
        return preview_edit(home, steer, json_out, err);
    }
    struct store *store = NULL;
    struct engine *engine = NULL;
    /* The agents report to the original, so a copy's trials would never end. */
    bool expires_agents = steer->verb == STEER_STOP && home_is_unadopted_copy(home);
    struct wiring_options options = { .lease_ms = expires_agents
                                                      ? ABSENT_LEASE_MS
                                                      : COORDINATOR_LEASE_MS_DEFAULT,
                                      .no_jobs = true };
    enum err_code code = open_existing(home, steer->trials.dry_run, &store, err);
    if (code != ERR_OK) {
        return code;
    }
    code = wiring_engine(store, &options, &engine, err);
    if (code == ERR_OK) {
        code = steer_store(store, engine, steer, expires_agents, json_out, err);
        engine_destroy(engine);
    }
    store_close(store);
    return code;
}

static enum err_code offline_steer(const struct offline_request *request,
                                   struct err *err)
{
    AUTO_STEER_ARGS struct steer_args args = { .points = NULL };
    AUTO_FREE char *text = NULL;
    const struct principal owner = store_owner();
    const struct home_caller caller = { .home = request->home, .who = &owner };
    struct json_reader r = json_reader(request->args, err);
    steer_args_read(&r, request->verb, &caller, &args);
    enum err_code code = json_reader_end(&r);
    if (code == ERR_OK) {
        code = coordinator_offline_steer(request->home, &args.event, &text, err);
    }
    return code == ERR_OK ? respond(request, text, err) : code;
}

static enum err_code offline_gc(const struct offline_request *request, struct err *err)
{
    struct store *store = NULL; /* keeps other writers out */
    bool dry_run = json_flag(request->args, "dry_run");
    enum err_code code = open_for_removal(request->home, dry_run, &store, err);
    if (code == ERR_OK) {
        code = package_collect(request->home, dry_run, request->out, err);
    }
    store_close(store);
    return code;
}

static enum err_code offline_blob(const struct offline_request *request,
                                  struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(ERR_MSG_SIZE);
    enum err_code code =
        package_put(request->home, request->args, STR_LIT(""), &text, err);
    return code == ERR_OK ? respond(request, strbuf_cstr(&text), err) : code;
}

/* Of a run or logged model that is made: its id and key. */
static enum err_code name_run(struct store *store, struct track_op *op, struct err *err)
{
    uint8_t random[16];
    if (!endpoint_takes_run_key(op->endpoint)) {
        return ERR_OK;
    }
    clock_entropy(random, sizeof random);
    op->run_id = run_id_from_bytes(random);
    return store_next_run_key(store, &op->run_key, err);
}

static enum err_code offline_track(const struct offline_request *request,
                                   struct err *err)
{
    struct store *store = NULL;
    struct track_op *op = NULL;
    enum err_code code = track_op_parse(unconst(request->args), &op, err);
    if (code == ERR_OK) {
        code = open_existing(request->home, false, &store, err);
    }
    if (code == ERR_OK) {
        struct store_batch batch = { .ops = &op, .ops_len = 1 };
        op->who = store_owner();
        code = name_run(store, op, err);
        op->time_ms = clock_wall().ms;
        code = code == ERR_OK ? store_write(store, &batch, err) : code;
        store_close(store);
    }
    if (code == ERR_OK && op->code != ERR_OK) {
        code = err_set(err, op->code, "%s", op->text);
    } else if (code == ERR_OK) {
        code = respond(request, op->text, err);
    }
    track_op_destroy(op);
    return code;
}

enum err_code offline_track_all(const char *home,
                                const json_t *requests,
                                json_t *outcomes,
                                struct err *err)
{
    struct store *store = NULL;
    size_t len = json_array_size(requests);
    AUTO_FREE struct track_op **ops = mem_alloc_array(len + 1, sizeof *ops);
    struct store_batch batch = { .ops = ops, .ops_len = len };
    const struct principal owner = store_owner();
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < len && code == ERR_OK; i++) {
        code = track_op_parse(json_array_get(requests, i), &ops[i], err);
        if (code == ERR_OK) {
            ops[i]->who = owner;
            ops[i]->time_ms = clock_wall().ms;
        }
    }
    code = code == ERR_OK ? open_existing(home, false, &store, err) : code;
    if (code == ERR_OK) {
        code = store_write(store, &batch, err);
        store_close(store);
    }
    for (size_t i = 0; i < len; i++) {
        if (code == ERR_OK) {
            json_push(outcomes, json_pack("[is]", (int)ops[i]->code, ops[i]->text));
        }
        track_op_destroy(ops[i]);
    }
    return code;
}

static enum err_code offline_bulk(const struct offline_request *request,
                                  struct err *err)
{
    return bulk_run_offline(request->home, request->args, request->out, err);
}

static enum err_code offline_remove(const struct offline_request *request,
                                    struct err *err)
{
    if (json_flag(request->args, "dry_run")) { /* the owner has every permission */
        return respond(request, "{}", err);
    }
    struct store *store = NULL;
    struct json_reader r = json_reader(request->args, err);
    struct removal *removal = removal_read(request->verb, &r);
    if (removal == NULL) {
        return r.code;
    }
    enum err_code code = open_for_removal(request->home, false, &store, err);
    if (code == ERR_OK) {
        struct store_batch batch = { .removal = removal };
        removal->who = store_owner();
        code = store_write(store, &batch, err);
        store_close(store);
    }
    if (code == ERR_OK) {
        AUTO_FREE char *text = removal_print(removal);
        code = removal->code != ERR_OK ? err_set(err, removal->code, "%s", text)
                                       : respond(request, text, err);
    }
    mem_free(removal);
    return code;
}

static bool is_over(const json_t *explained)
{
    const char *state = json_text(json_object_get(explained, "sweep"), "state");
    for (int i = 0; i < SWEEP_STATE_NR; i++) {
        if (strcmp(sweep_state_name((enum sweep_state)i), state) == 0) {
            return sweep_state_is_final((enum sweep_state)i);
        }
    }
    return false;
}

/* Whether it says that a budget is used up while trials are under way: which of these
 * matter, only all events tell. */
static bool is_ending(const json_t *explained)
{
    const json_t *reasons = json_object_get(explained, "reasons");
    const char *first = json_text(json_array_get(reasons, 0), "code");
    return strcmp(first, explain_code_name(EXPLAIN_OVER)) == 0 && !is_over(explained);
}

/* Without a coordinator no sweep is running, so trial counts suffice and the events of
 * each trial need not be replayed. ERR_UNSUPPORTED if this sweep needs them after
 * all. */
static enum err_code explain_sweep(struct store_reader *reader,
                                   const struct wiring_options *options,
                                   const char *sweep,
                                   json_t **out,
                                   struct err *err)
{
    AUTO_JSON json_t *answer = NULL;
    struct engine *engine = NULL;
    enum err_code code =
        wiring_engine_of_few(reader, options, sweep, NULL, &engine, err);
    if (code != ERR_OK) {
        return code;
    }
    code = explain_json(engine, NULL, sweep, NULL, &answer, err);
    engine_destroy(engine);
    if (code == ERR_OK && is_ending(answer)) {
        return err_set(err, ERR_UNSUPPORTED, "its trials matter");
    }
    if (code == ERR_OK) {
        *out = json_incref(answer);
    }
    return code;
}

/* Only reads, so it also works while the home is being written. */
static enum err_code offline_explain(const struct offline_request *request,
                                     struct err *err)
{
    const char *sweep = json_text(request->args, "sweep");
    uint32_t number = (uint32_t)json_int(request->args, "trial");
    const uint32_t *trial =
        json_object_get(request->args, "trial") != NULL ? &number : NULL;
    json_t **out = request->out;
    struct store_reader *reader = NULL;
    struct engine *engine = NULL;
    struct wiring_options options = { .lease_ms = COORDINATOR_LEASE_MS_DEFAULT };
    enum err_code code = store_reader_open(request->home, &reader, err);
    if (code != ERR_OK) {
        return code;
    }
    uint32_t at = number;
    options.trial_alone = json_flag(request->args, "alone");
    if (trial == NULL && explain_sweep(reader, &options, sweep, out, NULL) == ERR_OK) {
        store_reader_close(reader);
        return ERR_OK;
    }
    if (trial != NULL) {
        code = wiring_engine_of_few(reader, &options, sweep, &at, &engine, err);
        trial = code == ERR_OK ? &at : trial;
    }
    if (trial == NULL || code == ERR_UNSUPPORTED || code == ERR_CORRUPT) {
        code = wiring_engine_to_ask(reader, &options, &engine, err);
    }
    if (code == ERR_OK) {
        code = explain_json(engine, NULL, sweep, trial, out, err);
        engine_destroy(engine);
    }
    store_reader_close(reader);
    return code;
}

char *coordinator_first_pool(const char *home)
{
    struct store_reader *reader = NULL;
    struct engine *engine = NULL;
    const struct wiring_options options = { .lease_ms = COORDINATOR_LEASE_MS_DEFAULT };
    char *text = NULL;
    struct err ignored = {};
    if (store_reader_open(home, &reader, &ignored) != ERR_OK) {
        return NULL;
    }
    if (wiring_engine_to_ask(reader, &options, &engine, &ignored) == ERR_OK) {
        const struct pool *pool = pools_first_shared(engine_pools(engine));
        text = pool != NULL ? mem_strdup(pool->text) : NULL;
        engine_destroy(engine);
    }
    store_reader_close(reader);
    return text;
}

static enum err_code (*const HANDLERS[])(const struct offline_request *,
                                         struct err *) = {
#define REQUEST(name, handler, offline, ...) offline,
#include "core/requests.def"
};

bool coordinator_has_offline(const char *verb)
{
    return HANDLERS[verb_id_of(verb)] != NULL;
}

enum err_code coordinator_offline(const char *home,
                                  const char *verb,
                                  const json_t *args,
                                  json_t **out,
                                  struct err *err)
{
    const struct offline_request request = { home, verb, args, out };
    ASSERT(coordinator_has_offline(verb));
    return HANDLERS[verb_id_of(verb)](&request, err);
}
