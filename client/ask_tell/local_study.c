/* SPDX-License-Identifier: Apache-2.0 */
/* local_study.c – a study in memory, on an engine of this process. */
#include "client/ask_tell/internal.h"

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

#define PEER         1
#define SUBMIT_TOKEN 1
/* The engine is private to this process, so leases never need to expire. */
#define LEASE_MS (INT64_MAX / 4 / NS_PER_MS)

void local_study_flush(struct local_study *study)
{
    CLEANUP(effects_fini) struct effects effects = study->effects;
    study->effects = (struct effects){};
    for (size_t i = 0; i < effects.list.len; i++) {
        if (effects.list.ptr[i].kind == FX_WARN) {
            study->warn("%s", effects.list.ptr[i].as.warning);
        }
    }
}

static void read_clocks(struct local_study *study)
{
    study->now = clock_mono();
    study->wall = clock_wall();
}

static void step(struct local_study *study, struct event event)
{
    read_clocks(study);
    event.now = study->now;
    event.wall = study->wall;
    engine_step(study->engine, &event, &study->effects);
}

static enum err_code submit_study(struct local_study *study,
                                  const struct ev_submit *submit,
                                  json_t **out,
                                  struct err *err)
{
    step(study, (struct event){
                    .kind = EV_SUBMIT, .token = SUBMIT_TOKEN, .as.submit = *submit });
    for (size_t i = 0; i < study->effects.list.len; i++) {
        if (study->effects.list.ptr[i].kind == FX_REPLY) {
            const struct fx_reply *reply = &study->effects.list.ptr[i].as.reply;
            return reply->code == ERR_OK
                       ? json_parse(reply->text, strlen(reply->text), out, err)
                       : err_set(err, reply->code, "%s", reply->text);
        }
    }
    UNREACHABLE();
}

enum err_code local_study_open(struct local_study *study,
                               const struct ev_submit *submit,
                               json_t **out,
                               struct err *err)
{
    const struct engine_config config = { .lease_ms = LEASE_MS,
                                          .samplers = &sampler_registry_all,
                                          .pruners = &pruner_registry_all,
                                          .home_id = "memory",
                                          .next_run_key = 1 };
    uint32_t key = 0;
    study->engine = engine_create(&config);
    step(study, (struct event){ .kind = EV_START });
    if (submit_study(study, submit, out, err) != ERR_OK
        || engine_find_sweep(study->engine, json_text(*out, "id"), &key, err)
               != ERR_OK) {
        return err->code;
    }
    const struct study_host host = { .engine = study->engine,
                                     .effects = &study->effects,
                                     .now = &study->now,
                                     .wall = &study->wall,
                                     .peer = PEER };
    study->session = study_session_create(&host, key, 0, NULL);
    local_study_flush(study);
    return ERR_OK;
}

void local_study_request(struct local_study *study,
                         const struct str *line,
                         struct strbuf *answers)
{
    read_clocks(study);
    if (line == NULL) {
        study_session_release_all(study->session);
        return;
    }
    study_session_request(study->session, line->ptr, line->len, answers);
    AUTO_FREE char *warning = study_session_take_warning(study->session);
    if (warning != NULL) {
        study->warn("%s", warning);
    }
}

void local_study_close(struct local_study *study)
{
    study_session_destroy(study->session);
    effects_fini(&study->effects);
    engine_destroy(study->engine);
}
