/* SPDX-License-Identifier: Apache-2.0 */
/* ask_tell.c – requests to engine events, engine effects to answers.
 * Owns engine, store and the open trials of one study. Knows the engine's messages to
 * an agent. Does not know where lines come from or go to.
 *
 * Answers are made when the engine has decided, not when it is on disk: the caller
 * gathers them, commits once for many and only then gives them away. */
#include "client/ask_tell/ask_tell.h"
#include "client/ask_tell/internal.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>
#include <time.h>

#include "base/assert.h"
#include "base/json.h"
#include "base/json_reader.h"
#include "base/limits.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/owned.h"
#include "base/sys/clock.h"
#include "base/vec.h"
#include "coordinator/engine/engine.h"
#include "coordinator/engine/schedule/suggest.h"
#include "coordinator/wiring.h"
#include "metrics/metric_line.h"
#include "pruners/registry.h"
#include "samplers/registry.h"
#include "store/store.h"
#include "store/sweep_experiments.h"

/* The only connection of the engine. */
#define PEER         1
#define SUBMIT_TOKEN 1
#define AGENT_ID     "ask-tell"
/* The one who asks is this process: it is never given up for being silent. */
#define LEASE_MS     (INT64_MAX / 4 / NS_PER_MS)
#define FULL_RETRY_S 1

/* ---- the engine ---- */

static void step(struct ask_tell *study, struct event event)
{
    event.now = clock_mono();
    event.wall = clock_wall();
    event.peer = PEER;
    engine_step(study->engine, &event, &study->effects);
}

static void suggest(struct ask_tell *study, const struct fx_suggest *ask)
{
    struct suggest_known known = engine_known(study->engine, ask->sweep, ask->revision);
    struct suggest_answer answer;
    suggest_find(&known, ask, &answer);
    step(study, (struct event){ .kind = EV_SUGGESTED,
                                .as.suggested = suggest_answer_event(ask, &answer) });
    suggest_answer_fini(&answer);
}

void open_trial_destroy(struct open_trial *trial)
{
    metric_names_destroy(trial->names);
    taken_params_fini(&trial->taken);
    mem_free(trial->x);
    mem_free(trial->cause);
    mem_free(trial);
}

static void take_assign(struct ask_tell *study, const struct msg_assign *assign)
{
    struct open_trial *trial = mem_alloc(sizeof *trial);
    trial->key = assign->key;
    trial->start_ms = clock_wall().ms;
    trial->names = metric_names_create();
    map_u64_set(&study->open, assign->key.trial, trial);
    study->assigned = trial;
    trial->spec = engine_revision_spec(study->engine, study->sweep, assign->revision);
    trial->x =
        assign->x_len > 0 ? mem_dup(assign->x, assign->x_len * sizeof *trial->x) : NULL;
}

static void take_message(struct ask_tell *study, const struct message *message)
{
    if (message->kind == TO_AGENT_ASSIGN) {
        take_assign(study, &message->as.assign);
    } else if (message->kind == TO_AGENT_STOP) {
        struct open_trial *trial =
            map_u64_get(&study->open, message->as.stop.key.trial);
        if (trial != NULL && attempt_key_eq(trial->key, message->as.stop.key)) {
            const char *cause = message->as.stop.cause;
            trial->stop = message->as.stop.reason != STOP_NONE; /* else withdrawn */
            mem_free(trial->cause);
            trial->cause = cause != NULL ? mem_strdup(cause) : NULL;
        }
    }
}

static void take_effect(struct ask_tell *study, struct effect *effect)
{
    switch (effect->kind) {
    case FX_PERSIST:
        if (study->store != NULL) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&study->records, effect->as.record);
            effect->as.record = NULL;
        }
        return;
    case FX_SEND:
        take_message(study, &effect->as.message);
        return;
    case FX_SUGGEST:
        suggest(study, &effect->as.suggest);
        return;
    case FX_REPLY:
        study->reply_code = effect->as.reply.code;
        mem_free(study->reply);
        study->reply = mem_take(&effect->as.reply.text);
        return;
    case FX_WARN:
        study->warn("%s", effect->as.warning);
        return;
    case FX_SWEEP_ENDED:
    case FX_REGISTER:
    case FX_NOTIFY:
    case FX_POOL:
    case FX_DRAINED:
        return;
    case FX_OFFER: /* never the engine's */
    case FX_KIND_NR:
        break;
    }
    UNREACHABLE();
}

