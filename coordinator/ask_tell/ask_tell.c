/* SPDX-License-Identifier: Apache-2.0 */
/* ask_tell.c – requests to engine events, engine effects to answers.
 * Owns engine, store and the open trials of one study. Knows the engine's messages to
 * an agent. Does not know where lines come from or go to.
 *
 * Answers are made when the engine has decided, not when it is on disk: the caller
 * gathers them, commits once for many and only then gives them away. */
#include "coordinator/ask_tell/ask_tell.h"
#include "coordinator/ask_tell/reported_values.h"

#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "agent/metrics/metric_line.h"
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

/* A trial that was handed out and not told. */
struct open_trial {
    struct attempt_key key;
    int64_t start_ms;
    uint64_t seq;               /* last entry reported */
    struct metric_names *names; /* of its metrics, with their numbers of points */
    bool reported;              /* the objective, at least once */
    uint64_t told; /* bits of the results that were, see reported_values.h */
    int64_t step;  /* of the latest of these */
    double value;
    bool stop;   /* the engine wants it to end … */
    char *cause; /* … for this reason; owned */
};

struct ask_tell {
    warn_fn *warn;
    struct store *store; /* NULL: in memory */
    struct engine *engine;
    struct effects effects;       /* asked for by the request under way */
    VEC(struct record *) records; /* not on disk yet, owned */
    uint32_t sweep;
    const struct sweep_spec *spec;
    struct map_u64 open; /* trial → struct open_trial */
    char *status;        /* of the response to the submission */
    char *sweep_id;
    /* what the last steps led to: */
    struct open_trial *assigned;
    uint32_t revision; /* of the file, whose space … */
    double *x;         /* … its point is in */
    enum err_code reply_code;
    char *reply;
};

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

static void open_trial_destroy(struct open_trial *trial)
{
    metric_names_destroy(trial->names);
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
    study->revision = assign->revision;
    mem_free(study->x);
    study->x = mem_dup(assign->x, assign->x_len * sizeof *study->x);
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
            trial->stop = true;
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

/* One event and all that follows from it; a suggestion adds to the list. */
static void drive(struct ask_tell *study, struct event event)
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
    const struct sweep_spec *spec =
        engine_revision_spec(study->engine, study->sweep, study->revision);
    space_print_json(spec->space, study->x, answers);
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
        drive(study, (struct event){ .kind = EV_STEER,
                                     .as.steer = { .verb = STEER_RESUME,
                                                   .sweep = study->sweep_id,
                                                   .cause = "asked for a trial" } });
    }
}

static void on_ask(struct ask_tell *study, struct strbuf *answers)
{
    resume_if_broken(study);
    study->assigned = NULL;
    drive(study, (struct event){ .kind = EV_WANT, .as.want = 1 });
    if (study->assigned != NULL) {
        answer_trial(study, answers);
        return;
    }
    drive(study, (struct event){ .kind = EV_WANT, .as.want = 0 });
    answer_none(study, answers);
}

/* ---- report and tell ---- */

/* One report of the trial to the engine: a point, unless it is NULL, and the end,
 * unless that is END_NONE. */
static void send_report(struct ask_tell *study,
                        struct open_trial *trial,
                        const struct agent_point *point,
                        struct rec_ended ended,
                        const char *cause)
{
    const uint32_t name = 0;
    int64_t now_ms = clock_wall().ms;
    struct report report = { .key = trial->key,
                             .first_seq = trial->seq + 1,
                             .has_started = trial->seq == 0,
                             .started = { .time_ms = trial->start_ms },
                             .has_ended = ended.end != END_NONE,
                             .ended = ended,
                             .cause = cause };
    report.ended.start_ms = trial->start_ms;
    report.ended.end_ms = now_ms;
    if (point != NULL) {
        report.points = (struct rec_points){ .len = 1,
                                             .names = &point->name,
                                             .names_len = 1,
                                             .name = &name,
                                             .step = &point->step,
                                             .time_ms = &now_ms,
                                             .value = &point->value };
    }
    trial->seq += (report.has_started ? 1u : 0u) + report.points.len
                  + (report.has_ended ? 1u : 0u);
    drive(study, (struct event){ .kind = EV_REPORT, .as.report = report });
}

static bool is_given(const json_t *request, const char *key)
{
    const json_t *value = json_object_get(request, key);
    return value != NULL && !json_is_null(value);
}

/* Sends one value of a report. `step` NULL: the next of that metric. */
static enum err_code report_value(struct ask_tell *study,
                                  struct open_trial *trial,
                                  struct agent_point given,
                                  const int64_t *step,
                                  struct err *err)
{
    struct agent_point point = { 0 };
    if (!metric_names_point(trial->names, str_from(given.name), step, &point)) {
        return err_set(err, ERR_TOOBIG, "a trial has at most %d metrics",
                       METRIC_NAMES_LOGGED_MAX);
    }
    ASSERT(point.name != NULL);
    point.value = given.value;
    trial->told |= reported_bits(study->spec, point.name);
    if (strcmp(point.name, study->spec->objective.metric) == 0) {
        trial->reported = true;
        trial->step = point.step;
        trial->value = point.value;
    }
    send_report(study, trial, &point, (struct rec_ended){ .end = END_NONE }, NULL);
    return ERR_OK;
}

