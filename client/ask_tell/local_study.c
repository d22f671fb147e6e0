/* SPDX-License-Identifier: Apache-2.0 */
/* local_study.c – a study on an engine of this process, with a home or in memory. */
#include "client/ask_tell/internal.h"

#include <time.h>

#include "base/sys/clock.h"
#include "coordinator/wiring.h"
#include "pruners/registry.h"
#include "samplers/registry.h"
#include "store/store.h"

#define PEER         1
#define SUBMIT_TOKEN 1
/* Nobody else can reach this engine, so silence means nothing. */
#define LEASE_MS     (INT64_MAX / 4 / NS_PER_MS)
#define FULL_RETRY_S 1

/* A checkpoint that fails now is tried again later; the WAL only grows meanwhile. */
static void checkpoint(struct local_study *study)
{
    struct err err = { 0 };
    if (store_checkpoint(study->store, &err) != ERR_OK) {
        study->warn("%s", err.msg);
    }
}

enum err_code local_study_commit(struct local_study *study, struct err *err)
{
    CLEANUP(effects_fini) struct effects effects = study->effects;
    AUTO_VEC VEC(struct record *) records = { 0 };
    study->effects = (struct effects){ 0 };
    for (size_t i = 0; i < effects.list.len; i++) {
        const struct effect *effect = &effects.list.ptr[i];
        if (effect->kind == FX_PERSIST) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&records, effect->as.record);
        } else if (effect->kind == FX_WARN) {
            study->warn("%s", effect->as.warning);
        }
    }
    if (study->store == NULL || records.len == 0) {
        return ERR_OK;
    }
    enum err_code code = ERR_OK;
    while ((code = store_apply(study->store, records.ptr, records.len, err))
           == ERR_FULL) {
        study->warn("disk full: %s", err->msg);
        (void)nanosleep(&(struct timespec){ .tv_sec = FULL_RETRY_S }, NULL);
    }
    if (code == ERR_OK && store_checkpoint_due(study->store) == STORE_DUE_NOW) {
        checkpoint(study);
    }
    return code;
}

/* ---- opening ---- */

static enum err_code
open_engine(struct local_study *study, const char *home, struct err *err)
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

enum err_code
local_study_open(struct local_study *study, const char *home, struct err *err)
{
    enum err_code code = open_engine(study, home, err);
    if (code == ERR_OK) {
        step(study, (struct event){ .kind = EV_START });
    }
    return code;
}

enum err_code local_study_submit(struct local_study *study,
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

enum err_code local_study_join(struct local_study *study,
                               const char *sweep,
                               uint64_t client,
                               const json_t *open,
                               struct err *err)
{
    const struct study_host host = { .engine = study->engine,
                                     .effects = &study->effects,
                                     .now = &study->now,
                                     .wall = &study->wall,
                                     .peer = PEER };
    uint32_t key = 0;
    if (engine_find_sweep(study->engine, sweep, &key, err) != ERR_OK) {
        return err->code;
    }
    study->session = study_session_create(&host, key, client, open);
    return local_study_commit(study, err);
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
    store_close(study->store);
    *study = (struct local_study){ .warn = study->warn };
}
