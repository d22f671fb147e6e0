/* SPDX-License-Identifier: Apache-2.0 */
/* preview.c – runs the sampler on an empty history and measures the space and the
 * project. */
#include "client/plan/plan.h"

#include <math.h>

#include "base/minmax.h"
#include "client/plan/rungs.h"
#include "client/project/project.h"
#include "coordinator/engine/schedule/suggest.h"
#include "core/spec/command.h"
#include "core/spec/fidelity.h"
#include "core/spec/guess.h"
#include "core/spec/point.h"
#include "core/spec/spec_seeds.h"
#include "core/suggest/suggest.h"
#include "samplers/cells.h"
#include "samplers/fresh.h"

/* Points shown as the commands they become. */
#define SAMPLES 3

/* The points that get trials before the sampler is asked. */
struct given_points {
    VEC(double) x;
    size_t len;
};

static void given_points_fini(struct given_points *given)
{
    vec_fini(&given->x);
}

static void given_add(struct given_points *given, const double *x, size_t dims)
{
    for (size_t i = 0; i < dims; i++) {
        vec_push(&given->x, x[i]);
    }
    given->len++;
}

static bool
has_point(const struct space *space, const double *points, size_t len, const double *x)
{
    for (size_t k = 0; k < len; k++) {
        if (point_equals(space, points + k * space->len, x)) {
            return true;
        }
    }
    return false;
}

/* In the order of the engine: the guess, points of related tasks, `enqueue`. */
static void find_given(const char *imports,
                       const struct sweep_spec *spec,
                       struct given_points *given)
{
    const struct space *space = spec->space;
    const double *guess = sweep_spec_unlisted_guess(spec);
    AUTO_FREE double *x = mem_alloc_array(space->len, sizeof *x);
    AUTO_JSON json_t *items = NULL;
    if (guess != NULL) {
        given_add(given, guess, space->len);
    }
    if (imports != NULL) {
        IGNORE_ERR(json_parse(imports, strlen(imports), &items, NULL),
                   "it was just printed");
    }
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        bool related = json_object_get(item, "related") != NULL;
        bool in_budget = spec->budget.trials == 0
                         || given->len + spec->enqueued_len < spec->budget.trials;
        if (related && in_budget
            && point_from_json(space, json_object_get(item, "params"), x, NULL)
                   == ERR_OK
            && !has_point(space, given->x.ptr, given->len, x)
            && !has_point(space, spec->enqueued, spec->enqueued_len, x)) {
            given_add(given, x, space->len);
        }
    }
    for (size_t k = 0; k < spec->enqueued_len; k++) {
        given_add(given, spec->enqueued + k * space->len, space->len);
    }
}

/* The sampler's first points, as for a sweep that has only the given ones so far. */
static struct suggest_answer first_points(const struct sweep_spec *spec,
                                          const struct given_points *given,
                                          uint32_t count)
{
    size_t dims = spec->space->len;
    struct tried tried;
    struct history history;
    AUTO_FREE double *open = mem_alloc_array(given->len + count, dims * sizeof *open);
    tried_init(&tried, dims);
    history_init(&history, dims);
    for (size_t i = 0; i < given->len; i++) {
        tried_add(&tried, given->x.ptr + i * dims, (uint32_t)i);
    }
    if (given->x.ptr != NULL) {
        memcpy(open, given->x.ptr, given->x.len * sizeof *open);
    }
    struct suggest_known known = { .spec = spec,
                                   .history = &history,
                                   .tried = spec->avoid_duplicates ? &tried : NULL };
    struct fx_suggest ask = { .first = (uint32_t)given->len,
                              .count = count,
                              .open = spec->sampler->learns ? open : NULL,
                              .open_len = spec->sampler->learns ? given->len : 0 };
    if (spec->fidelity.name != NULL) {
        ask.progress = (struct budget_progress){ .slots = count, .begun = ask.first };
    }
    struct suggest_answer answer;
    suggest_find(&known, &ask, &answer);
    history_fini(&history);
    tried_fini(&tried);
    return answer;
}

/* {number, params, argv} of one point. */
static enum err_code sample_json(const struct sweep_spec *spec,
                                 uint32_t trial,
                                 const double *x,
                                 json_t **out,
                                 struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    AUTO_JSON json_t *params = NULL;
    struct argv argv = {};
    const struct command_setting setting = { .seed = spec_run_seed(spec, trial),
                                             .number = trial };
    space_print_json(spec->space, x, &text);
    if (json_parse(strbuf_cstr(&text), text.len, &params, err) != ERR_OK
        || command_expand(spec->command, spec->space, x, &setting, &argv, err)
               != ERR_OK) {
        return err->code;
    }
    json_t *words = json_array();
    for (size_t i = 0; i < argv.len; i++) {
        json_push(words, json_string(argv.words[i]));
    }
    argv_fini(&argv);
    json_t *sample = json_object();
    json_put_i64(sample, "number", trial);
    json_put(sample, "params", mem_take(&params));
    json_put(sample, "argv", words);
    *out = sample;
    return ERR_OK;
}

enum err_code preview_samples(const char *imports,
                              const struct sweep_spec *spec,
                              json_t *samples,
                              struct err *err)
{
    CLEANUP(given_points_fini) struct given_points given = { .len = 0 };
    find_given(imports, spec, &given);
    uint64_t trials = sweep_spec_trials(spec);
    uint32_t count = trials != 0 && trials < SAMPLES ? (uint32_t)trials : SAMPLES;
    size_t own = MIN_OF(given.len, count);
    struct suggest_answer more = first_points(spec, &given, count - (uint32_t)own);
    enum err_code code =
        more.failed ? err_set(err, more.err.code, "%s", more.err.msg) : ERR_OK;
    for (uint32_t i = 0; i < own + more.len && code == ERR_OK; i++) {
        const double *x = i < own ? given.x.ptr + i * spec->space->len
                                  : more.x + (i - own) * spec->space->len;
        json_t *sample = NULL;
        code = sample_json(spec, i, x, &sample, err);
        if (code == ERR_OK) {
            json_push(samples, sample);
        }
    }
    suggest_answer_fini(&more);
    return code;
}

