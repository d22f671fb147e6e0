/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_plan.c – `winnow plan`: the sweep as it would run, without running it.
 * Owns the summary and the sample commands. Knows spec, space, sampler and command.
 * Looks at a home only for the sweeps that the file imports. */
#include "cli/io/cmd.h"

#include <math.h>
#include <string.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/shell_word.h"
#include "base/str.h"
#include "base/times.h"
#include "base/vec.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "cli/plan_simulate.h"
#include "coordinator/engine/schedule/suggest.h"
#include "core/spec/command.h"
#include "core/spec/guess.h"
#include "core/spec/point.h"
#include "project/package/pack.h"
#include "project/plan/rungs.h"
#include "project/spec_file.h"
#include "project/spec_warnings.h"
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
static void find_given(const struct spec_file *file,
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
    if (file->imports != NULL) {
        IGNORE_ERR(json_parse(file->imports, strlen(file->imports), &items, NULL),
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
        memcpy(open + i * dims, given->x.ptr + i * dims, dims * sizeof *open);
    }
    struct suggest_known known = { .spec = spec,
                                   .history = &history,
                                   .tried = spec->avoid_duplicates ? &tried : NULL };
    struct fx_suggest ask = { .first = (uint32_t)given->len,
                              .count = count,
                              .open = spec->sampler->learns ? open : NULL,
                              .open_len = spec->sampler->learns ? given->len : 0 };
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
    struct argv argv = { 0 };
    const struct command_setting setting = { .seed = seed_of_run(spec->seed, trial) };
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

static enum err_code samples_json(const struct spec_file *file,
                                  const struct sweep_spec *spec,
                                  json_t *samples,
                                  struct err *err)
{
    CLEANUP(given_points_fini) struct given_points given = { .len = 0 };
    find_given(file, spec, &given);
    uint64_t trials = sweep_spec_trials(spec);
    uint32_t count = trials != 0 && trials < SAMPLES ? (uint32_t)trials : SAMPLES;
    size_t own = given.len < count ? given.len : count;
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

/* {params, drawn: names of the parameters without a guess} */
static json_t *guess_json(const struct sweep_spec *spec)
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
        if (!space->params[i].has_guess && !isnan(spec->guess[i])) {
            json_push(drawn, json_string(space->params[i].name));
        }
    }
    json_put(guess, "drawn", drawn);
    return guess;
}

static void add_guess_line(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->guess == NULL) {
        return;
    }
    AUTO_JSON json_t *guess = guess_json(spec);
    const json_t *drawn = json_object_get(guess, "drawn");
    strbuf_adds(out, sweep_spec_unlisted_guess(spec) != NULL
                         ? "# guess: trial 0 is "
                         : "# guess: `enqueue` lists it, so it runs once: ");
    sweep_spec_print_point(spec->space, spec->guess, out);
    for (size_t i = 0; i < json_array_size(drawn); i++) {
        strbuf_addf(out, "%s%s", i == 0 ? "; drawn at random: " : ", ",
                    json_string_value(json_array_get(drawn, i)));
    }
    strbuf_addc(out, '\n');
}

static void add_import_lines(const struct spec_file *file,
                             const struct sweep_spec *spec,
                             struct strbuf *out)
{
    bool has_results = false;
    for (size_t i = 0; i < json_array_size(file->import_lines); i++) {
        strbuf_adds(out, "# ");
        output_clean(json_string_value(json_array_get(file->import_lines, i)), out);
        strbuf_addc(out, '\n');
    }
    for (size_t i = 0; i < spec->imports_len; i++) {
        has_results = has_results || !spec->imports[i].related;
    }
    if (has_results) {
        strbuf_adds(
            out, "# the sampler's points below are examples: the real ones depend on "
                 "the imported results\n");
    }
}

static void add_count(json_t *plan, const char *key, uint64_t count)
{
    if (count != 0 && count <= INT64_MAX) {
        json_put_i64(plan, key, (int64_t)count);
    }
}

/* What agents would be sent: {files, bytes}, or {problem}; nothing for a project that
 * they are to see themselves. */
static json_t *project_json(const struct spec_file *file, const struct sweep_spec *spec)
{
    struct package_info info = { .files = 0 };
    struct err err = { 0 };
    json_t *project = json_object();
    if (!spec->project.package || file->project.folder == NULL) {
        return project;
    }
    if (package_measure(file->project.folder, NULL, &info, &err) == ERR_OK) {
        json_put_i64(project, "files", (int64_t)info.files);
        json_put_i64(project, "bytes", (int64_t)info.content_bytes);
    } else {
        json_put_str(project, "problem", err.msg);
    }
    return project;
}