/* A suggestion adds to the list of effects. */
void ask_tell_drive(struct ask_tell *study, struct event event)
{
    step(study, event);
    for (size_t i = 0; i < study->effects.list.len; i++) {
        struct effect effect = study->effects.list.ptr[i];
        study->effects.list.ptr[i].kind = FX_DRAINED; /* owns nothing */
        take_effect(study, &effect);
        effect_fini(&effect);
    }
    vec_reset(&study->effects.list);
}

/* ---- answers ---- */

static void answer_error(struct strbuf *answers, const char *text)
{
    strbuf_adds(answers, "{\"error\":");
    json_emit_str(str_from(text), answers);
    strbuf_adds(answers, "}\n");
}

static void answer_trial(struct ask_tell *study, struct strbuf *answers)
{
    const struct attempt_key *key = &study->assigned->key;
    strbuf_addf(answers, "{\"trial\":%" PRIu32 ",\"params\":", key->trial);
    space_print_json(study->assigned->spec->space, study->assigned->x, answers);
    if (key->attempt > 1) {
        strbuf_addf(answers, ",\"attempt\":%" PRIu32, key->attempt);
    }
    strbuf_adds(answers, "}\n");
}

static const char *done_word(const struct ask_tell *study, enum sweep_end end)
{
    if (end == SWEEP_END_TARGET) {
        return "target";
    }
    if (end == SWEEP_END_TRIED) {
        return strcmp(study->spec->sampler->name, "grid") == 0 ? "grid" : "space";
    }
    return "budget";
}

/* Why there is no trial to give. */
static void answer_none(const struct ask_tell *study, struct strbuf *answers)
{
    struct sweep_summary summary;
    engine_summary(study->engine, study->sweep, &summary);
    const char *cause = summary.cause != NULL ? summary.cause : "";
    switch (summary.state) {
    case SWEEP_RUNNING:
        strbuf_adds(answers, "{\"wait\":\"outstanding\"}\n");
        return;
    case SWEEP_FINISHED:
        strbuf_addf(answers, "{\"done\":\"%s\"}\n", done_word(study, summary.end));
        return;
    case SWEEP_STOPPED:
        strbuf_adds(answers, "{\"done\":\"stopped\"}\n");
        return;
    case SWEEP_PAUSED:
    case SWEEP_FAILED: {
        AUTO_FREE char *text =
            mem_printf("the sweep is %s: %s", sweep_state_name(summary.state), cause);
        answer_error(answers, text);
        return;
    }
    case SWEEP_STATE_NR:
        break;
    }
    UNREACHABLE();
}

/* ---- ask ---- */

/* The failure breaker saves machines from useless work; whoever asks for the next trial
 * has seen the failures and wants to go on. */
static void resume_if_broken(struct ask_tell *study)
{
    struct sweep_summary summary;
    engine_summary(study->engine, study->sweep, &summary);
    if (summary.state == SWEEP_PAUSED && !summary.paused_by_user) {
        ask_tell_drive(study,
                       (struct event){ .kind = EV_STEER,
                                       .as.steer = { .verb = STEER_RESUME,
                                                     .sweep = study->sweep_id,
                                                     .cause = "asked for a trial" } });
    }
}

static void on_ask(struct ask_tell *study, struct strbuf *answers)
{
    resume_if_broken(study);
    study->assigned = NULL;
    ask_tell_drive(study, (struct event){ .kind = EV_WANT, .as.want = 1 });
    if (study->assigned != NULL) {
        answer_trial(study, answers);
        return;
    }
    ask_tell_drive(study, (struct event){ .kind = EV_WANT, .as.want = 0 });
    answer_none(study, answers);
}

/* ---- requests ---- */

static enum err_code
check_members(const json_t *request, const char *const *known, struct err *err)
{
    const char *key = NULL;
    json_t *value = NULL;
    /* It is not changed. NOLINTNEXTLINE(performance-no-int-to-ptr) */
    json_object_foreach((json_t *)(uintptr_t)request, key, value)
    {
        size_t i = 0;
        while (known[i] != NULL && strcmp(known[i], key) != 0) {
            i++;
        }
        if (known[i] == NULL) {
            return err_set(err, ERR_INVALID, "unknown key '%s'", key);
        }
    }
    return ERR_OK;
}

