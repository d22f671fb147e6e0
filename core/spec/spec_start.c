/* SPDX-License-Identifier: Apache-2.0 */
/* spec_start.c – a sweep's warm start: parses `import`, and builds the point of the
 * guesses. */
#include "core/spec/spec_sections.h"

#include <math.h>

#include "core/record.h"
#include "core/spec/expr.h"
#include "core/spec/guess.h"
#include "core/spec/point.h"

/* ---- the guess ---- */

/* A sweep that reproduces a trial has the file of the original, and one trial. */
bool spec_reproduces_trial(const struct sweep_spec *spec)
{
    for (size_t i = 0; i < spec->tags_len; i++) {
        const char *key = spec->tags[i].key;
        if (key != NULL && strcmp(key, TAG_REPRODUCES) == 0) {
            return true;
        }
    }
    return false;
}

static void
fail_guess(struct spec_item item, const struct space *space, const double *x)
{
    size_t i = 0;
    if (point_fault(space, x, &i) != POINT_FORBIDDEN) {
        spec_fail(item,
                  "no parameter with a guess is ever active: remove the guess, or "
                  "check 'when'");
        return;
    }
    spec_fail(item,
              i < space->bounds_len
                  ? "the guess is out of bounds: %s; change or remove a guess"
                  : "the guess is forbidden by '%s': change or remove a guess",
              expr_text(space->forbids[i]));
}

void spec_read_guess(struct spec_item item, struct sweep_spec *spec)
{
    const struct space *space = spec->space;
    if (space == NULL || spec->sampler == NULL || item.r->faults->len > 0
        || spec_reproduces_trial(spec)) {
        return;
    }
    AUTO_FREE double *given = mem_alloc_array(space->len, sizeof *given);
    AUTO_FREE double *x = mem_alloc_array(space->len, sizeof *x);
    struct spec_item first = spec_at(item, NULL);
    for (size_t i = 0; i < space->len; i++) {
        const struct param *param = &space->params[i];
        given[i] = param->has_guess     ? param->guess
                   : param->is_fidelity ? space_snap(space, i, param->high)
                                        : (double)NAN;
        if (param->has_guess && first.node == NULL) {
            first = spec_get(spec_at(item, yaml_get(item.node, param->name)), "guess");
        }
    }
    if (first.node == NULL) {
        return;
    }
    bool is_grid = spec->sampler->count != NULL;
    struct point_draw draw = { .seed = spec->seed, .on_grid = is_grid };
    if (!point_complete(space, given, draw, x)) {
        fail_guess(first, space, x);
    } else if (is_grid && !spec->avoid_duplicates && point_off_grid(space, x) < 0) {
        spec_fail(first,
                  "with 'duplicates: allow' the grid would run the guess a second "
                  "time: remove that key, or the guesses");
    } else {
        spec->guess = mem_take(&x);
    }
}

const double *sweep_spec_unlisted_guess(const struct sweep_spec *spec)
{
    for (size_t k = 0; spec->guess != NULL && k < spec->enqueued_len; k++) {
        if (point_equals(spec->space, spec->guess,
                         spec->enqueued + k * spec->space->len)) {
            return NULL;
        }
    }
    return spec->guess;
}

/* ---- import ---- */

static char *read_string(struct spec_item item)
{
    const char *text = NULL;
    if (!spec_text(item, &text)) {
        return NULL;
    }
    if (item.node->text_len == 0 || item.node->text_len >= PATH_BYTES_MAX) {
        spec_fail(item, "'%s' must have 1 to %d bytes", item.name, PATH_BYTES_MAX - 1);
        return NULL;
    }
    return mem_strdup(text);
}

const char *import_source_problem(const struct import_source *source)
{
    if (source->sweep != NULL && (source->metric != NULL || source->has_goal)) {
        return "metric and goal apply only to a file; a sweep has its own objective";
    }
    if (source->sweep != NULL && source->study != NULL) {
        return "study applies only to an Optuna storage";
    }
    if (source->has_goal && !source->related) {
        return "goal applies only to the results of a related task";
    }
    if (source->related && source->metric != NULL && !source->has_goal) {
        return "the metric of a related task needs a goal, min or max";
    }
    return NULL;
}

static void read_source(struct spec_item item,
                        const struct sampler_ops *sampler,
                        struct import_source *source)
{
    char found[SPEC_DESCRIBE_SIZE];
    if (item.node->kind != YAML_MAP) {
        spec_fail(item, "'import' takes {sweep: NAME} or {file: PATH}, not %s",
                  spec_describe(item.node, found));
        return;
    }
    struct spec_map map = spec_map(item);
    source->sweep = read_string(spec_key(&map, "sweep"));
    source->file = read_string(spec_key(&map, "file"));
    spec_bool(spec_key(&map, "related"), &source->related);
    source->metric = read_string(spec_key(&map, "metric"));
    struct spec_item goal = spec_key(&map, "goal");
    source->has_goal = goal.node != NULL;
    source->goal = spec_read_goal(goal, GOAL_MIN);
    source->study = read_string(spec_key(&map, "study"));
    if (!spec_map_end(&map)) {
        return;
    }
    if ((source->sweep == NULL) == (source->file == NULL)) {
        spec_fail(item, "'import' needs either 'sweep' or 'file'");
    } else if (import_source_problem(source) != NULL) {
        spec_fail(item, "'import': %s", import_source_problem(source));
    } else if (!source->related && sampler != NULL && !sampler->learns) {
        spec_fail(item,
                  "sampler '%s' does not learn from results: choose another, or add "
                  "'related: true' to try the best points",
                  sampler->name);
    }
}

void spec_read_imports(struct spec_item item, struct sweep_spec *spec)
{
    bool is_list = item.node != NULL && item.node->kind == YAML_SEQ;
    if (item.node == NULL || (is_list && !spec_list(item, IMPORT_SOURCES_MAX))) {
        return;
    }
    spec->imports_len = is_list ? item.node->len : 1;
    spec->imports = mem_alloc_array(spec->imports_len, sizeof *spec->imports);
    for (size_t i = 0; i < spec->imports_len; i++) {
        read_source(is_list ? spec_at(item, item.node->items[i]) : item, spec->sampler,
                    &spec->imports[i]);
    }
}

void sweep_spec_print_imports(const struct sweep_spec *spec, struct strbuf *out)
{
    for (size_t i = 0; i < spec->imports_len; i++) {
        const struct import_source *source = &spec->imports[i];
        strbuf_addf(out, "%s  - {%s: ", i == 0 ? "import:\n" : "",
                    source->sweep != NULL ? "sweep" : "file");
        spec_print_text(source->sweep != NULL ? source->sweep : source->file, out);
        strbuf_addf(out, ", related: %s", source->related ? "true" : "false");
        if (source->metric != NULL) {
            strbuf_adds(out, ", metric: ");
            spec_print_text(source->metric, out);
        }
        if (source->study != NULL) {
            strbuf_adds(out, ", study: ");
            spec_print_text(source->study, out);
        }
        if (source->has_goal) {
            strbuf_addf(out, ", goal: %s", goal_name(source->goal));
        }
        strbuf_adds(out, "}\n");
    }
}