static void add_project_line(const json_t *project, struct strbuf *out)
{
    const char *problem = json_string_value(json_object_get(project, "problem"));
    const json_t *files = json_object_get(project, "files");
    char size[NUM_TEXT_SIZE];
    if (problem != NULL) {
        strbuf_addf(out, "# project: agents cannot be sent it: %s\n", problem);
    } else if (files != NULL) {
        json_int_t bytes = json_integer_value(json_object_get(project, "bytes"));
        num_format_size_about((uint64_t)bytes, size);
        strbuf_addf(out, "# project: %lld files and folders, %s\n",
                    (long long)json_integer_value(files), size);
    }
}

struct points {
    uint64_t len;
    bool whole; /* else they are too many to be counted: all that the ranges have */
};

/* Each point counts once, and only if it is allowed. */
static struct points count_points(const struct space *space)
{
    uint64_t size = space_size(space);
    uint64_t len = 0;
    return size != 0 && cells_points(space, &len) ? (struct points){ len, true }
                                                  : (struct points){ size, false };
}

static uint64_t count_trials(const struct sweep_spec *spec, struct points points)
{
    uint64_t trials = sweep_spec_trials(spec);
    bool fewer = spec->avoid_duplicates && points.whole && points.len < trials;
    return fewer ? points.len : trials;
}

static json_t *
plan_json(const struct sweep_spec *spec, json_t *samples, const json_t *project)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX * 2);
    struct points points = count_points(spec->space);
    json_t *plan = json_object();
    sweep_spec_print(spec, &text);
    json_put_str(plan, "name", spec->name);
    json_put_str(plan, "sampler", spec->sampler->name);
    json_put_i64(plan, "parameters", (int64_t)spec->space->len);
    add_count(plan, "space_size", space_size(spec->space));
    if (spec->space->forbids_len > 0) {
        json_put_f64(plan, "allowed_share",
                     fresh_allowed_share(spec->space, spec->seed));
    }
    add_count(plan, "points", points.whole ? points.len : 0);
    add_count(plan, "trials", count_trials(spec, points));
    add_count(plan, "time_ms", (uint64_t)spec->budget.time_ms);
    add_count(plan, "parallel", spec->run.parallel);
    json_put_str(plan, "file", strbuf_cstr(&text));
    json_put(plan, "rungs", plan_rungs(spec));
    json_put(plan, "project", json_deep_copy(project));
    json_put(plan, "samples", samples);
    if (spec->guess != NULL) {
        json_put(plan, "guess", guess_json(spec));
    }
    return plan;
}

/* Bounds that name a parameter are not meant as a part of something larger. */
static void add_forbid_line(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->space->forbids_len == spec->space->bounds_len) {
        return;
    }
    double share = fresh_allowed_share(spec->space, spec->seed);
    if (share > 0) {
        strbuf_addf(out, "# forbid: allows about %.2g%% of the space\n", share * 100);
    } else {
        strbuf_adds(out, "# forbid: allows less than 0.001% of the space\n");
    }
}

static void
add_size_line(const struct sweep_spec *spec, struct points points, struct strbuf *out)
{
    strbuf_addf(out, "# space: %zu parameter%s, ", spec->space->len,
                spec->space->len == 1 ? "" : "s");
    if (points.len == 0 && !points.whole) {
        strbuf_adds(out, "continuous");
    } else if (points.len == UINT64_MAX) {
        strbuf_adds(out, "more points than can be counted");
    } else {
        strbuf_addf(out, "%llu points%s", (unsigned long long)points.len,
                    points.whole ? "" : " before conditions and forbid");
    }
    strbuf_addc(out, '\n');
}

static void add_budget_lines(const struct sweep_spec *spec,
                             struct points points,
                             struct strbuf *out)
{
    uint64_t trials = count_trials(spec, points);
    strbuf_adds(out, "# trials: ");
    if (trials != 0) {
        strbuf_addf(out, "%llu", (unsigned long long)trials);
    } else {
        strbuf_adds(out, spec->budget.time_ms > 0 ? "as many as the time allows"
                                                  : "until nothing gets better");
    }
    if (spec->budget.time_ms > 0) {
        char span[NUM_TEXT_SIZE];
        num_format_duration_ms(spec->budget.time_ms, span);
        strbuf_addf(out, ", within %s", span);
    }
    strbuf_addf(out, "; sampler %s: %s\n", spec->sampler->name, spec->sampler->summary);
    if (spec->run.parallel != 0) {
        strbuf_addf(out, "# parallel: %u at once\n", (unsigned)spec->run.parallel);
    } else {
        strbuf_adds(out, "# parallel: as many as there are slots\n");
    }
}

