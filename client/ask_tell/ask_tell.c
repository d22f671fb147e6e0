/* SPDX-License-Identifier: Apache-2.0 */
/* ask_tell.c – sends a study's requests to a coordinator, or to an engine in memory. */
#include "client/ask_tell/internal.h"

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "client/connection/client.h"
#include "client/connection/connection.h"
#include "client/launch/attachment.h"

#define RETRY_MS        50
#define RECONNECT_MS    ((int64_t)10 * 60 * MS_PER_S)
#define LEAVE_MS        4000
#define SAMPLER_POLL_MS 2

struct ask_tell {
    struct where where;
    json_t *submitted; /* the response */
    uint64_t id;       /* see study_session_create, also for … */
    json_t *open;      /* … these trials */
    struct err failure;
    struct local_study local; /* in memory */
    struct client *client;    /* with --connect; NULL: not connected */
    /* In a home: */
    char *home; /* absolute */
    struct attachment *attachment;
    struct held_sweeps *held;
    bool is_alone;     /* no other client has the study, and it has not said so yet */
    bool has_command;  /* then it takes a hold first … */
    uint32_t held_for; /* … for each of the attachment's connections */
};

static enum err_code hold_sweep(struct ask_tell *study, struct err *err)
{
    if (attachment_connect(study->attachment, err) != ERR_OK) {
        return err->code;
    }
    uint32_t connections = attachment_state(study->attachment).connections;
    if (!study->has_command || study->held_for == connections) {
        return ERR_OK;
    }
    AUTO_JSON json_t *args = json_object_with("do", "poll");
    json_put_i64(args, "command", (int64_t)study->id);
    json_put_str(args, "holder", json_text(study->submitted, "id"));
    json_put(args, "sweeps", held_sweeps_list(study->held));
    json_put(args, "adopted", json_array());
    json_put_bool(args, "shared", true);
    study->held_for = connections;
    return attachment_send(study->attachment, "hold", args, STR_LIT(""), NULL, err);
}

static enum err_code send_request(struct ask_tell *study,
                                  const json_t *args,
                                  struct str line,
                                  json_t **out,
                                  struct err *err)
{
    if (study->attachment != NULL) {
        return hold_sweep(study, err) == ERR_OK
                   ? attachment_send(study->attachment, "study", args, line, out, err)
                   : err->code;
    }
    if (study->client == NULL
        && where_open_client(&study->where, &study->client, err) != ERR_OK) {
        return err->code;
    }
    enum err_code code =
        client_send_piece(study->client, "study", args, line, out, err);
    if (code != ERR_OK) {
        client_close(mem_take(&study->client));
    }
    return code;
}

static enum err_code send_line(struct ask_tell *study,
                               const struct str *line,
                               struct strbuf *answers,
                               struct err *err)
{
    AUTO_JSON json_t *reply = NULL;
    AUTO_JSON json_t *args =
        json_object_with("sweep", json_text(study->submitted, "id"));
    json_put_i64(args, "client", (int64_t)study->id);
    json_put_bool(args, "leave", line == NULL);
    json_object_set(args, "open", study->open);
    if (study->is_alone) {
        study->is_alone = false;
        json_put_bool(args, "alone", true);
    }
    if (send_request(study, args, line != NULL ? *line : STR_LIT(""), &reply, err)
        != ERR_OK) {
        return err->code;
    }
    json_decref(study->open);
    study->open = json_incref(json_object_get(reply, "open"));
    strbuf_adds(answers, json_text(reply, "response"));
    if (json_str(reply, "warning") != NULL) {
        study->where.warn("%s", json_text(reply, "warning"));
    }
    attachment_print_warnings(reply, study->where.warn);
    bool is_pending =
        line != NULL && line->len > 0 && json_text(reply, "response")[0] == '\0';
    return is_pending ? err_set(err, ERR_AGAIN, "the sampler is still running")
                      : ERR_OK;
}

