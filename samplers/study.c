/* SPDX-License-Identifier: Apache-2.0 */
/* study.c – a search in memory around one sampler.
 * Owns trials, their results, history and what was tried. Knows how a request is put
 * together from them. Does not know any algorithm, how the text is spelled
 * (core/spec_*.c), files or processes. */
#include "samplers/sampler.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/vec.h"
#include "core/duplicates.h"
#include "core/history.h"
#include "core/pareto.h"
#include "core/sampler.h"
#include "core/spec/expr.h"
#include "core/spec/fidelity.h"
#include "core/spec/results.h"
#include "core/spec/spec_sections.h"
#include "core/spec/spec_space.h"
#include "samplers/registry.h"

#include <math.h>
#include <string.h>

/* What the one objective of a text that names none is called. */
#define UNNAMED "value"

struct study {
    struct sweep_spec *spec; /* name, objectives, constraints, space, sampler, seed and
                                enqueued points only */
    VEC(const char *) names; /* metrics of the results, each once */
    VEC(uint32_t) told_at;   /* of each result of the spec: which of `names` it is */
    const double *guess;     /* of the spec, unless it is among the enqueued points */
    uint64_t cursor;
    struct history history;
    struct tried tried;
    VEC(double) points;  /* dims doubles a trial */
    VEC(double) told;    /* names.len doubles a trial; NaN until told */
    VEC(uint8_t) states; /* enum trial_state of each trial */
    VEC(uint32_t) open;  /* numbers of open trials, ascending */
    VEC(double) open_x;  /* their points */
    bool has_best;
    uint32_t best;
};

/* ---- life ---- */

static void
read_results(struct spec_map *map, enum study_goal goal, struct sweep_spec *spec)
{
    if (spec_get(map->item, "objective").node == NULL
        && spec_get(map->item, "objectives").node == NULL) {
        spec->objective =
            (struct objective){ .metric = mem_strdup(UNNAMED),
                                .goal = goal == STUDY_MAXIMIZE ? GOAL_MAX : GOAL_MIN };
    } else {
        spec_read_objectives(map, spec);
    }
    spec_read_constraints(spec_key(map, "constraints"), spec);
}

static void
read_sections(struct spec_item root, enum study_goal goal, struct sweep_spec *spec)
{
    if (root.node->kind != YAML_MAP) {
        spec_fail(root, "a study must be a map with the key 'space'");
        return;
    }
    struct spec_map map = spec_map(root);
    read_results(&map, goal, spec);
    struct spec_item space = spec_need(&map, "space", "");
    spec->space = spec_read_space(space, &map);
    if (spec->space != NULL && spec->space->open) {
        spec_fail(space,
                  "the library does not support open spaces; list the parameters");
    }
    if (spec->space != NULL && fidelity_find(spec->space) >= 0) {
        spec_fail(space,
                  "the library has no budget, and so no schedule for a fidelity");
    }
    spec_read_search(spec_key(&map, "search"), &sampler_registry_all, spec);
    spec_read_enqueue(spec_key(&map, "enqueue"), spec);
    spec_read_guess(space, spec);
    spec_map_end(&map);
}

static enum err_code read_spec(const char *text,
                               enum study_goal goal,
                               struct sweep_spec **spec_out,
                               struct err *err)
{
    struct yaml_node *AUTO_YAML root = NULL;
    size_t len = strlen(text);
    enum err_code code = yaml_parse(text, len, "study", &root, err);
    if (code != ERR_OK) {
        return code;
    }
    struct spec_faults faults = { .len = 0 };
    const struct spec_reader r = { .source = "study",
                                   .text = str_from_n(text, len),
                                   .faults = &faults };
    struct sweep_spec *spec = mem_alloc(sizeof *spec);
    spec->name = mem_strdup("study");
    read_sections(spec_item(&r, root, NULL), goal, spec);
    code = spec_faults_first(&faults, err);
    if (code != ERR_OK) {
        sweep_spec_destroy(spec);
        return code;
    }
    *spec_out = spec;
    return ERR_OK;
}

static void name_results(struct study *study)
{
    for (size_t i = 0; i < results_len(study->spec); i++) {
        const char *metric = results_at(study->spec, i)->metric;
        uint32_t at = 0;
        while (at < study->names.len && strcmp(study->names.ptr[at], metric) != 0) {
            at++;
        }
        if (at == study->names.len) {
            vec_push(&study->names, metric);
        }
        vec_push(&study->told_at, at);
    }
}

