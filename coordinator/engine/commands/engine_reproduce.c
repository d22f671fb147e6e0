/* SPDX-License-Identifier: Apache-2.0 */
/* engine_reproduce.c – submits a new sweep with the parameters, sweep file and package
 * of an earlier trial. */
#include "coordinator/engine/commands/commands.h"

#include "base/base.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/apply/seeds.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/trials/population.h"
#include "core/spec/spec_reproduce.h"
#include "core/spec/spec_set.h"
#include "core/suggest/suggest.h"

/* Returns NULL and sets `err` if the trial does not exist or has not run. */
static const struct trial *
find(const struct sweep *sweep, uint32_t number, struct err *err)
{
    const char *name = sweep->spec->name;
    const struct trial *trial = sweep_trial(sweep, number);
    if (trial == NULL) {
        (void)err_set(err, ERR_NOTFOUND, "sweep '%s' has no trial %u", name, number);
        return NULL;
    }
    if (trial->ran_as == 0) {
        (void)err_set(err, ERR_STATE, "trial %u of sweep '%s' has not run yet", number,
                      name);
        return NULL;
    }
    return trial;
}

/* Prints the sweep file and the point that the trial ran with. An open space gets the
 * trial's requested parameters, or the new sweep would draw other values. */
static enum err_code print_trial(const struct trial *trial,
                                 const struct revision *file,
                                 char **text_out,
                                 struct strbuf *point,
                                 struct err *err)
{
    if (!file->spec->space->open) {
        const struct trial *origin = trial_origin(trial);
        sweep_spec_print_point(origin->revision->spec->space, origin->x, point);
        *text_out = mem_strdup(file->text);
        return ERR_OK;
    }
    AUTO_SPACE_DRAFT struct space_draft draft;
    size_t len = 0;
    const struct taken_value *taken = trial_taken(trial, &len);
    space_draft_init(&draft, file->spec);
    for (size_t i = 0; i < len; i++) {
        enum err_code code = space_draft_add(&draft, &taken[i].asked->params[0], err);
        if (code != ERR_OK) {
            return code;
        }
    }
    AUTO_FREE double *x = mem_alloc_array(draft.space.len, sizeof *x);
    trial_next_point(trial, &draft.space, x);
    sweep_spec_print_point(&draft.space, x, point);
    return space_draft_print(&draft, text_out, err);
}

void engine_on_reproduce(struct engine *engine,
                         const struct sweep *sweep,
                         const struct event *event,
                         struct effects *effects)
{
    const struct ev_steer *steer = &event->as.steer;
    struct err err = {};
    const struct trial *trial = find(sweep, steer->trial, &err);
    if (trial == NULL) {
        engine_reply(effects, event->token, err.code, mem_strdup(err.msg));
        return;
    }
    AUTO_STRBUF struct strbuf point = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_FREE char *text = NULL;
    const struct revision *file = sweep->revisions.ptr[trial->ran_as - 1];
    struct run_id run = run_id_of_trial(&sweep->run_id, trial->number);
    AUTO_FREE char *original = NULL;
    enum err_code code = print_trial(trial, file, &original, &point, &err);
    AUTO_FREE char *seed =
        run_seed_has_moved(trial, file) || trial_source_of(trial) != NULL
            ? mem_printf("%u", trial->seed)
            : NULL;
    AUTO_STRBUF struct strbuf schedule = STRBUF_INIT(YAML_BYTES_MAX);
    member_print_schedule(trial, &schedule);
    struct spec_reproduce again = { .text = original,
                                    .seed = seed,
                                    .newest = sweep->spec,
                                    .name = sweep->spec->name,
                                    .number = trial->number,
                                    .run_id = run.hex,
                                    .point = strbuf_cstr(&point),
                                    .schedule = file->spec->population != NULL
                                                    ? strbuf_cstr(&schedule)
                                                    : NULL,
                                    .origin = trial_origin(trial)->number };
    if (code == ERR_OK) {
        code = spec_reproduce_text(&again, &text, &err);
    }
    if (code == ERR_OK && steer->without_pools && file->spec->pools_len > 0) {
        code = spec_text_replace(&text, "pools", NULL, &err);
    }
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
