/* SPDX-License-Identifier: Apache-2.0 */
/* pruner_choice.c – chooses `halving` for a short time budget, and else `auto`. */
#include "client/init/internal.h"

#include <uv.h>

#include "base/json_reader.h"

/* Beyond this many full trainings, `halving` gains nothing, and later loses. */
#define TRAININGS_MAX 20
/* Fewer reports leave no room for two rungs. */
#define REPORTS_MIN 5

struct length {
    double steps;     /* of the tried trial, had it ended; 0: unknown */
    const char *name; /* of the parameter that sets them; NULL: all trials agree */
};

static const json_t *objective_in(const struct inference *init, const json_t *report)
{
    const json_t *metrics = json_object_get(report, "metrics");
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        if (strcmp(json_text(json_array_get(metrics, i), "key"), init->objective.metric)
            == 0) {
            return json_array_get(metrics, i);
        }
    }
    return nullptr;
}

static struct length declared_length(const struct inference *init, const json_t *report)
{
    struct length length = {};
    for (size_t i = 0; i < init->draft.space.len; i++) {
        const char *name = init->draft.space.ptr[i].name;
        if (meaning_has_name(&(struct setting){ .flag = name }, LENGTH_NAMES)) {
            const json_t *params = json_object_get(report, "params");
            return (struct length){
                (double)json_integer_value(json_object_get(params, name)), name
            };
        }
    }
    for (size_t i = 0; i < init->settings.list.len; i++) {
        const struct setting *setting = &init->settings.list.ptr[i];
        if (meaning_has_name(setting, "*epochs")) {
            IGNORE_ERR(num_parse_f64(str_from(text_or(setting->default_value, "")),
                                     &length.steps),
                       "then it is unknown");
        }
    }
    return length;
}

static size_t count_slots(const struct inference *init, const json_t *report)
{
    return init->result->is_alone          ? 1
           : json_flag(report, "uses_gpu") ? init->input.gpus > 0
                                           : uv_available_parallelism();
}

const char *pruner_choice(struct inference *init)
{
    const json_t *report = json_array_get(init->input.reports, 0);
    const json_t *curve = objective_in(init, report);
    double step = json_num(curve, "step");
    double count = json_num(curve, "count");
    bool has_ended = strcmp(json_text(report, "end"), "ended") == 0;
    struct length length = declared_length(init, report);
    bool is_known = false;
    if (!has_ended) { /* one report for each step shows that steps are epochs */
        is_known = count >= 2 && count >= step && count <= step + 1
                   && length.steps >= REPORTS_MIN && length.steps >= count;
    } else if (length.name != nullptr) {
        is_known =
            count >= REPORTS_MIN && length.steps >= step && length.steps <= step + 1;
    } else {
        is_known = count >= REPORTS_MIN && step >= REPORTS_MIN;
        length.steps = step;
    }
    double full_ms = json_num(report, "ran_ms")
                     * (has_ended || !is_known ? 1 : length.steps / count);
    if (!is_known || init->input.time_ms == 0 || init->input.trials > 0
        || (double)init->input.time_ms * (double)count_slots(init, report)
               > TRAININGS_MAX * full_ms) {
        return "{pruner: auto}";
    }
    return length.name != nullptr
               ? draft_keep(&init->draft, "{pruner: halving, max: %s}",
                            draft_text(&init->draft, length.name))
               : draft_keep(&init->draft, "{pruner: halving, max: %.0f}", length.steps);
}
