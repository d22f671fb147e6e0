/* SPDX-License-Identifier: Apache-2.0 */
/* observed.c – replaces guesses by what the trial of `init --try` showed. */
#include "client/init/internal.h"

#include <stdio.h>

#include "base/json_reader.h"
#include "core/metric_name.h"

void observed_settings(struct inference *init)
{
    const json_t *delivery = json_object_get(init->observed, "delivery");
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

void observed_files(struct inference *init)
{
    bool separate = init->copy_project;
    for (size_t i = 0; i < init->draft.after_space.len; i++) {
        separate |= strcmp(init->draft.after_space.ptr[i].name, "keep_files") == 0;
    }
    if (!separate && json_flag(init->observed, "wrote_files")
        && !outputs_leave_project(init)) {
        draft_add_key(&init->draft, "keep_files", "true",
                      "the program writes files, so each trial runs in its own copy");
    }
}

/* 0: not an objective. Within a role, the guess from the source wins. */
static int score_metric(const struct inferred_objective *guess, const json_t *metric)
{
    const char *name = json_text(metric, "key");
    bool known = false;
    bool guessed = strcmp(name, guess->metric) == 0;
    enum metric_role role = metric_role_of(str_from(name));
    /* The trial's objective `loss` also stands for a printed `Validation loss`. */
    struct str line = str_from(json_text(metric, "line"));
    struct str label = str_head(line, str_find(line, str_from(name)) + strlen(name));
    if (guessed && metric_role_of(label) == METRIC_ROLE_VALIDATION) {
        role = METRIC_ROLE_VALIDATION;
    }
    (void)metric_is_max(str_from(name), &known);
    return guessed || (known && role != METRIC_ROLE_AUXILIARY)
               ? 1 + 2 * (int)role + guessed
               : 0;
}

bool observed_objective(struct inference *init)
{
    struct inferred_objective *objective = &init->objective;
    const json_t *metrics = json_object_get(init->observed, "metrics");
    const json_t *best = NULL;
    int best_score = 0;
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        const json_t *metric = json_array_get(metrics, i);
        int score = score_metric(objective, metric);
        if (score > best_score
            || (best != NULL && score == best_score
                && json_int(metric, "count") > json_int(best, "count"))) {
            best = metric;
            best_score = score;
        }
    }
    if (best == NULL) {
        objective->sure = objective->sure && init->observed == NULL;
        return false;
    }
    const char *name = json_text(best, "key");
    if (strcmp(name, objective->metric) != 0) {
        bool known = false;
        (void)snprintf(objective->metric, sizeof objective->metric, "%s", name);
        objective->max = metric_is_max(str_from(name), &known);
        objective->sure = false;
        objective->others[0] = '\0';
    }
    objective->sure |= metric_role_of(str_from(name)) >= METRIC_ROLE_RESULT;
    if (objective->origin == ORIGIN_UNKNOWN) {
        objective->origin = ORIGIN_OUTPUT;
    }
    return json_int(best, "count") == 1;
}
