/* SPDX-License-Identifier: Apache-2.0 */
/* trial_requests.c – turns the requests about an open trial (report, tell, suggest and
 * release) into the reports that an agent would send. */
#include "coordinator/study/internal.h"

#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <strings.h>

#include "base/sys/clock.h"
#include "core/cause.h"
#include "core/entry.h"
#include "metrics/metric_line.h"
#include "samplers/registry.h"

/* Sends the report's points, notes and end, and fills in the rest. */
static void
send_report(struct study_session *study, struct open_trial *trial, struct report report)
{
    report.key = trial->key;
    report.first_seq = trial->seq + 1;
    report.has_started = trial->seq == 0;
    report.started.time_ms = trial->start_ms;
    report.has_ended = report.ended.end != END_NONE;
    report.ended.end_ms = clock_wall().ms;
    report.ended.start_ms =
        trial->told_ms > 0 ? report.ended.end_ms - trial->told_ms : trial->start_ms;
    trial->seq += report_entries(&report);
    study_drive(study, (struct event){ .kind = EV_REPORT, .as.report = report });
}

/* The same with one more point. */
static void send_point(struct study_session *study,
                       struct open_trial *trial,
                       const struct agent_point *point,
                       struct report report)
{
    const uint32_t name = 0;
    int64_t now_ms = clock_wall().ms;
    report.points = (struct rec_points){ .len = 1,
                                         .names = &point->name,
                                         .names_len = 1,
                                         .name = &name,
                                         .step = &point->step,
                                         .time_ms = &now_ms,
                                         .value = &point->value };
    send_report(study, trial, report);
}

static void close_trial(struct study_session *study, struct open_trial *trial)
{
    map_u64_del(&study->open, trial->key.trial);
    open_trial_destroy(trial);
}

/* ---- report and tell ---- */

static bool is_given(const json_t *request, const char *key)
{
    const json_t *value = json_object_get(request, key);
    return value != NULL && !json_is_null(value);
}

/* Sends one value of a report. `step` NULL: the next of that metric. */
static enum err_code report_value(struct study_session *study,
                                  struct open_trial *trial,
                                  struct agent_point given,
                                  const int64_t *step,
                                  struct err *err)
{
    struct agent_point point = {};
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
    send_point(study, trial, &point, (struct report){});
    return ERR_OK;
}

