/* SPDX-License-Identifier: Apache-2.0 */
/* study.c – runs a connection's ask-and-tell session on the coordinator's engine. */
#include "coordinator/requests/internal.h"

#include "coordinator/peers/links.h"
#include "coordinator/study/study.h"

/* Differs from every connection, so that messages for agents are not sent to it. */
static uint64_t study_peer(const struct session *session)
{
    return session->peer | (uint64_t)1 << 62;
}

void study_disconnect(struct coordinator *c, struct session *session)
{
    if (session->study != NULL) {
        if (links_is_local(c, session) && c->phase == PHASE_RUN) {
            study_session_release_all(session->study);
        }
        struct event event = coordinator_event(c, EV_PEER_LOST, study_peer(session));
        coordinator_step(c, &event);
        study_session_destroy(mem_take(&session->study));
    }
}

static void respond(const struct request *request, struct hold *hold, bool leave)
{
    struct study_session *study = request->session->study;
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(REQUESTS_ANSWER_BYTES_MAX);
    if (request->data.len > 0) {
        study_session_request(study, request->data.ptr, request->data.len, &line);
    }
    if (leave) {
        study_session_release_all(study);
    }
    AUTO_FREE char *warning = study_session_take_warning(study);
    AUTO_JSON json_t *reply = json_object_with("response", strbuf_cstr(&line));
    json_put_optional(reply, "warning", warning);
    if (json_array_size(hold->warnings) > 0) {
        hold_put_warnings(hold, reply);
    }
    json_object_set_new(reply, "open", study_session_open_trials(study));
    struct pending pending = request_pending(request);
    struct effect effect = { .kind = FX_REPLY,
                             .after_commit = true,
                             .as.reply = { .token =
                                               requests_token(request->c, &pending),
                                           .text = json_dump_line(reply) } };
    vec_push(&request->c->effects.list, effect);
}

enum err_code on_study(const struct request *request, struct err *err)
{
    struct coordinator *c = request->c;
    struct session *session = request->session;
    struct found_sweep sweep;
    bool leave = false;
    bool is_alone = false;
    struct json_reader r = json_reader(request->args, err);
    const char *ref = json_read_str(&r, "sweep");
    int64_t client = json_read_i64(&r, "client");
    const json_t *open = json_read_array(&r, "open");
    json_read_opt_bool(&r, "leave", &leave);
    if (request_may_hold(request)) {
        json_read_opt_bool(&r, "alone", &is_alone);
    }
    if (client <= 0) {
        json_reader_fail(&r, ERR_INVALID, "client: expected a positive integer");
    }
    if (json_reader_end(&r) != ERR_OK
        || sweep_scope_find(c, request->who, ref, &sweep, err) != ERR_OK) {
        return err->code;
    }
    struct hold *hold = holds_find(c, session->peer);
    if (engine_spec(c->engine, sweep.key)->command != NULL
        && (hold == NULL || hold->holder != holder_id(sweep.id.hex))) {
        return err_set(err, ERR_STATE,
                       "the sweep has a command, so agents run its trials");
    }
    bool is_new = session->study == NULL || session->study_sweep != sweep.key;
    if (is_new || hold == NULL) {
        hold = request_hold_study(request, sweep.key, (uint64_t)client);
    }
    hold->heard = c->now;
    if (is_new) {
        const struct study_host host = { .engine = c->engine,
                                         .effects = &c->effects,
                                         .now = &c->now,
                                         .wall = &c->wall,
                                         .runs_samplers = true,
                                         .is_alone = is_alone,
                                         .peer = study_peer(session) };
        study_disconnect(c, session);
        session->study = study_session_create(&host, sweep.key, (uint64_t)client, open);
        session->study_sweep = sweep.key;
    }
    respond(request, hold, leave);
    return ERR_OK;
}