static enum err_code on_report(struct ask_tell *study,
                               struct open_trial *trial,
                               const json_t *request,
                               struct strbuf *answers,
                               struct err *err)
{
    struct reported_metrics report;
    enum err_code code = reported_metrics_read(study->spec, request, &report, err);
    for (size_t i = 0; code == ERR_OK && i < report.len; i++) {
        code = report_value(study, trial, report.points[i],
                            report.has_step ? &report.step : NULL, err);
    }
    if (code == ERR_OK) {
        strbuf_addf(answers, "{\"trial\":%" PRIu32 ",\"stop\":%s}\n", trial->key.trial,
                    trial->stop ? "true" : "false");
    }
    return code;
}

/* States of an end, also in the words of Optuna's and MLflow's clients. */
static enum attempt_end end_named(const char *state)
{
    static const struct {
        const char *name;
        enum attempt_end end;
    } names[] = { { "finished", END_EXITED },
                  { "complete", END_EXITED },
                  { "failed", END_FAILED },
                  { "fail", END_FAILED },
                  { "pruned", END_PRUNED } };
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (strcasecmp(state, names[i].name) == 0) {
            return names[i].end;
        }
    }
    return END_NONE;
}

/* Which end a tell means. Without a state a value is a finished trial's, unless the
 * client was told to stop: then it is where the trial was when it was given up. */
static enum err_code tell_end(const struct open_trial *trial,
                              const json_t *request,
                              bool has_value,
                              struct rec_ended *ended,
                              struct err *err)
{
    const char *state = !has_value ? "" : trial->stop ? "pruned" : "finished";
    if (json_opt_str(request, "state", "", &state, err) != ERR_OK) {
        return err->code;
    }
    ended->end = end_named(state);
    if (ended->end == END_NONE && state[0] != '\0') {
        return err_set(err, ERR_INVALID,
                       "state: expected \"finished\", \"failed\" or \"pruned\", got "
                       "\"%s\"",
                       state);
    }
    if (ended->end == END_FAILED && has_value) {
        return err_set(err, ERR_INVALID,
                       "a failed trial has no value: send {\"tell\":%" PRIu32
                       ",\"state\":\"failed\"}, or the value without a state",
                       trial->key.trial);
    }
    if (ended->end == END_NONE
        || (ended->end == END_EXITED && !has_value && !trial->reported)) {
        return err_set(err, ERR_INVALID,
                       "tell requires a value, or \"state\": \"failed\" or \"pruned\"");
    }
    ended->exit_status = ended->end == END_FAILED ? 1 : 0;
    return ERR_OK;
}

/* The told value is the trial's last word: a step behind none that was reported. */
static enum err_code on_tell(struct ask_tell *study,
                             struct open_trial *trial,
                             const json_t *request,
                             struct strbuf *answers,
                             struct err *err)
{
    struct agent_point point = { .name = study->spec->objective.metric,
                                 .step = trial->reported ? trial->step : 0 };
    struct rec_ended ended = { .end = END_NONE };
    bool has_value = json_object_get(request, "value") != NULL;
    if (has_value && reported_value(request, &point.value, err) != ERR_OK) {
        return err->code;
    }
    struct reported_values more;
    if (reported_values_read(study->spec, request, &more, err) != ERR_OK) {
        return err->code;
    }
    has_value = has_value || more.has_first;
    point.value = more.has_first ? more.first : point.value;
    /* Beside a state a value that is not a number says nothing more. */
    has_value = has_value && !(isnan(point.value) && is_given(request, "state"));
    if (tell_end(trial, request, has_value, &ended, err) != ERR_OK
        || (ended.end == END_EXITED
            && reported_check_complete(study->spec, trial->told | more.told, err)
                   != ERR_OK)) {
        return err->code;
    }
    for (size_t i = 0; i < more.len; i++) {
        more.points[i].step = point.step;
        send_report(study, trial, &more.points[i],
                    (struct rec_ended){ .end = END_NONE }, NULL);
    }
    bool said = trial->reported && point.value == trial->value;
    send_report(study, trial, has_value && !said ? &point : NULL, ended,
                ended.end == END_FAILED   ? "told to have failed"
                : ended.end == END_PRUNED ? trial->cause
                                          : NULL);
    map_u64_del(&study->open, trial->key.trial);
    open_trial_destroy(trial);
    strbuf_adds(answers, "{\"ok\":true}\n");
    return ERR_OK;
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
        return err_set(err, ERR_STATE, "no trial has a value yet");
    }
    num_format_f64(summary.best_value, value);
    const char *quote = isfinite(summary.best_value) ? "" : "\"";
    strbuf_addf(answers, "{\"trial\":%" PRIu32 ",\"value\":%s%s%s", summary.best_trial,
                quote, value, quote);
    reported_print_pareto(study->engine, study->sweep, answers);
    strbuf_adds(answers, "}\n");
    return ERR_OK;
}