/* A sweep file again: what is not part of it stands in comments. */
static void print_plan(const struct spec_file *file,
                       const struct sweep_spec *spec,
                       const json_t *samples,
                       const json_t *project,
                       struct strbuf *out)
{
    sweep_spec_print(spec, out);
    strbuf_addc(out, '\n');
    struct points points = count_points(spec->space);
    add_size_line(spec, points, out);
    add_forbid_line(spec, out);
    add_budget_lines(spec, points, out);
    add_guess_line(spec, out);
    add_import_lines(file, spec, out);
    add_project_line(project, out);
    AUTO_JSON json_t *rungs = plan_rungs(spec);
    plan_print_savings(spec, out);
    plan_print_rungs(rungs, out);
    strbuf_adds(out, "# the first commands:\n");
    for (size_t i = 0; i < json_array_size(samples); i++) {
        const json_t *words = json_object_get(json_array_get(samples, i), "argv");
        strbuf_addf(out, "# %zu:", i);
        for (size_t w = 0; w < json_array_size(words); w++) {
            strbuf_addc(out, ' ');
            shell_word_add(json_string_value(json_array_get(words, w)), "\n#    ", out);
        }
        strbuf_addc(out, '\n');
    }
}

static enum err_code plan_spec(const struct spec_file *file,
                               const struct sweep_spec *spec,
                               enum output_format format,
                               struct strbuf *out,
                               struct err *err)
{
    AUTO_JSON json_t *samples = json_array();
    AUTO_JSON json_t *project = project_json(file, spec);
    enum err_code code = samples_json(file, spec, samples, err);
    if (code == ERR_OK && format == OUTPUT_TABLE) {
        print_plan(file, spec, samples, project, out);
    } else if (code == ERR_OK) {
        AUTO_JSON json_t *json = plan_json(spec, json_incref(samples), project);
        if (file->import_lines != NULL) {
            json_put(json, "import", json_incref(file->import_lines));
        }
        output_object(json, format, out);
    }
    return code;
}

static bool simulates(const struct opts *opts)
{
    return opt_given(opts, OPT_SIMULATE) || opt_given(opts, OPT_FROM);
}

/* The options that say how to simulate need something to replay. */
static enum err_code check_options(const struct opts *opts, struct err *err)
{
    static const enum opt_id how[] = { OPT_RULES, OPT_TRIALS, OPT_PARALLEL, OPT_SEEDS };
    if (opt_given(opts, OPT_SIMULATE) && opt_given(opts, OPT_FROM)) {
        return err_set(err, ERR_USAGE, "give --simulate or --from, not both");
    }
    if (opt_given(opts, OPT_TRY)) {
        return err_set(err, ERR_USAGE,
                       "--try runs a trial, --simulate and --from none");
    }
    for (size_t i = 0; i < ARRAY_LEN(how) && !simulates(opts); i++) {
        if (opt_given(opts, how[i])) {
            return err_set(err, ERR_USAGE, "%s needs --simulate or --from",
                           opt_name(how[i]));
        }
    }
    return ERR_OK;
}

static enum err_code plan(const struct opts *opts,
                          enum output_format format,
                          struct strbuf *out,
                          struct err *err)
{
    AUTO_SPEC_FILE struct spec_file file = { .text = NULL };
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    if (check_options(opts, err) != ERR_OK
        || spec_file_read(opts->args[0], &file, err) != ERR_OK
        || spec_file_parse(&file, output_say, &spec, err) != ERR_OK
        || spec_file_warn(&file, spec, true, output_say, err) != ERR_OK) {
        return err->code;
    }
    if (simulates(opts)) {
        return plan_simulate(opts, spec, format, out, err);
    }
    struct where where;
    where_resolve(opts, &where);
    enum err_code code = spec_file_read_imports(&file, spec, &where, true, err);
    return code == ERR_OK ? plan_spec(&file, spec, format, out, err) : code;
}

int cmd_plan(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(YAML_BYTES_MAX * 4);
    enum output_format format = OUTPUT_TABLE;
    struct err err = { 0 };
    if (opt_given(opts, OPT_TRY) && !simulates(opts)) {
        return cmd_try(opts);
    }
    enum err_code code = output_format_get(opts, &format, &err);
    if (code == ERR_OK) {
        code = plan(opts, format, &out, &err);
    }
    /* What is printed is a sweep file: YAML in quotes has the escapes of JSON. */
    return code == ERR_OK ? output_flush_as(&out, OUTPUT_JSON) : output_fail(&err);
}