enum err_code study_create(const char *text,
                           enum study_goal goal,
                           struct study **study_out,
                           struct err *err)
{
    struct sweep_spec *spec = NULL;
    enum err_code code = read_spec(text, goal, &spec, err);
    if (code != ERR_OK) {
        return code;
    }
    struct study *study = mem_alloc(sizeof *study);
    study->spec = spec;
    study->guess = sweep_spec_unlisted_guess(spec);
    name_results(study);
    history_init_more(&study->history, spec->space->len,
                      (struct history_more){ .objectives = spec->more_len,
                                             .constraints = spec->constraints_len });
    tried_init(&study->tried, spec->space->len);
    *study_out = study;
    return ERR_OK;
}

void study_destroy(struct study *study)
{
    if (study == NULL) {
        return;
    }
    vec_fini(&study->names);
    vec_fini(&study->told_at);
    vec_fini(&study->points);
    vec_fini(&study->told);
    vec_fini(&study->states);
    vec_fini(&study->open);
    vec_fini(&study->open_x);
    tried_fini(&study->tried);
    history_fini(&study->history);
    sweep_spec_destroy(study->spec);
    mem_free(study);
}

/* ---- ask ---- */

static enum err_code suggest(struct study *study, double *x, struct err *err)
{
    const struct sweep_spec *spec = study->spec;
    const struct suggest_request request = {
        .space = spec->space,
        .options = spec->sampler_options,
        .seed = spec->seed,
        .trial = (uint32_t)study->states.len,
        .cursor = study->cursor,
        .history = &study->history,
        .history_len = study->history.len,
        .open = study->open_x.ptr,
        .open_len = study->open.len,
        .tried = spec->avoid_duplicates ? &study->tried : NULL,
    };
    return spec->sampler->suggest(&request, x, &study->cursor, err);
}

/* The guess, then the points of `enqueue`; NULL: the sampler chooses this trial. */
static const double *given_point(const struct study *study, size_t number)
{
    const struct sweep_spec *spec = study->spec;
    if (study->guess != NULL && number == 0) {
        return study->guess;
    }
    size_t at = study->guess != NULL ? number - 1 : number;
    return at < spec->enqueued_len ? spec->enqueued + at * spec->space->len : NULL;
}

enum err_code study_ask(struct study *study, uint32_t *trial_out, struct err *err)
{
    size_t dims = study_params(study);
    size_t number = study->states.len;
    if (number >= TRIALS_MAX) {
        return err_set(err, ERR_TOOBIG, "a study has at most %d trials", TRIALS_MAX);
    }
    vec_reserve(&study->points, (number + 1) * dims);
    double *x = study->points.ptr + number * dims;
    const double *given = given_point(study, number);
    if (given != NULL) {
        memcpy(x, given, dims * sizeof *x);
    } else {
        enum err_code code = suggest(study, x, err);
        if (code != ERR_OK) {
            return code;
        }
    }
    study->points.len += dims;
    if (study->spec->avoid_duplicates) {
        tried_add(&study->tried, x, (uint32_t)number);
    }
    for (size_t i = 0; i < study->names.len; i++) {
        vec_push(&study->told, (double)NAN);
    }
    vec_push(&study->states, TRIAL_RUNNING);
    vec_push(&study->open, (uint32_t)number);
    for (size_t i = 0; i < dims; i++) {
        vec_push(&study->open_x, x[i]);
    }
    *trial_out = (uint32_t)number;
    return ERR_OK;
}

/* ---- tell ---- */

/* Takes the trial from the open ones. */
static void close_trial(struct study *study, uint32_t trial)
{
    size_t dims = study_params(study);
    size_t at = 0;
    while (study->open.ptr[at] != trial) {
        at++;
    }
    vec_remove_at(&study->open, at);
    double *x = study->open_x.ptr + at * dims;
    memmove(x, x + dims, (study->open.len - at) * dims * sizeof *x);
    study->open_x.len -= dims;
}

/* What was told as the results of the spec, which may name a metric twice. */
static void results_of(const struct study *study, const double *told, double *results)
{
    for (size_t i = 0; i < study->told_at.len; i++) {
        results[i] = told[study->told_at.ptr[i]];
    }
}

/* Adds what a trial came to, at its point, to what samplers know. */
static void learn(struct study *study,
                  struct history_row row,
                  const double *point,
                  const double *told)
{
    const struct sweep_spec *spec = study->spec;
    size_t dims = study_params(study);
    double results[RESULTS_MAX] = {};
    double *AUTO_FREE x = mem_alloc_array(study->history.width, sizeof *x);
    results_of(study, told, results);
    memcpy(x, point, dims * sizeof *x);
    for (size_t i = 0; i < spec->more_len; i++) {
        x[dims + i] = objective_loss(&spec->more[i], results[1 + i]);
    }
    for (size_t i = 0; i < spec->constraints_len; i++) {
        x[dims + spec->more_len + i] =
            constraint_missed(&spec->constraints[i], results[1 + spec->more_len + i]);
    }
    row.loss = objective_loss(&spec->objective, results[0]);
    history_add(&study->history, row, x);
}