static int64_t trials_made(const struct sweep_summary *summary)
{
    int64_t made = 0;
    for (size_t i = 0; i < TRIAL_STATE_NR; i++) {
        made += summary->counts[i];
    }
    return made;
}

static enum err_code find_open(const struct ask_tell *study,
                               const json_t *request,
                               const char *verb,
                               struct open_trial **out,
                               struct err *err)
{
    int64_t number = -1;
    enum err_code code = json_get_i64(request, verb, "", &number, err);
    if (code != ERR_OK) {
        return code;
    }
    struct sweep_summary summary;
    engine_summary(study->engine, study->sweep, &summary);
    *out = number >= 0 ? map_u64_get(&study->open, (uint64_t)number) : NULL;
    if (*out == NULL && (number < 0 || number >= trials_made(&summary))) {
        return err_set(err, ERR_NOTFOUND, "no trial %" PRId64, number);
    }
    if (*out == NULL) {
        return err_set(
            err, ERR_STATE,
            "trial %" PRId64
            " is not open: its result was already sent, or ask has not returned it yet",
            number);
    }
    return ERR_OK;
}

static enum err_code
on_best(const struct ask_tell *study, struct strbuf *answers, struct err *err)
{
    struct sweep_summary summary;
    char value[NUM_TEXT_SIZE];
    engine_summary(study->engine, study->sweep, &summary);
    if (!summary.has_best) {
        return err_set(err, ERR_STATE, "%s",
                       summary.infeasible ? "no trial meets the constraints"
                                          : "no trial has a value yet");
    }
    num_format_f64(summary.best_value, value);
    const char *quote = isfinite(summary.best_value) ? "" : "\"";
    strbuf_addf(answers, "{\"trial\":%" PRIu32 ",\"value\":%s%s%s", summary.best_trial,
                quote, value, quote);
    reported_print_pareto(study->engine, study->sweep, answers);
    strbuf_adds(answers, "}\n");
    return ERR_OK;
}

/* Appends the metrics of the results from `first` to before `end` as a JSON list. */
static void print_metrics(const struct sweep_spec *spec,
                          size_t first,
                          size_t end,
                          struct strbuf *out)
{
    strbuf_addc(out, '[');
    for (size_t i = first; i < end; i++) {
        strbuf_adds(out, i > first ? "," : "");
        json_emit_str(str_from(results_at(spec, i)->metric), out);
    }
    strbuf_addc(out, ']');
}

static void on_info(const struct ask_tell *study, struct strbuf *answers)
{
    const struct sweep_spec *spec = engine_spec(study->engine, study->sweep);
    struct sweep_summary summary;
    engine_summary(study->engine, study->sweep, &summary);
    strbuf_addf(answers, "{\"id\":\"%s\",\"name\":", study->sweep_id);
    json_emit_str(str_from(spec->name), answers);
    strbuf_addf(answers,
                ",\"open\":%s,\"objectives\":", spec->space->open ? "true" : "false");
    print_metrics(spec, 0, objectives_len(spec), answers);
    strbuf_adds(answers, ",\"constraints\":");
    print_metrics(spec, objectives_len(spec), results_len(spec), answers);
    strbuf_adds(answers, ",\"space\":{");
    for (size_t i = 0; i < spec->space->len; i++) {
        strbuf_adds(answers, i > 0 ? "," : "");
        json_emit_str(str_from(spec->space->params[i].name), answers);
        strbuf_addc(answers, ':');
        taken_print_spec(spec->space, i, answers);
    }
    strbuf_addc(answers, '}');
    if (summary.infeasible) {
        strbuf_addf(answers, ",\"closest\":%" PRIu32, summary.best_trial);
    }
    strbuf_adds(answers, "}\n");
}

