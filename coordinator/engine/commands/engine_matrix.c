/* SPDX-License-Identifier: Apache-2.0 */
/* engine_matrix.c – applies a request to each cell of a matrix, and merges the replies.
 */
#include "coordinator/engine/commands/commands.h"

#include "base/json_reader.h"
#include "coordinator/engine/cells.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/selection.h"
#include "core/project_tags.h"

static bool changes_state(enum steer_verb verb)
{
    return verb == STEER_PAUSE || verb == STEER_RESUME || verb == STEER_STOP;
}

static enum err_code
check_request(const struct sweep *cell, const struct ev_steer *steer, struct err *err)
{
    enum steer_verb verb = steer->verb;
    if (verb == STEER_EDIT) {
        return err_set(err, ERR_USAGE,
                       "'%s' is a matrix: change its file and run that again",
                       cell->matrix->name);
    }
    bool suits_all = changes_state(verb) || verb == STEER_RETRY || verb == STEER_CONFIRM
                     || verb == STEER_PROJECT;
    return suits_all && steer->trials.ranges_len + steer->confirm.trials_len == 0
               ? ERR_OK
               : cells_refuse(cell, err);
}

/* A cell that has ended never runs changed files, so its stored ones stay valid. */
static bool concerns(const struct ev_steer *steer, const struct sweep *cell)
{
    return !sweep_state_is_final(cell->state) || steer->origin.tags_len == 0
           || strcmp(steer->origin.tags[0].name, TAG_PROJECT_CHANGED) != 0;
}

/* Returns the cell's reply instead of sending it; NULL with the error set. */
static json_t *steer_cell(struct engine *engine,
                          struct sweep *cell,
                          struct event event,
                          struct effects *effects,
                          struct err *err)
{
    event.token = 1;
    engine_steer_sweep(engine, cell, &event, effects);
    struct effect last = vec_pop(&effects->list);
    ASSERT(last.kind == FX_REPLY);
    AUTO_FREE char *text = last.as.reply.text;
    if (last.as.reply.code != ERR_OK) {
        (void)err_set(err, last.as.reply.code, "%s", text);
        return NULL;
    }
    json_t *reply = NULL;
    return json_parse(text, strlen(text), &reply, err) == ERR_OK ? reply : NULL;
}

/* As CELL/NUMBER. */
static void add_trials(const json_t *reply, json_t *trials)
{
    const json_t *numbers = json_object_get(reply, "trials");
    for (size_t i = 0; i < json_array_size(numbers); i++) {
        AUTO_FREE char *ref =
            mem_printf("%s/%lld", json_text(reply, "name"),
                       json_integer_value(json_array_get(numbers, i)));
        json_push(trials, json_utf8(ref));
    }
}

static char *print_reply(const struct engine *engine,
                         uint32_t key,
                         const struct ev_steer *steer,
                         json_t *trials)
{
    AUTO_SWEEP_SELECTION struct sweep_selection matrix =
        engine_select(engine, key, NULL);
    AUTO_JSON json_t *reply = json_object_with("id", matrix.summary.run_id.hex);
    json_put_str(reply, "name", matrix.summary.name);
    json_put_str(reply, "status", steer->trials.dry_run ? "dry run" : "ok");
    json_put_str(reply, "state", sweep_state_name(matrix.summary.state));
    sweep_selection_put_cells(&matrix, reply);
    if (steer->verb == STEER_RETRY) {
        json_put_i64(reply, "retried", (int64_t)json_array_size(trials));
    }
    if (steer->verb == STEER_RETRY || steer->verb == STEER_CONFIRM) {
        json_put(reply, "trials", json_incref(trials));
    }
    return json_dump_line(reply);
}

void engine_steer_matrix(struct engine *engine,
                         uint32_t key,
                         const struct event *event,
                         struct effects *effects)
{
    const struct ev_steer *steer = &event->as.steer;
    AUTO_SWEEP_SELECTION struct sweep_selection matrix =
        engine_select(engine, key, NULL);
    AUTO_JSON json_t *trials = json_array();
    struct err err = {};
    bool is_accepted = false;
    if (check_request(engine_sweep(engine, matrix.summary.sweep), steer, &err)
        != ERR_OK) {
        engine_reply(effects, event->token, err.code, mem_strdup(err.msg));
        return;
    }
    for (size_t i = 0; i < matrix.keys.len; i++) {
        struct sweep *cell = engine_sweep(engine, matrix.keys.ptr[i]);
        AUTO_JSON json_t *reply = concerns(steer, cell)
                                      ? steer_cell(engine, cell, *event, effects, &err)
                                      : json_object();
        is_accepted = is_accepted || reply != NULL;
        add_trials(reply, trials);
    }
    if (is_accepted) {
        engine_reply(effects, event->token, ERR_OK,
                     print_reply(engine, key, steer, trials));
    } else if (changes_state(steer->verb) || matrix.keys.len == 0) {
        engine_reply(
            effects, event->token, ERR_STATE,
            mem_printf("matrix '%s' is %s; continue it by running its file again",
                       matrix.summary.name, sweep_state_name(matrix.summary.state)));
    } else {
        engine_reply(effects, event->token, err.code, mem_strdup(err.msg));
    }
}
