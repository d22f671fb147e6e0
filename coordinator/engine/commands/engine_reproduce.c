/* SPDX-License-Identifier: Apache-2.0 */
/* engine_reproduce.c – submits a new sweep with the parameters, sweep file and package
 * of an earlier trial. */
#include "coordinator/engine/commands/engine_reproduce.h"

#include <string.h>

#include "base/mem.h"
#include "coordinator/engine/engine_sweep.h"
#include "core/spec/spec_reproduce.h"

/* NULL with the error set when it has not run. */
static const struct trial *
find(const struct sweep *sweep, uint32_t number, struct err *err)
{
    const char *name = sweep->spec->name;
    const struct trial *trial = sweep_trial(sweep, number);
    if (trial == NULL) {
        err_set(err, ERR_NOTFOUND, "sweep '%s' has no trial %u", name, number);
        return NULL;
    }
    if (trial->ran_as == 0) {
        err_set(err, ERR_STATE, "trial %u of sweep '%s' has not run yet", number, name);
        return NULL;
    }
    return trial;
}

void engine_on_reproduce(struct engine *engine,
                         const struct sweep *sweep,
                         const struct event *event,
                         struct effects *effects)
{
    const struct ev_steer *steer = &event->as.steer;
    struct err err = { 0 };
    const struct trial *trial = find(sweep, steer->trial, &err);
    if (trial == NULL) {
        engine_reply(effects, event->token, err.code, mem_strdup(err.msg));
        return;
    }
    AUTO_STRBUF struct strbuf point = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_FREE char *text = NULL;
    const struct revision *file = sweep->revisions.ptr[trial->ran_as - 1];
    struct run_id run = run_id_of_trial(&sweep->run_id, trial->number);
    sweep_spec_print_point(trial->revision->spec->space, trial->x, &point);
    struct spec_reproduce again = { .text = file->text,
                                    .name = sweep->spec->name,
                                    .number = trial->number,
                                    .run_id = run.hex,
                                    .point = strbuf_cstr(&point) };
    enum err_code code = spec_reproduce_text(&again, &text, &err);
    if (code != ERR_OK) {
        engine_reply(effects, event->token, code, mem_strdup(err.msg));
        return;
    }
    struct event submit = *event;
    submit.kind = EV_SUBMIT;
    submit.as.submit = (struct ev_submit){ .run_id = steer->run_id,
                                           .text = text,
                                           .text_len = strlen(text),
                                           .source = "sweep.yaml",
                                           .mlproject = file->mlproject,
                                           .directory = sweep->directory,
                                           .force_new = true,
                                           .user = steer->user,
                                           .origin.package = file->project };
    engine_on_submit(engine, &submit, effects);
}