static const double *told_of(const struct study *study, uint32_t trial)
{
    return study->told.ptr + (size_t)trial * study->names.len;
}

static void keep_best(struct study *study, uint32_t trial)
{
    double results[RESULTS_MAX] = {};
    double best[RESULTS_MAX] = {};
    results_of(study, told_of(study, trial), results);
    if (study->has_best) {
        results_of(study, told_of(study, study->best), best);
    }
    if (!study->has_best || results_before(study->spec, results, best)) {
        study->has_best = true;
        study->best = trial;
    }
}

/* Ends the trial with what was told, or as failed if an objective is NaN. */
static enum err_code end(struct study *study,
                         uint32_t trial,
                         struct history_row row,
                         const double *told,
                         struct err *err)
{
    if (trial >= study->states.len) {
        return err_set(err, ERR_NOTFOUND, "the study has no trial %u", trial);
    }
    if (study->states.ptr[trial] != TRIAL_RUNNING) {
        return err_set(err, ERR_STATE, "trial %u has already ended", trial);
    }
    size_t objectives = row.state == TRIAL_FINISHED ? 1 + study->spec->more_len : 1;
    for (size_t i = 0; i < objectives; i++) {
        if (isnan(told[study->told_at.ptr[i]])) {
            row = (struct history_row){ .state = TRIAL_FAILED };
        }
    }
    row.trial = trial;
    close_trial(study, trial);
    study->states.ptr[trial] = (uint8_t)row.state;
    memcpy(study->told.ptr + (size_t)trial * study->names.len, told,
           study->names.len * sizeof *told);
    learn(study, row, study_point(study, trial), told);
    if (row.state == TRIAL_FINISHED) {
        keep_best(study, trial);
    }
    return ERR_OK;
}

static enum err_code check_len(const struct study *study, size_t len, struct err *err)
{
    if (len != study->names.len) {
        return err_set(err, ERR_INVALID,
                       "a trial of this study has %zu results, not %zu",
                       study->names.len, len);
    }
    return ERR_OK;
}

enum err_code study_tell_all(struct study *study,
                             uint32_t trial,
                             const double *values,
                             size_t len,
                             struct err *err)
{
    const struct history_row row = { .state = TRIAL_FINISHED };
    enum err_code code = check_len(study, len, err);
    return code == ERR_OK ? end(study, trial, row, values, err) : code;
}

enum err_code
study_tell(struct study *study, uint32_t trial, double value, struct err *err)
{
    return study_tell_all(study, trial, &value, 1, err);
}

/* Ends the trial with the first result alone. */
static enum err_code end_early(struct study *study,
                               uint32_t trial,
                               struct history_row row,
                               double value,
                               struct err *err)
{
    double told[RESULTS_MAX] = { value };
    for (size_t i = 1; i < study->names.len; i++) {
        told[i] = (double)NAN;
    }
    return end(study, trial, row, told, err);
}

enum err_code study_tell_pruned(
    struct study *study, uint32_t trial, double value, int64_t step, struct err *err)
{
    const struct history_row row = { .state = TRIAL_PRUNED, .step = step };
    return end_early(study, trial, row, value, err);
}

enum err_code study_tell_failed(struct study *study, uint32_t trial, struct err *err)
{
    const struct history_row row = { .state = TRIAL_FAILED };
    return end_early(study, trial, row, (double)NAN, err);
}

/* ---- import ---- */

static enum err_code
check_point(const struct space *space, const double *x, struct err *err)
{
    for (size_t k = 0; k < space->len; k++) {
        uint32_t i = space->topo[k];
        const struct param *param = &space->params[i];
        bool active =
            param->when == NULL || expr_eval(param->when, space, x) == TRUTH_TRUE;
        if (active == isnan(x[i])) {
            return err_set(err, ERR_INVALID, "'%s' is %s in this point", param->name,
                           active ? "missing" : "not active");
        }
        if (active && space_snap(space, i, x[i]) != x[i]) {
            return err_set(err, ERR_INVALID, "%.17g is not a valid value of '%s'", x[i],
                           param->name);
        }
    }
    return ERR_OK;
}

enum err_code study_import_all(struct study *study,
                               const double *point,
                               const double *values,
                               size_t len,
                               struct err *err)
{
    enum err_code code = check_len(study, len, err);
    code = code == ERR_OK ? check_point(study->spec->space, point, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < objectives_len(study->spec); i++) {
        if (isnan(values[study->told_at.ptr[i]])) {
            return err_set(err, ERR_INVALID, "the value of an imported trial is NaN");
        }
    }
    learn(study,
          (struct history_row){ .trial = HISTORY_PRIOR, .state = TRIAL_FINISHED },
          point, values);
    if (study->spec->avoid_duplicates) {
        tried_add_prior(&study->tried, point);
    }
    return ERR_OK;
}

