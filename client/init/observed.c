/* SPDX-License-Identifier: Apache-2.0 */
/* observed.c – replaces guesses about settings and files with the observations of `init
 * --try`. */
#include "client/init/internal.h"

#include "base/json_reader.h"

static const json_t *first_report(const struct inference *init)
{
    return json_array_get(init->input.reports, 0);
}

void observed_settings(struct inference *init)
{
    const json_t *delivery = json_object_get(first_report(init), "delivery");
    for (size_t i = 0; i < init->settings.list.len; i++) {
        struct setting *setting = &init->settings.list.ptr[i];
        AUTO_FREE char *name = setting_identifier(setting);
        for (size_t k = 0; k < json_array_size(delivery); k++) {
            const json_t *row = json_array_get(delivery, k);
            if (json_flag(row, "unread")
                && strcmp(json_text(row, "parameter"), name) == 0) {
                setting->excluded = "the trial never read it";
            }
        }
    }
}

void observed_experiment(struct inference *init)
{
    /* Without such a call, the program has only looked an experiment up. */
    const char *literal = facts_item(init->facts, "experiments", 0);
    const char *name = text_or(json_str(first_report(init), "experiment"), literal);
    if (literal != NULL && name[0] != '\0') {
        draft_add_key(&init->draft, "experiment", draft_text(&init->draft, name),
                      "as in the program's mlflow.set_experiment");
    }
}

void observed_effects(struct inference *init)
{
    const char *name = NULL;
    json_t *has_effect = NULL;
    json_object_foreach(unconst(init->input.effects), name, has_effect)
    {
        init->knows_effects |= json_is_true(has_effect);
    }
    if (json_object_size(init->input.effects) > 0 && !init->knows_effects) {
        vec_push(&init->draft.command_notes, DRAFT_CHECK
                 "no tested setting changed the result. The program may ignore them, "
                 "or the objective may be a constant or too coarse.");
    }
}

void observed_files(struct inference *init)
{
    bool separate = init->copy_project;
    for (size_t i = 0; i < init->draft.after_space.len; i++) {
        separate |= strcmp(init->draft.after_space.ptr[i].name, "keep_files") == 0;
    }
    if (!separate && json_flag(first_report(init), "wrote_files")
        && !outputs_leave_project(init)) {
        draft_add_key(&init->draft, "keep_files", "true",
                      "the program writes files, so each trial runs in its own copy");
    }
}
