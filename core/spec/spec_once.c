/* SPDX-License-Identifier: Apache-2.0 */
/* spec_once.c – sweep files without `space` or `objective`. A file that looks like a
 * search still needs both, so that a forgotten key is an error and not a single run. */
#include "core/spec/spec_sections.h"

static bool has(struct spec_item map, const char *key)
{
    return spec_get(map, key).node != NULL;
}

static bool has_program(struct spec_item root)
{
    return has(root, "command") || has(root, "project");
}

bool spec_runs_once(struct spec_item root)
{
    struct spec_item trials = spec_get(spec_get(root, "budget"), "trials");
    return has_program(root) && !has(root, "space") && !has(root, "open")
           && (trials.node == NULL || spec_is(trials, "1"));
}

bool spec_lacks_objective(struct spec_item root)
{
    bool has_sampler = has(spec_get(root, "search"), "sampler");
    return !has(root, "objective") && !has(root, "objectives")
           && (spec_runs_once(root) || (has_program(root) && has_sampler));
}

/* The setting that compares trials with each other, or NULL. */
static const char *find_comparison(const struct sweep_spec *spec)
{
    bool keeps_best = false;
    for (size_t i = 0; i < spec->artifacts_len; i++) {
        keeps_best = keeps_best || spec->artifacts[i].keep == KEEP_BEST;
    }
    const struct {
        bool used;
        const char *name;
    } settings[] = {
        { spec->sampler->learns, "the sampler" },
        { sweep_spec_stops(spec), "'stop'" },
        { spec->budget.has_target, "'budget.target'" },
        { spec->budget.patience.trials > 0, "'budget.patience'" },
        { spec->outputs_len > 0, "'outputs'" },
        { spec->model.path != NULL, "'model'" },
        { keeps_best, "'keep: best'" },
    };
    for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
        if (settings[i].used) {
            return settings[i].name;
        }
    }
    return NULL;
}

void spec_finish_once(struct spec_item root, struct sweep_spec *spec)
{
    if (spec->once) {
        spec->budget.trials = 1;
        spec->budget.count_failed = true;
        return;
    }
    const char *comparison = spec->no_objective ? find_comparison(spec) : NULL;
    if (comparison != NULL) {
        spec_fail(root,
                  "'objective' is missing, such as 'objective: {metric: loss, goal: "
                  "min}'; %s needs it to compare trials",
                  comparison);
    }
}