static enum err_code on_enqueue(struct ask_tell *study,
                                const json_t *points,
                                struct strbuf *answers,
                                struct err *err)
{
    if (!json_is_array(points)) {
        return err_set(err, ERR_INVALID, "enqueue: expected a list of points");
    }
    AUTO_FREE char *text = json_dump_line(points);
    ask_tell_drive(study, (struct event){ .kind = EV_STEER,
                                          .token = SUBMIT_TOKEN,
                                          .as.steer = { .verb = STEER_ENQUEUE,
                                                        .sweep = study->sweep_id,
                                                        .cause = "enqueued by ask-tell",
                                                        .points = text,
                                                        .points_len = strlen(text) } });
    if (study->reply_code != ERR_OK) {
        return err_set(err, study->reply_code, "%s", study->reply);
    }
    strbuf_adds(answers, "{\"ok\":true}\n");
    return ERR_OK;
}

/* Requests that are no trial's: ask, best, info and enqueue. */
static enum err_code handle_plain(struct ask_tell *study,
                                  const json_t *request,
                                  const char *verb,
                                  struct strbuf *answers,
                                  struct err *err)
{
    const char *const keys[] = { verb, NULL };
    if (check_members(request, keys, err) != ERR_OK) {
        return err->code;
    }
    if (strcmp(verb, "enqueue") == 0) {
        return on_enqueue(study, json_object_get(request, verb), answers, err);
    }
    if (!json_flag(request, verb)) {
        return err_set(err, ERR_INVALID, "%s: expected true", verb);
    }
    if (strcmp(verb, "best") == 0) {
        return on_best(study, answers, err);
    }
    if (strcmp(verb, "info") == 0) {
        on_info(study, answers);
    } else {
        on_ask(study, answers);
    }
    return ERR_OK;
}

struct request_kind {
    const char *keys[8];        /* the first names the request; ended by NULL */
    trial_request_fn *on_trial; /* NULL: it is not about one trial */
};

static const struct request_kind request_kinds[] = {
    { { "ask" }, NULL },
    { { "best" }, NULL },
    { { "info" }, NULL },
    { { "enqueue" }, NULL },
    { { "report", "value", "values", "step", "metric" }, ask_tell_on_report },
    { { "tell", "value", "values", "state", "tags", "cause" }, ask_tell_on_tell },
    { { "suggest", "name", "spec", "value" }, ask_tell_on_suggest },
    { { "release" }, ask_tell_on_release },
};

static enum err_code handle(struct ask_tell *study,
                            const json_t *request,
                            struct strbuf *answers,
                            struct err *err)
{
    const struct request_kind *kind = NULL;
    size_t found = 0;
    for (size_t i = 0; i < ARRAY_LEN(request_kinds); i++) {
        if (json_object_get(request, request_kinds[i].keys[0]) != NULL) {
            kind = &request_kinds[i];
            found++;
        }
    }
    if (found != 1) {
        return err_set(err, ERR_INVALID,
                       "expected an object with one of \"ask\", \"report\", \"tell\", "
                       "\"best\", \"suggest\", \"release\", \"info\", \"enqueue\"");
    }
    if (kind->on_trial == NULL) {
        return handle_plain(study, request, kind->keys[0], answers, err);
    }
    struct open_trial *trial = NULL;
    enum err_code code = check_members(request, kind->keys, err);
    if (code == ERR_OK) {
        code = find_open(study, request, kind->keys[0], &trial, err);
    }
    return code == ERR_OK ? kind->on_trial(study, trial, request, answers, err) : code;
}

void ask_tell_request(struct ask_tell *study,
                      const char *line,
                      size_t len,
                      struct strbuf *answers)
{
    AUTO_JSON json_t *request = NULL;
    struct err err = { 0 };
    enum err_code code = ask_tell_parse(line, len, &request, &err);
    if (code == ERR_OK && !json_is_object(request)) {
        code = err_set(&err, ERR_INVALID, "expected a JSON object");
    }
    if (code == ERR_OK) {
        code = handle(study, request, answers, &err);
    }
    if (code != ERR_OK) {
        answer_error(answers, err.msg);
    }
}

/* ---- the disk ---- */

static void forget_records(struct ask_tell *study)
{
    for (size_t i = 0; i < study->records.len; i++) {
        record_destroy(study->records.ptr[i]);
    }
    vec_reset(&study->records);
}

