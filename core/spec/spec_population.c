/* SPDX-License-Identifier: Apache-2.0 */
/* spec_population.c – parses and prints the lists of the pruner `pbt`, and checks that
 * the rest of the file suits it. */
#include "core/spec/population.h"

#include "core/spec/spec_sections.h"

/* A member takes an attempt for each, and a trial has at most ATTEMPTS_MAX. */
#define RUNGS_MAX 500

static void read_mutated(struct spec_item list, struct sweep_spec *spec)
{
    const struct space *space = spec->space;
    AUTO_VEC VEC(const char *) names = {};
    for (size_t i = 0; space != NULL && i < space->len; i++) {
        vec_push(&names, space->params[i].name);
    }
    size_t len = spec_list(list, PARAMS_MAX) ? list.node->len : 0;
    for (size_t k = 0; k < len; k++) {
        struct spec_item item = spec_at(list, list.node->items[k]);
        const char *name = NULL;
        if (!spec_text(item, &name) || space == NULL) {
            continue;
        }
        if (space_find(space, name) < 0) {
            spec_unknown(item, "parameter", names.ptr, names.len);
        } else {
            vec_push(&spec->population->mutated, (size_t)space_find(space, name));
        }
    }
}

static void read_schedule(struct spec_item list, struct sweep_spec *spec)
{
    size_t len = spec_list(list, RUNGS_MAX) ? list.node->len : 0;
    uint32_t step = 0;
    for (size_t k = 0; k < len && spec->space != NULL; k++) {
        struct spec_map map = spec_map(spec_at(list, list.node->items[k]));
        spec_u32(spec_need(&map, "step", ""), step + 1, UINT32_MAX - 1, &step);
        struct spec_item params = spec_need(&map, "params", "");
        if (spec_map_end(&map) && params.node != NULL) {
            struct schedule_entry entry = { step, mem_alloc_array(spec->space->len + 1,
                                                                  sizeof(double)) };
            spec_read_point(params, spec->space, entry.x);
            vec_push(&spec->population->schedule, entry);
        }
    }
}

void spec_read_population(struct spec_map *map,
                          const double *options,
                          struct sweep_spec *spec)
{
    const struct population read = { (uint32_t)options[POPULATION_SIZE],
                                     .every = (int64_t)options[POPULATION_EVERY],
                                     .max = (int64_t)options[POPULATION_MAX],
                                     .perturb = options[POPULATION_PERTURB],
                                     .resample = options[POPULATION_RESAMPLE] };
    population_destroy(spec->population);
    spec->population = mem_dup(&read, sizeof read);
    read_mutated(spec_key(map, "mutate"), spec);
    read_schedule(spec_key(map, "schedule"), spec);
    if (!spec_map_is_good(map)) {
        return;
    }
    if (read.size > 1 && spec->population->schedule.len > 0) {
        spec_fail(map->item, "'schedule' needs 'population: 1'");
    } else if (read.size > 1 && spec->population->mutated.len == 0) {
        spec_fail(map->item, "pruner 'pbt' needs the parameters that may change during "
                             "training, such as 'mutate: [lr]'");
    } else if (read.max / read.every > RUNGS_MAX) {
        spec_fail(map->item, "'max' is more than %d times 'every'; raise 'every'",
                  RUNGS_MAX);
    }
}

/* NULL: there is none. */
static const char *find_obstacle(const struct sweep_spec *spec)
{
    if (spec->stop.len > 1) {
        return "other pruners";
    }
    if (strcmp(spec->stop_metric, spec->objective.metric) != 0
        || spec->stop_goal != spec->objective.goal) {
        return "a 'metric' or 'goal' other than the objective's";
    }
    return spec->repeats.most > 1        ? "'repeats'"
           : spec->continues != NULL     ? "'continue'"
           : spec->fidelity.name != NULL ? "a fidelity parameter"
           : spec->space->open           ? "an open space"
                                         : NULL;
}

void spec_check_population(struct spec_item root, struct sweep_spec *spec)
{
    if (spec->population == NULL) {
        return;
    }
    if (find_obstacle(spec) != NULL) {
        spec_fail(spec_get(root, "stop"), "pruner 'pbt' cannot be combined with %s",
                  find_obstacle(spec));
    }
    /* They would count the copies, and end the sweep before any member has finished. */
    spec->population->ignores_budget =
        spec->budget.trials + spec->budget.patience.trials > 0;
    spec->budget.trials = 0;
    spec->budget.patience = (struct patience){ .trials = 0 };
}

void spec_print_population(const struct sweep_spec *spec, struct strbuf *out)
{
    const struct population *population = spec->population;
    if (population == NULL) {
        return;
    }
    strbuf_adds(out, ", mutate: [");
    for (size_t k = 0; k < population->mutated.len; k++) {
        strbuf_adds(out, k > 0 ? ", " : "");
        spec_print_text(spec->space->params[population->mutated.ptr[k]].name, out);
    }
    for (size_t k = 0; k < population->schedule.len; k++) {
        const struct schedule_entry *entry = &population->schedule.ptr[k];
        strbuf_addf(out, "%s{step: %lld, params: ", k > 0 ? ", " : "], schedule: [",
                    (long long)entry->step);
        sweep_spec_print_point(spec->space, entry->x, out);
        strbuf_addc(out, '}');
    }
    strbuf_addc(out, ']');
}

bool spec_text_has_population(const char *text)
{
    AUTO_YAML struct yaml_node *root = NULL;
    const struct yaml_node *name =
        strstr(text, "pbt") != NULL
                && yaml_parse(text, strlen(text), "", &root, NULL) == ERR_OK
            ? spec_find(root, "stop.pruner")
            : NULL;
    return name != NULL && str_eq_c(str_from(name->text), "pbt");
}

void population_destroy(struct population *population)
{
    if (population != NULL) {
        vec_fini(&population->mutated);
        vec_free_members(&population->schedule, x);
        mem_free(population);
    }
}