/* Requests that are no trial's: {"ask":true}, {"best":true}. */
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
    if (!json_flag(request, verb)) {
        return err_set(err, ERR_INVALID, "%s: expected true", verb);
    }
    if (strcmp(verb, "best") == 0) {
        return on_best(study, answers, err);
    }
    on_ask(study, answers);
    return ERR_OK;
}

static enum err_code handle(struct ask_tell *study,
                            const json_t *request,
                            struct strbuf *answers,
                            struct err *err)
{
    static const char *const report_keys[] = { "report", "value",  "values",
                                               "step",   "metric", NULL };
    static const char *const tell_keys[] = { "tell", "value", "values", "state", NULL };
    bool ask = json_object_get(request, "ask") != NULL;
    bool best = json_object_get(request, "best") != NULL;
    bool report = json_object_get(request, "report") != NULL;
    bool tell = json_object_get(request, "tell") != NULL;
    if ((ask ? 1 : 0) + (best ? 1 : 0) + (report ? 1 : 0) + (tell ? 1 : 0) != 1) {
        return err_set(err, ERR_INVALID,
                       "expected an object with one of \"ask\", \"report\", \"tell\", "
                       "\"best\"");
    }
    if (ask || best) {
        return handle_plain(study, request, ask ? "ask" : "best", answers, err);
    }
    enum err_code code = check_members(request, report ? report_keys : tell_keys, err);
    if (code != ERR_OK) {
        return code;
    }
    struct open_trial *trial = NULL;
    code = find_open(study, request, report ? "report" : "tell", &trial, err);
    if (code != ERR_OK) {
        return code;
    }
    ASSERT(trial != NULL);
    return report ? on_report(study, trial, request, answers, err)
                  : on_tell(study, trial, request, answers, err);
}

/* Length of a number at `at` that JSON has no sign for: NaN, -nan, Infinity, inf;
 * 0: there is none. */
static size_t odd_number_len(struct str line, size_t at, double *value_out)
{
    bool has_sign = line.ptr[at] == '-';
    size_t end = at + (has_sign ? 1 : 0);
    while (end < line.len && isalpha((unsigned char)line.ptr[end])) {
        end++;
    }
    struct str word = str_sub(line, at, end - at);
    bool is_nan = has_sign && end - at == 4 && strncasecmp(word.ptr + 1, "nan", 3) == 0;
    *value_out = (double)NAN;
    bool odd =
        is_nan
        || (num_parse_f64_ext(word, value_out) == ERR_OK && !isfinite(*value_out));
    return odd ? word.len : 0;
}

/* Python and others write such numbers into what they call JSON. As texts they are
 * JSON, and read_value takes them. */
static void quote_odd_numbers(struct str line, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    double value = 0;
    bool in_text = false;
    for (size_t at = 0; at < line.len;) {
        size_t odd = in_text ? 0 : odd_number_len(line, at, &value);
        if (odd > 0) {
            num_format_f64(value, text);
            strbuf_addf(out, "\"%s\"", text);
            at += odd;
            continue;
        }
        size_t len = in_text && line.ptr[at] == '\\' && at + 1 < line.len ? 2 : 1;
        in_text = in_text != (line.ptr[at] == '"');
        strbuf_add(out, line.ptr + at, len);
        at += len;
    }
}

static enum err_code
parse_request(const char *line, size_t len, json_t **out, struct err *err)
{
    enum err_code code = json_parse(line, len, out, err);
    if (code != ERR_OK) {
        AUTO_STRBUF struct strbuf quoted = STRBUF_INIT(SIZE_MAX / 2);
        quote_odd_numbers((struct str){ line, len }, &quoted);
        if (json_parse(strbuf_cstr(&quoted), quoted.len, out, NULL) == ERR_OK) {
            code = ERR_OK;
        }
    }
    return code;
}

void ask_tell_request(struct ask_tell *study,
                      const char *line,
                      size_t len,
                      struct strbuf *answers)
{
    AUTO_JSON json_t *request = NULL;
    struct err err = { 0 };
    enum err_code code = parse_request(line, len, &request, &err);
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
    drive(study, (struct event){ .kind = EV_HELLO, .as.hello = hello });
}

static enum err_code
open_study(struct ask_tell *study, const struct ev_submit *submit, struct err *err)
{
    struct event event = { .kind = EV_SUBMIT,
                           .token = SUBMIT_TOKEN,
                           .as.submit = *submit };
    event.as.submit.command_optional = true;
    drive(study, (struct event){ .kind = EV_START });
    drive(study, event);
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
    mem_free(study->x);
    mem_free(study);
}