void ask_tell_request(struct ask_tell *study,
                      const struct str *line,
                      struct strbuf *answers)
{
    if (study->local.engine != NULL) {
        local_study_request(&study->local, line, answers);
        return;
    }
    if (line == NULL && json_array_size(study->open) == 0) {
        return;
    }
    struct mono end = mono_add_ms(clock_mono(), line != NULL ? RECONNECT_MS : LEAVE_MS);
    struct err err = {};
    while (study->failure.code == ERR_OK
           && send_line(study, line, answers, &err) != ERR_OK) {
        bool is_temporary = err.code == ERR_CLOSED || err.code == ERR_TIMEOUT;
        if (err.code == ERR_AGAIN) {
            clock_sleep_ms(SAMPLER_POLL_MS);
        } else if (is_temporary && mono_before(clock_mono(), end)) {
            clock_sleep_ms(RETRY_MS);
        } else {
            study->failure = err;
        }
    }
}

static enum err_code keep_alive(struct ask_tell *study, struct err *err)
{
    AUTO_STRBUF struct strbuf none = STRBUF_INIT(1);
    const struct str empty = STR_LIT("");
    return send_line(study, &empty, &none, err);
}

void ask_tell_idle(struct ask_tell *study)
{
    struct err err = {};
    if (study->local.engine == NULL) {
        IGNORE_ERR(keep_alive(study, &err), "the next request reports errors");
    }
}

enum err_code ask_tell_check(struct ask_tell *study, struct err *err)
{
    local_study_flush(&study->local);
    *err = study->failure;
    return err->code;
}

static enum err_code refuse_command(const struct ev_submit *submit, struct err *err)
{
    return err_set(err, ERR_INVALID,
                   "%s has a command, so the coordinator's agents would run its "
                   "trials: remove the command, or use winnow submit",
                   submit->source);
}

static enum err_code
open_in_home(struct ask_tell *study, struct ev_submit submit, struct err *err)
{
    if (fsx_mkdirs(study->where.home, 0700, err) != ERR_OK
        || fsx_real_path(study->where.home, &study->home, err) != ERR_OK) {
        return err->code;
    }
    const struct attachment_config config = { .home = study->home,
                                              .http = "none",
                                              .warn = study->where.warn };
    study->held = held_sweeps_create(study->home);
    study->attachment = attachment_create(&config);
    if (attachment_connect(study->attachment, err) != ERR_OK) {
        return err->code;
    }
    struct attachment_state state = attachment_state(study->attachment);
    submit.reserve = true;
    AUTO_JSON json_t *args = where_submit_args(&submit);
    if (attachment_request(study->attachment, "submit", args, &study->submitted, err)
        != ERR_OK) {
        return err->code;
    }
    const char *id = json_text(study->submitted, "id");
    held_sweeps_add(study->held, id);
    study->id = state.command;
    study->is_alone = !held_sweeps_is_shared(study->held, id);
    enum err_code code = keep_alive(study, err);
    return code == ERR_CLOSED ? ERR_OK : code;
}

static enum err_code
open_study(struct ask_tell *study, const struct ev_submit *submit, struct err *err)
{
    if (study->where.connect == NULL) {
        return study->where.home != NULL
                   ? open_in_home(study, *submit, err)
                   : local_study_open(&study->local, submit, &study->submitted, err);
    }
    clock_entropy(&study->id, sizeof study->id);
    study->id = study->id >> 16 | 1; /* positive, and exact in JSON */
    if (where_open_client(&study->where, &study->client, err) != ERR_OK) {
        return err->code;
    }
    return study->has_command
               ? refuse_command(submit, err)
               : where_submit(&study->where, submit, &study->submitted, err);
}

enum err_code ask_tell_open(const struct where *where,
                            bool has_command,
                            const struct ev_submit *submit,
                            struct ask_tell **out,
                            struct err *err)
{
    struct ask_tell *study = mem_alloc(sizeof *study);
    study->where = *where;
    study->local.warn = where->warn;
    study->open = json_array();
    study->has_command = has_command;
    enum err_code code = open_study(study, submit, err);
    if (code != ERR_OK) {
        ask_tell_close(study);
        return code;
    }
    *out = study;
    return ERR_OK;
}

const char *ask_tell_status(const struct ask_tell *study)
{
    return json_text(study->submitted, "status");
}

void ask_tell_close(struct ask_tell *study)
{
    if (study == NULL) {
        return;
    }
    client_close(study->client);
    held_sweeps_destroy(study->held);
    attachment_close(study->attachment);
    local_study_close(&study->local);
    json_decref(study->submitted);
    json_decref(study->open);
    mem_free(study->home);
    mem_free(study);
}
