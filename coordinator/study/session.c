/* SPDX-License-Identifier: Apache-2.0 */
/* session.c – starts and ends a session, and carries open trials over to the next. */
#include "coordinator/study/internal.h"

#include <inttypes.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/owned.h"
#include "metrics/metric_line.h"

json_t *study_session_open_trials(const struct study_session *study)
{
    json_t *rows = json_array();
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&study->open, &pos, NULL, &item)) {
        const struct open_trial *trial = item;
        json_t *row = json_object();
        json_put_i64(row, "trial", trial->key.trial);
        json_put_i64(row, "attempt", trial->key.attempt);
        json_put_i64(row, "seq", (int64_t)trial->seq);
        json_put_i64(row, "start_ms", trial->start_ms);
        json_put_i64(row, "told", (int64_t)trial->told);
        if (trial->reported) {
            char value[NUM_TEXT_SIZE];
            num_format_f64(trial->value, value);
            json_put_str(row, "value", value);
            json_put_i64(row, "step", trial->step);
        }
        json_array_append_new(rows, row);
    }
    return rows;
}

static struct attempt_key key_of(const struct study_session *study, const json_t *row)
{
    return (struct attempt_key){ .sweep = study->sweep,
                                 .trial = (uint32_t)json_int(row, "trial"),
                                 .attempt = (uint32_t)json_int(row, "attempt") };
}

static void restore_trial(struct study_session *study, const json_t *row)
{
    struct attempt_key key = key_of(study, row);
    struct attempt_status status = engine_attempt_status(study->host.engine, key);
    if (status.reported_end) {
        study->ended = key.trial;
    }
    if (status.peer != study->host.peer || map_u64_has(&study->open, key.trial)) {
        return;
    }
    struct open_trial *trial = open_trial_add(study, &status.assign);
    struct agent_point point;
    struct err err = {};
    /* With the client's count, the engine drops the entries of a repeated request. */
    uint64_t seq = (uint64_t)json_int(row, "seq");
    trial->seq = MIN_OF(seq, status.seq);
    trial->start_ms = json_int(row, "start_ms");
    trial->told = (uint64_t)json_int(row, "told");
    trial->step = json_int(row, "step");
    trial->reported =
        trial->step >= 0 && reported_value(row, &trial->value, &err) == ERR_OK
        && metric_names_point(trial->names, str_from(study->spec->objective.metric),
                              &trial->step, &point);
}

static void say_hello(struct study_session *study, uint64_t client, const json_t *open)
{
    size_t len = json_array_size(open);
    AUTO_FREE struct held_attempt *held = mem_alloc_array(len, sizeof *held);
    AUTO_FREE char *id =
        mem_printf(ASK_TELL_AGENT "-%" PRIu32 "-%" PRIx64, study->sweep, client);
    struct msg_hello hello = { .agent_id = client != 0 ? id : ASK_TELL_AGENT,
                               .host = "",
                               .boot = client != 0 ? 1 : (uint64_t)study->host.wall->ms,
                               .slots = 1,
                               .held = held,
                               .held_len = len,
                               .only_sweep = study->sweep,
                               .is_alone = study->host.is_alone };
    for (size_t i = 0; i < len; i++) {
        held[i] = (struct held_attempt){ .key = key_of(study, json_array_get(open, i)),
                                         .boot = hello.boot };
    }
    study_drive(study, (struct event){ .kind = EV_HELLO, .as.hello = hello });
}

struct study_session *study_session_create(const struct study_host *host,
                                           uint32_t sweep,
                                           uint64_t client,
                                           const json_t *open)
{
    struct study_session *study = mem_alloc(sizeof *study);
    struct sweep_summary summary;
    engine_summary(host->engine, sweep, &summary);
    study->host = *host;
    study->sweep = sweep;
    study->sweep_id = mem_strdup(summary.run_id.hex);
    study->spec = engine_spec(host->engine, sweep);
    study->ended = -1;
    map_u64_init(&study->open);
    say_hello(study, client, open);
    study_session_release_all(study); /* assignments that never reached the client */
    for (size_t i = 0; i < json_array_size(open); i++) {
        restore_trial(study, json_array_get(open, i));
    }
    return study;
}

char *study_session_take_warning(struct study_session *study)
{
    return mem_take(&study->warning);
}

void study_session_destroy(struct study_session *study)
{
    if (study == NULL) {
        return;
    }
    map_u64_destroy_all(&study->open, open_trial_destroy);
    effects_fini(&study->effects);
    mem_free(study->sweep_id);
    mem_free(study->warning);
    mem_free(study->reply);
    mem_free(study);
}
