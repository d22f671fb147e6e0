/* SPDX-License-Identifier: Apache-2.0 */
/* study.c – requests to engine events, engine effects to answers.
 * Responses are made when the engine has decided, before the host commits. */
#include "coordinator/study/study.h"
#include "coordinator/study/internal.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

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
#include "core/error_json.h"
#include "core/gpu_share.h"
#include "metrics/metric_line.h"

/* No request of the host has it. */
#define STEER_TOKEN UINT64_MAX

/* ---- the engine ---- */

static void step(struct study_session *study, struct event event)
{
    event.now = *study->host.now;
    event.wall = *study->host.wall;
    event.peer = study->host.peer;
    engine_step(study->host.engine, &event, &study->effects);
}

static void suggest(struct study_session *study, const struct fx_suggest *ask)
{
    struct suggest_known known =
        engine_known(study->host.engine, ask->sweep, ask->revision);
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

struct open_trial *open_trial_add(struct study_session *study,
                                  const struct msg_assign *assign)
{
    struct open_trial *trial = mem_alloc(sizeof *trial);
    trial->key = assign->key;
    trial->start_ms = clock_wall().ms;
    trial->names = metric_names_create();
    map_u64_set(&study->open, assign->key.trial, trial);
    trial->spec =
        engine_revision_spec(study->host.engine, study->sweep, assign->revision);
    trial->x =
        assign->x_len > 0 ? mem_dup(assign->x, assign->x_len * sizeof *trial->x) : NULL;
    return trial;
}

static void take_message(struct study_session *study, const struct message *message)
{
    if (message->kind == TO_AGENT_ASSIGN) {
        study->assigned = open_trial_add(study, &message->as.assign);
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

/* Takes the effect, and passes it to the host unless it is for this session. */
static void take_effect(struct study_session *study, struct effect *effect)
{
    if (effect->kind == FX_SEND && effect->peer == study->host.peer) {
        take_message(study, &effect->as.message);
    } else if (effect->kind == FX_SUGGEST && effect->as.suggest.sweep == study->sweep
               && (!study->host.runs_samplers || study->spec->sampler->immediate)) {
        suggest(study, &effect->as.suggest);
    } else if (effect->kind == FX_REPLY && effect->as.reply.token == STEER_TOKEN) {
        study->reply_code = effect->as.reply.code;
        mem_free(study->reply);
        study->reply = mem_take(&effect->as.reply.text);
    } else {
        vec_push(&study->host.effects->list, *effect);
        return;
    }
    effect_fini(effect);
}

/* A suggestion adds to the list of effects. */
void study_drive(struct study_session *study, struct event event)
{
    step(study, event);
    for (size_t i = 0; i < study->effects.list.len; i++) {
        struct effect effect = study->effects.list.ptr[i];
        study->effects.list.ptr[i].kind = FX_DRAINED; /* owns nothing */
        take_effect(study, &effect);
    }
    vec_reset(&study->effects.list);
}

/* ---- answers ---- */

static void answer_trial(const struct open_trial *trial, struct strbuf *answers)
{
    const struct attempt_key *key = &trial->key;
    strbuf_addf(answers, "{\"trial\":%" PRIu32 ",\"params\":", key->trial);
    space_print_json(trial->spec->space, trial->x, answers);
    if (key->attempt > 1) {
        strbuf_addf(answers, ",\"attempt\":%" PRIu32, key->attempt);
    }
    strbuf_adds(answers, "}\n");
}

static const char *done_word(const struct study_session *study, enum sweep_end end)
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
static void answer_none(const struct study_session *study, struct strbuf *answers)
{
    struct sweep_summary summary;
    engine_summary(study->host.engine, study->sweep, &summary);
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
        error_json_add(ERR_STATE, text, answers);
        return;
    }
    case SWEEP_STATE_NR:
        break;
    }
    UNREACHABLE();
}

/* ---- ask ---- */

/* The failure breaker saves machines from useless work. A client that asks for another
 * trial has seen the failures and wants to continue. */
static void resume_if_broken(struct study_session *study)
{
    struct sweep_summary summary;
    engine_summary(study->host.engine, study->sweep, &summary);
    if (summary.state == SWEEP_PAUSED && !summary.paused_by_user) {
        study_drive(study,
                    (struct event){ .kind = EV_STEER,
                                    .as.steer = { .verb = STEER_RESUME,
                                                  .sweep = study->sweep_id,
                                                  .cause = "asked for a trial" } });
    }
}

static void
on_ask(struct study_session *study, int64_t clock_ms, struct strbuf *answers)
{
    if (clock_ms >= 0) {
        study_drive(study, (struct event){ .kind = EV_CLOCK, .as.clock_ms = clock_ms });
    }
    resume_if_broken(study);
    study->assigned = NULL;
    study_drive(study, (struct event){ .kind = EV_WANT, .as.want = 1 });
    if (study->assigned != NULL) {
        answer_trial(study->assigned, answers);
        return;
    }
    study_drive(study, (struct event){ .kind = EV_WANT, .as.want = 0 });
    if (!study->host.runs_samplers
        || !engine_is_suggesting(study->host.engine, study->sweep)) {
        answer_none(study, answers);
    }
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

/* Takes over an interrupted trial if necessary. NULL: it is not available. */
static struct open_trial *claim(struct study_session *study, uint32_t number)
{
    bool was_open = map_u64_has(&study->open, number);
    if (!was_open) {
        study_drive(study, (struct event){ .kind = EV_CLAIM, .as.claim = number });
    }
    struct open_trial *trial = map_u64_get(&study->open, number);
    if (trial != NULL && !was_open) {
        open_trial_keep_params(study, trial);
    }
    if (trial != NULL) { /* other clients and users also cause stops */
        trial->stop = engine_attempt_status(study->host.engine, trial->key).stop;
    }
    return trial;
}

static enum err_code on_claim(struct study_session *,
                              struct open_trial *trial,
                              const json_t *,
                              struct strbuf *answers,
                              struct err *)
{
    answer_trial(trial, answers);
    return ERR_OK;
}

static enum err_code find_open(struct study_session *study,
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
    engine_summary(study->host.engine, study->sweep, &summary);
    bool may_claim =
        number >= 0 && number <= UINT32_MAX && strcmp(verb, "release") != 0;
    *out = may_claim ? claim(study, (uint32_t)number)
                     : map_u64_get(&study->open, (uint64_t)number);
    if (*out == NULL && (number < 0 || number >= trials_made(&summary))) {
        return err_set(err, ERR_NOTFOUND, "no trial %" PRId64, number);
    }
    if (*out == NULL) {
        return err_set(err, ERR_STATE,
                       "trial %" PRId64
                       " is not open: its result was already sent, another client has "
                       "it, or ask has not returned it yet",
                       number);
    }
    return ERR_OK;
}

static enum err_code
on_best(const struct study_session *study, struct strbuf *answers, struct err *err)
{
    struct sweep_summary summary;
    char value[NUM_TEXT_SIZE];
    engine_summary(study->host.engine, study->sweep, &summary);
    if (!summary.has_best) {
        return err_set(err, ERR_STATE, "%s",
                       !summary.infeasible ? "no trial has a value yet"
                       : study->spec->fidelity.name != NULL
                           ? "no trial has ended at the full fidelity"
                           : "no trial meets the constraints");
    }
    num_format_f64(summary.best_value, value);
    const char *quote = isfinite(summary.best_value) ? "" : "\"";
    strbuf_addf(answers, "{\"trial\":%" PRIu32 ",\"value\":%s%s%s", summary.best_trial,
                quote, value, quote);
    reported_print_pareto(study->host.engine, study->sweep, answers);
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

static void on_info(const struct study_session *study, struct strbuf *answers)
{
    const struct sweep_spec *spec = engine_spec(study->host.engine, study->sweep);
    struct sweep_summary summary;
    engine_summary(study->host.engine, study->sweep, &summary);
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
    strbuf_addf(answers, "},\"done\":%" PRIu32,
                summary.counts[TRIAL_FINISHED] + summary.counts[TRIAL_PRUNED]);
    const struct resources *need = &spec->run.resources;
    if (need->gpus > 0) {
        strbuf_addf(answers, ",\"gpus\":%g",
                    (double)gpu_amount(need->gpus, need->gpu_share) / GPU_PARTS);
    }
    if (spec->fidelity.name != NULL) {
        strbuf_adds(answers, ",\"fidelity\":{\"parameter\":");
        json_emit_str(str_from(spec->fidelity.name), answers);
        strbuf_addf(answers, ",\"full\":%.15g}", spec->fidelity.full);
    }
    if (summary.infeasible) {
        strbuf_addf(answers, ",\"closest\":%" PRIu32, summary.best_trial);
    }
    strbuf_adds(answers, "}\n");
}

static enum err_code on_enqueue(struct study_session *study,
                                const json_t *points,
                                struct strbuf *answers,
                                struct err *err)
{
    if (!json_is_array(points)) {
        return err_set(err, ERR_INVALID, "enqueue: expected a list of points");
    }
    AUTO_FREE char *text = json_dump_line(points);
    study_drive(study, (struct event){ .kind = EV_STEER,
                                       .token = STEER_TOKEN,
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

struct request_kind {
    const char *keys[8];        /* the first names the request; ended by NULL */
    trial_request_fn *on_trial; /* NULL: it is not about one trial */
};

/* Requests that are no trial's: ask, best, info and enqueue. */
static enum err_code handle_plain(struct study_session *study,
                                  const json_t *request,
                                  const struct request_kind *kind,
                                  struct strbuf *answers,
                                  struct err *err)
{
    const char *verb = kind->keys[0];
    int64_t clock_ms = -1;
    if (check_members(request, kind->keys, err) != ERR_OK
        || study_read_seconds(request, "clock", &clock_ms, err) != ERR_OK) {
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
        on_ask(study, clock_ms, answers);
    }
    return ERR_OK;
}

static const struct request_kind request_kinds[] = {
    { { "ask", "clock" }, NULL },
    { { "best" }, NULL },
    { { "info" }, NULL },
    { { "enqueue" }, NULL },
    { { "report", "value", "values", "step", "metric" }, study_on_report },
    { { "tell", "value", "values", "state", "tags", "cause", "seconds" },
      study_on_tell },
    { { "suggest", "name", "spec", "value" }, study_on_suggest },
    { { "release" }, study_on_release },
    { { "claim" }, on_claim },
};

/* Whether an earlier session carried out this request, and its response was lost. */
static bool repeats_end(const struct study_session *study, const json_t *request)
{
    const json_t *tell = json_object_get(request, "tell");
    const json_t *number = tell != NULL ? tell : json_object_get(request, "release");
    return study->ended >= 0 && json_is_integer(number)
           && json_integer_value(number) == study->ended;
}

static enum err_code handle(struct study_session *study,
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
        return err_set(
            err, ERR_INVALID,
            "expected an object with one of \"ask\", \"report\", \"tell\", "
            "\"best\", \"suggest\", \"release\", \"info\", \"enqueue\", \"claim\"");
    }
    if (kind->on_trial == NULL) {
        return handle_plain(study, request, kind, answers, err);
    }
    struct open_trial *trial = NULL;
    enum err_code code = check_members(request, kind->keys, err);
    if (code == ERR_OK) {
        code = find_open(study, request, kind->keys[0], &trial, err);
    }
    return code == ERR_OK ? kind->on_trial(study, trial, request, answers, err) : code;
}

void study_session_request(struct study_session *study,
                           const char *line,
                           size_t len,
                           struct strbuf *answers)
{
    AUTO_JSON json_t *request = NULL;
    struct err err = {};
    enum err_code code = study_parse(line, len, &request, &err);
    if (code == ERR_OK && !json_is_object(request)) {
        code = err_set(&err, ERR_INVALID, "expected a JSON object");
    }
    if (code == ERR_OK && repeats_end(study, request)) {
        strbuf_adds(answers, "{\"ok\":true}\n");
    } else if (code == ERR_OK) {
        code = handle(study, request, answers, &err);
    }
    study->ended = -1;
    if (code != ERR_OK) {
        error_json_add(code, err.msg, answers);
    }
}