json_t *preview_guess(const struct sweep_spec *spec)
{
    const struct space *space = spec->space;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    json_t *guess = json_object();
    json_t *drawn = json_array();
    json_t *params = NULL;
    space_print_json(space, spec->guess, &text);
    if (json_parse(strbuf_cstr(&text), text.len, &params, NULL) == ERR_OK) {
        json_put(guess, "params", params);
    }
    for (size_t i = 0; i < space->len; i++) {
        if (!space->params[i].has_guess && !space->params[i].is_fidelity
            && !isnan(spec->guess[i])) {
            json_push(drawn, json_string(space->params[i].name));
        }
    }
    json_put(guess, "drawn", drawn);
    return guess;
}

static void add_count(json_t *plan, const char *key, uint64_t count)
{
    if (count != 0 && count <= INT64_MAX) {
        json_put_i64(plan, key, (int64_t)count);
    }
}

json_t *preview_project(const struct spec_file *file, const struct sweep_spec *spec)
{
    struct package_info info = { .files = 0 };
    struct err err = {};
    json_t *project = json_object();
    if (!spec->project.package || file->project.folder == NULL) {
        return project;
    }
    AUTO_CODE_FILTER struct package_filter filter = code_filter(file, spec);
    const struct package_limits limits = { .filter = &filter };
    if (package_measure(file->project.root, &limits, &info, &err) == ERR_OK) {
        json_put_i64(project, "files", (int64_t)info.files);
        json_put_i64(project, "bytes", (int64_t)info.content_bytes);
    } else {
        json_put_str(project, "problem", err.msg);
        struct spec_file local = *file;
        local.is_local = true;
        AUTO_CODE_FILTER struct package_filter sharing = code_filter(&local, spec);
        const struct package_limits shared = { .filter = &sharing };
        if (package_measure(file->project.root, &shared, &info, NULL) == ERR_OK) {
            json_put_bool(project, "needs_shared_files", true);
        }
    }
    return project;
}

struct point_count preview_count_points(const struct space *space)
{
    uint64_t size = space_size(space);
    uint64_t len = 0;
    return size != 0 && cells_points(space, &len) ? (struct point_count){ len, true }
                                                  : (struct point_count){ size, false };
}

uint64_t preview_count_trials(const struct sweep_spec *spec, struct point_count points)
{
    uint64_t trials = sweep_spec_trials(spec);
    bool fewer = spec->avoid_duplicates && points.exact && points.len < trials;
    return fewer ? points.len : trials;
}

/* By bisection, because the level never falls. */
static uint32_t trials_below(uint32_t level, uint32_t trials)
{
    uint32_t low = 0;
    for (uint32_t high = trials; low < high;) {
        uint32_t middle = low + (high - low) / 2;
        bool is_below = fidelity_level_by_trials(middle, trials) < level;
        low = is_below ? middle + 1 : low;
        high = is_below ? high : middle;
    }
    return low;
}

json_t *preview_levels(const struct sweep_spec *spec)
{
    json_t *levels = json_array();
    int32_t i = fidelity_find(spec->space);
    double previous = 0;
    for (uint32_t k = 0; spec->fidelity.name != NULL && k < FIDELITY_LEVELS; k++) {
        double value = fidelity_value(spec->space, (size_t)i, k);
        uint32_t first = trials_below(k, spec->budget.trials);
        bool is_skipped = spec->budget.trials > 0
                          && first == trials_below(k + 1, spec->budget.trials);
        if (value != previous && !is_skipped) {
            json_t *level = json_pack("{sf}", "value", value);
            add_count(level, "from_trial", first);
            add_count(
                level, "from_ms",
                (uint64_t)(fidelity_time_share(k) * (double)spec->budget.time_ms));
            json_push(levels, level);
            previous = value;
        }
    }
    return levels;
}

json_t *
preview_json(const struct sweep_spec *spec, json_t *samples, const json_t *project)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX * 2);
    struct point_count points = preview_count_points(spec->space);
    json_t *plan = json_object();
    sweep_spec_print(spec, &text);
    json_put_str(plan, "name", spec->name);
    json_put_str(plan, "sampler", spec->sampler->name);
    json_put_i64(plan, "parameters", (int64_t)spec->space->len);
    bool grows = open_space_grows(spec);
    add_count(plan, "space_size", grows ? 0 : space_size(spec->space));
    if (spec->space->forbids_len > 0) {
        json_put_f64(plan, "allowed_share",
                     fresh_allowed_share(spec->space, spec->seed));
    }
    add_count(plan, "points", points.exact && !grows ? points.len : 0);
    add_count(plan, "trials", preview_count_trials(spec, points));
    add_count(plan, "time_ms", (uint64_t)spec->budget.time_ms);
    add_count(plan, "parallel", spec->run.parallel);
    json_put_str(plan, "file", strbuf_cstr(&text));
    json_put(plan, "rungs", plan_rungs(spec));
    if (spec->fidelity.name != NULL) {
        json_put(plan, "levels", preview_levels(spec));
    }
    json_put(plan, "project", json_deep_copy(project));
    json_put(plan, "samples", samples);
    if (spec->guess != NULL) {
        json_put(plan, "guess", preview_guess(spec));
    }
    return plan;
}