/* A checkpoint that fails now is tried again later; the WAL only grows meanwhile. */
static void checkpoint(struct ask_tell *study)
{
    struct err err = { 0 };
    if (store_checkpoint(study->store, &err) != ERR_OK) {
        study->warn("%s", err.msg);
    }
}

enum err_code ask_tell_commit(struct ask_tell *study, struct err *err)
{
    if (study->records.len == 0) {
        return ERR_OK;
    }
    enum err_code code = ERR_OK;
    while (
        (code = store_apply(study->store, study->records.ptr, study->records.len, err))
        == ERR_FULL) {
        study->warn("disk full: %s", err->msg);
        (void)nanosleep(&(struct timespec){ .tv_sec = FULL_RETRY_S }, NULL);
    }
    forget_records(study);
    if (code == ERR_OK && store_checkpoint_due(study->store) == STORE_DUE_NOW) {
        checkpoint(study);
    }
    return code;
}

/* ---- opening ---- */

static enum err_code
open_engine(struct ask_tell *study, const char *home, struct err *err)
{
    if (home == NULL) {
        struct engine_config config = { .lease_ms = LEASE_MS,
                                        .samplers = &sampler_registry_all,
                                        .pruners = &pruner_registry_all,
                                        .home_id = "memory",
                                        .next_run_key = 1 };
        study->engine = engine_create(&config);
        return ERR_OK;
    }
    struct wiring_options options = { .lease_ms = LEASE_MS };
    enum err_code code = store_open(home, &study->store, err);
    return code == ERR_OK ? wiring_engine(study->store, &options, &study->engine, err)
                          : code;
}

static void say_hello(struct ask_tell *study)
{
    struct msg_hello hello = { .agent_id = AGENT_ID,
                               .host = "",
                               .boot = (uint64_t)clock_wall().ms,
                               .slots = 1,
                               .only_sweep = study->sweep };
    ask_tell_drive(study, (struct event){ .kind = EV_HELLO, .as.hello = hello });
}

static enum err_code
open_study(struct ask_tell *study, const struct ev_submit *submit, struct err *err)
{
    struct event event = { .kind = EV_SUBMIT,
                           .token = SUBMIT_TOKEN,
                           .as.submit = *submit };
    event.as.submit.command_optional = true;
    ask_tell_drive(study, (struct event){ .kind = EV_START });
    ask_tell_drive(study, event);
    if (study->reply_code != ERR_OK) {
        return err_set(err, study->reply_code, "%s", study->reply);
    }
    AUTO_JSON json_t *reply = NULL;
    const char *id = NULL;
    if (json_parse(study->reply, strlen(study->reply), &reply, err) != ERR_OK
        || json_get_str(reply, "id", "", &id, err) != ERR_OK
        || engine_find_sweep(study->engine, id, &study->sweep, err) != ERR_OK) {
        return err->code;
    }
    study->sweep_id = mem_strdup(id);
    study->status = mem_strdup(json_str(reply, "status"));
    study->spec = engine_spec(study->engine, study->sweep);
    say_hello(study);
    return ask_tell_commit(study, err);
}

enum err_code ask_tell_open(const char *home,
                            warn_fn *warn,
                            const struct ev_submit *submit,
                            struct ask_tell **out,
                            struct err *err)
{
    struct ask_tell *study = mem_alloc(sizeof *study);
    study->warn = warn;
    map_u64_init(&study->open);
    enum err_code code = open_engine(study, home, err);
    if (code == ERR_OK && home != NULL) {
        code = sweep_experiments_check(home, submit->text, err);
    }
    if (code == ERR_OK) {
        code = open_study(study, submit, err);
    }
    if (code != ERR_OK) {
        ask_tell_close(study);
        return code;
    }
    *out = study;
    return ERR_OK;
}

const char *ask_tell_status(const struct ask_tell *study)
{
    return study->status;
}

void ask_tell_close(struct ask_tell *study)
{
    if (study == NULL) {
        return;
    }
    map_u64_destroy_all(&study->open, open_trial_destroy);
    forget_records(study);
    vec_fini(&study->records);
    effects_fini(&study->effects);
    engine_destroy(study->engine);
    store_close(study->store);
    mem_free(study->sweep_id);
    mem_free(study->status);
    mem_free(study->reply);
    mem_free(study);
}