enum err_code study_on_report(struct study_session *study,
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

/* The optional "tags" and "cause" of a tell. */
struct tell_details {
    VEC(struct rec_note) tags; /* borrow from the request */
    char *cause;               /* owned; NULL: none */
};

static void tell_details_fini(struct tell_details *details)
{
    vec_fini(&details->tags);
    mem_free(details->cause);
}

static enum err_code
read_details(const json_t *request, struct tell_details *out, struct err *err)
{
    const json_t *tags = NULL;
    const char *cause = NULL;
    const char *name = NULL;
    json_t *value = NULL;
    if (json_opt_object(request, "tags", "", &tags, err) != ERR_OK
        || json_opt_str(request, "cause", "", &cause, err) != ERR_OK) {
        return err->code;
    }
    json_object_foreach(json_object_get(request, "tags"), name, value)
    {
        const char *text = json_string_value(value);
        const char *fault = text != NULL ? entry_name_fault(ENTRY_TAG, str_from(name))
                                         : "has a value that is not a string";
        fault = fault != NULL ? fault : entry_value_fault(ENTRY_TAG, str_from(text));
        if (fault != NULL) {
            return err_set(err, ERR_INVALID, "tag '%.64s' %s", name, fault);
        }
        vec_push(&out->tags,
                 ((struct rec_note){ .kind = NOTE_TAG, .name = name, .value = text }));
    }
    if (cause != NULL && cause[0] != '\0') {
        size_t len = strnlen(cause, CAUSE_BYTES_MAX - 1);
        while (((unsigned char)cause[len] & 0xC0U) == 0x80U) { /* inside a character */
            len--;
        }
        out->cause = mem_strndup(cause, len);
        for (char *at = out->cause; *at != '\0'; at++) {
            if (iscntrl((unsigned char)*at)) {
                *at = ' ';
            }
        }
    }
    return ERR_OK;
}

static const char *
end_cause(const struct open_trial *trial, enum attempt_end end, const char *told)
{
    if (end == END_FAILED) {
        return told != NULL ? told : "told to have failed";
    }
    if (end == END_PRUNED) {
        return trial->stop ? trial->cause : cause_text(CAUSE_SELF_PRUNED);
    }
    return NULL;
}

/* The told value is the trial's last word: a step behind none that was reported. */
enum err_code study_on_tell(struct study_session *study,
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
    CLEANUP(tell_details_fini) struct tell_details details = { .cause = NULL };
    if (read_details(request, &details, err) != ERR_OK
        || study_read_seconds(request, "seconds", &trial->told_ms, err) != ERR_OK) {
        return err->code;
    }
    for (size_t i = 0; i < more.len; i++) {
        more.points[i].step = point.step;
        send_point(study, trial, &more.points[i], (struct report){});
    }
    /* A new decision of the pruner replaces the trial's cause while this is sent. */
    AUTO_FREE char *cause = mem_strdup(end_cause(trial, ended.end, details.cause));
    struct report last = { .notes = { details.tags.ptr, details.tags.len },
                           .ended = ended,
                           .cause = cause };
    if (has_value && !(trial->reported && point.value == trial->value)) {
        send_point(study, trial, &point, last);
    } else {
        send_report(study, trial, last);
    }
    close_trial(study, trial);
    strbuf_adds(answers, "{\"ok\":true}\n");
    return ERR_OK;
}

/* ---- suggest ---- */

enum err_code study_on_suggest(struct study_session *study,
                               struct open_trial *trial,
                               const json_t *request,
                               struct strbuf *answers,
                               struct err *err)
{
    const char *name = NULL;
    if (json_get_str(request, "name", "", &name, err) != ERR_OK) {
        return err->code;
    }
    if (!is_given(request, "spec")) {
        return err_set(err, ERR_INVALID,
                       "suggest requires a \"spec\" such as {\"float\":[0,1]}");
    }
    json_t *given = json_object_get(request, "value");
    AUTO_FREE char *spec = taken_dump_json(json_object_get(request, "spec"));
    AUTO_FREE char *fixed = given != NULL ? taken_dump_json(given) : NULL;
    const struct suggest_param param = { .name = name, .spec = spec, .fixed = fixed };
    const struct suggest_trial asker = { .spec = trial->spec,
                                         .x = trial->x,
                                         .number = trial->key.trial,
                                         .samplers = &sampler_registry_all,
                                         .taken = &trial->taken };
    struct suggested_value value;
    if (suggest_value(&asker, &param, &value, err) != ERR_OK) {
        return err->code;
    }
    if (value.note != NULL) {
        const struct rec_note note = { .kind = NOTE_TAKEN,
                                       .name = name,
                                       .value = value.note };
        send_report(study, trial, (struct report){ .notes = { &note, 1 } });
    }
    if (value.warning != NULL && !study->suggest_warned) {
        study->suggest_warned = true;
        study->warning = mem_strdup(value.warning);
    }
    strbuf_addf(answers, "{\"value\":%s}\n", value.json);
    suggested_value_fini(&value);
    return ERR_OK;
}

void open_trial_keep_params(struct study_session *study, struct open_trial *trial)
{
    const struct space *param = NULL;
    double value = 0;
    for (size_t i = 0;
         (param = engine_taken_param(study->host.engine, trial->key, i, &value))
         != NULL;
         i++) {
        AUTO_FREE char *text = taken_print(param, 0, value);
        const struct rec_note note = { .kind = NOTE_TAKEN,
                                       .name = param->params[0].name,
                                       .value = text };
        send_report(study, trial, (struct report){ .notes = { &note, 1 } });
    }
}

/* ---- release ---- */

/* The engine requeues a cancelled attempt that it did not stop, and counts no retry. */
static void release_trial(struct study_session *study, struct open_trial *trial)
{
    send_report(study, trial,
                (struct report){ .ended = { .end = END_CANCELLED, .exit_status = -1 },
                                 .cause = "released by the client" });
    close_trial(study, trial);
}

enum err_code study_on_release(struct study_session *study,
                               struct open_trial *trial,
                               const json_t *,
                               struct strbuf *answers,
                               struct err *)
{
    release_trial(study, trial);
    strbuf_adds(answers, "{\"ok\":true}\n");
    return ERR_OK;
}

static int compare_numbers(const void *a, const void *b)
{
    uint64_t left = *(const uint64_t *)a;
    uint64_t right = *(const uint64_t *)b;
    return (left > right) - (left < right);
}

void study_session_release_all(struct study_session *study)
{
    size_t len = map_u64_len(&study->open);
    size_t pos = 0;
    if (len == 0) {
        return;
    }
    AUTO_FREE uint64_t *numbers = mem_alloc_array(len, sizeof *numbers);
    for (size_t i = 0; i < len; i++) {
        (void)map_u64_next(&study->open, &pos, &numbers[i], NULL);
    }
    /* They are asked again in the order in which they are requeued. */
    qsort(numbers, len, sizeof *numbers, compare_numbers);
    for (size_t i = 0; i < len; i++) {
        release_trial(study, map_u64_get(&study->open, numbers[i]));
    }
}