enum err_code
study_import(struct study *study, const double *point, double value, struct err *err)
{
    return study_import_all(study, point, &value, 1, err);
}

/* ---- questions ---- */

size_t study_params(const struct study *study)
{
    return study->spec->space->len;
}

const struct space *study_space(const struct study *study)
{
    return study->spec->space;
}

uint32_t study_trials(const struct study *study)
{
    return (uint32_t)study->states.len;
}

const double *study_point(const struct study *study, uint32_t trial)
{
    ASSERT(trial < study->states.len);
    return study->points.ptr + (size_t)trial * study_params(study);
}

bool study_has(const struct study *study, const char *name)
{
    return space_find_all(study->spec->space, name) >= 0;
}

static struct value
value_of(const struct study *study, uint32_t trial, const char *name)
{
    int32_t i = space_find_all(study->spec->space, name);
    ASSERT(i >= 0);
    return space_value(
        study->spec->space, (size_t)i,
        space_at(study->spec->space, (size_t)i, study_point(study, trial)));
}

bool study_is_active(const struct study *study, uint32_t trial, const char *name)
{
    return value_of(study, trial, name).kind != VALUE_NONE;
}

double study_number(const struct study *study, uint32_t trial, const char *name)
{
    double number = (double)NAN;
    return value_number(value_of(study, trial, name), &number) ? number : (double)NAN;
}

int64_t study_int(const struct study *study,
                  uint32_t trial,
                  const char *name,
                  int64_t otherwise)
{
    struct value value = value_of(study, trial, name);
    return value.kind == VALUE_INT ? value.as.integer : otherwise;
}

const char *study_string(const struct study *study, uint32_t trial, const char *name)
{
    struct value value = value_of(study, trial, name);
    return value.kind == VALUE_STR ? value.as.str : NULL;
}

bool study_bool(const struct study *study,
                uint32_t trial,
                const char *name,
                bool otherwise)
{
    struct value value = value_of(study, trial, name);
    return value.kind == VALUE_BOOL ? value.as.boolean : otherwise;
}

char *study_json(const struct study *study, uint32_t trial)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(JSON_BYTES_MAX);
    space_print_json(study->spec->space, study_point(study, trial), &text);
    return strbuf_take(&text);
}

size_t study_results(const struct study *study)
{
    return study->names.len;
}

const char *study_result_name(const struct study *study, size_t i)
{
    ASSERT(i < study->names.len);
    return study->names.ptr[i];
}

double study_result(const struct study *study, uint32_t trial, size_t i)
{
    ASSERT(trial < study->states.len && i < study->names.len);
    return told_of(study, trial)[i];
}

bool study_best(const struct study *study, uint32_t *trial_out, double *value_out)
{
    if (study->has_best) {
        *trial_out = study->best;
        *value_out = told_of(study, study->best)[study->told_at.ptr[0]];
    }
    return study->has_best;
}

/* Lists the finished trials that miss constraints least, and their losses; gives how
 * many they are. */
static size_t least_missing(const struct study *study, uint32_t *trials, double *losses)
{
    size_t dims = objectives_len(study->spec);
    double least = HUGE_VAL;
    size_t len = 0;
    for (uint32_t trial = 0; trial < study->states.len; trial++) {
        double results[RESULTS_MAX] = {};
        results_of(study, told_of(study, trial), results);
        double missed = results_missed(study->spec, results);
        if (study->states.ptr[trial] != TRIAL_FINISHED || missed > least) {
            continue;
        }
        len = missed < least ? 0 : len;
        least = missed;
        for (size_t k = 0; k < dims; k++) {
            losses[len * dims + k] =
                objective_loss(results_at(study->spec, k), results[k]);
        }
        trials[len++] = trial;
    }
    return len;
}

size_t study_front(const struct study *study, uint32_t *trials_out, size_t room)
{
    size_t dims = objectives_len(study->spec);
    size_t most = study->states.len;
    uint32_t *AUTO_FREE trials = mem_alloc_array(most, sizeof *trials);
    uint32_t *AUTO_FREE rank = mem_alloc_array(most, sizeof *rank);
    double *AUTO_FREE losses = mem_alloc_array(most, dims * sizeof *losses);
    size_t len = least_missing(study, trials, losses);
    size_t found = 0;
    pareto_ranks((struct results){ losses, len, dims }, rank);
    for (size_t i = 0; i < len; i++) {
        if (rank[i] == 0 && found++ < room) {
            trials_out[found - 1] = trials[i];
        }
    }
    return found;
}
