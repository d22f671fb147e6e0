/* SPDX-License-Identifier: Apache-2.0 */
/* spec_fidelity.c – checks that the rest of a file suits its fidelity parameter. */
#include "core/spec/spec_sections.h"

#include "base/base.h"
#include "core/spec/fidelity.h"
#include "core/spec/results.h"
#include "core/spec/spec_space.h"

static void set_fidelity(const struct space *space, size_t i, struct sweep_spec *spec)
{
    spec->fidelity = (struct fidelity){ mem_strdup(space->params[i].name),
                                        fidelity_value(space, i, FIDELITY_LEVELS - 1) };
}

/* NULL if the schedule can set it. */
static const char *find_obstacle(const struct sweep_spec *spec, size_t i)
{
    const struct space *space = spec->space;
    const struct param *param = &space->params[i];
    for (size_t k = i + 1; k < space->len; k++) {
        if (space->params[k].is_fidelity) {
            return "only one parameter can be a fidelity";
        }
    }
    if (param->low <= 0 || param->low_name != NULL || param->high_name != NULL
        || param->when != NULL) {
        return "its bounds must be numbers above 0, and it cannot have 'when'";
    }
    if (space->open) {
        return "it needs all parameters in 'space', without 'open'";
    }
    if (results_len(spec) > 1 || spec->no_objective) {
        return "it needs a single objective, and no constraints";
    }
    if (!spec->sampler->sets_fidelity) {
        return "it needs the sampler 'auto'";
    }
    return spec->budget.trials == 0 && spec->budget.time_ms == 0
               ? "its schedule needs 'budget.trials' or 'budget.time'"
               : NULL;
}

void spec_read_fidelity(struct spec_item item, struct sweep_spec *spec)
{
    int32_t i = spec->space != NULL && spec->sampler != NULL && item.r->faults->len == 0
                    ? fidelity_find(spec->space)
                    : -1;
    if (i < 0) {
        return;
    }
    if (spec_reproduces_trial(spec)) {
        return; /* its only point is given, at whatever level */
    }
    const char *name = spec->space->params[i].name;
    const char *obstacle = find_obstacle(spec, (size_t)i);
    if (obstacle != NULL) {
        spec_fail(spec_get(item, name), "'%s' cannot have 'fidelity: true': %s", name,
                  obstacle);
    }
    set_fidelity(spec->space, (size_t)i, spec);
}

void spec_read_fidelity_alone(struct spec_item item, struct sweep_spec *spec)
{
    const struct yaml_node *map = item.node;
    for (size_t i = 0; map != NULL && map->kind == YAML_MAP && i < map->len; i++) {
        struct param param = { .name = map->keys[i]->text };
        const struct space space = { .params = &param, .len = 1 };
        if (spec->fidelity.name == NULL
            && yaml_get(map->items[i], "fidelity") != NULL) {
            spec_read_param(spec_item(item.r, map->items[i], param.name), &space,
                            &param);
        }
        if (param.is_fidelity) {
            set_fidelity(&space, 0, spec);
        }
    }
}
