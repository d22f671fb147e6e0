/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_plan.c – `winnow plan`: prints the sweep as it would run, without running it.
 * Reads a home only for the sweep of the file's name, and those that it imports. */
#include "cli/gpu_request.h"
#include "cli/io/io.h"

#include "base/json.h"
#include "base/json_reader.h"
#include "base/limits.h"
#include "base/num.h"
#include "base/shell_word.h"
#include "base/times.h"
#include "cli/cli.h"
#include "cli/io/output.h"
#include "cli/offer.h"
#include "cli/plan_simulate.h"
#include "cli/workflow/workflow.h"
#include "client/plan/matrix_plan.h"
#include "client/plan/plan.h"
#include "client/plan/rungs.h"
#include "client/project/inputs.h"
#include "client/project/project.h"
#include "client/project/sources.h"
#include "client/project/spec_file.h"
#include "client/start/decide.h"
#include "client/start/matrix_start.h"
#include "core/spec/input_spec.h"
#include "core/spec/population.h"
#include "core/suggest/suggest.h"
#include "samplers/fresh.h"
#include "workflow/workflow.h"

#define CELLS_SHOWN 50

static void add_guess_line(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->guess == NULL) {
        return;
    }
    AUTO_JSON json_t *guess = preview_guess(spec);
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

static void add_project_line(const json_t *project, struct strbuf *out)
{
    const char *problem = json_str(project, "problem");
    const json_t *files = json_object_get(project, "files");
    char size[NUM_TEXT_SIZE];
    if (problem != NULL) {
        strbuf_addf(out, "# project: %s: %s\n",
                    json_flag(project, "needs_shared_files")
                        ? "works with winnow run on a shared file system, but cannot "
                          "be submitted"
                        : "cannot be sent to agents",
                    problem);
    } else if (files != NULL) {
        json_int_t bytes = json_int(project, "bytes");
        num_format_size_about((uint64_t)bytes, size);
        strbuf_addf(out, "# project: %lld files and directories, %s\n",
                    (long long)json_integer_value(files), size);
    }
}

static void add_files_line(const struct spec_file *file,
                           const struct sweep_spec *spec,
                           struct strbuf *out)
{
    bool is_packaged =
        spec->project.package
        && (file->project.scratch != NULL || spec->code_len > 0 || spec->pools_len > 0);
    if (project_copies(&spec->project, is_packaged)) {
        strbuf_adds(out, "# files: each trial runs in its own copy of the project\n");
        return;
    }
    strbuf_addf(out, "# files: trials run %s, %s%s\n",
                is_packaged ? "in the unpacked project" : "in place",
                spec->once || spec->run.parallel == 1 ? "one at a time"
                                                      : "and share their files",
                project_copies(&spec->project, spec->project.package)
                    ? "; with submit or a pool, in copies"
                    : "");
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

static void add_size_line(const struct sweep_spec *spec,
                          struct point_count points,
                          struct strbuf *out)
{
    if (open_space_grows(spec)) {
        strbuf_adds(out, "# space: open, it grows as trials ask for parameters\n");
        return;
    }
    if (spec->once) {
        strbuf_adds(out, "# space: none, the command runs once\n");
        return;
    }
    strbuf_addf(out, "# space: %zu parameter%s, ", spec->space->len,
                spec->space->len == 1 ? "" : "s");
    if (points.len == 0 && !points.exact) {
        strbuf_adds(out, "continuous");
    } else if (points.len == UINT64_MAX) {
        strbuf_adds(out, "too many points to count");
    } else {
        strbuf_addf(out, "%llu points%s", (unsigned long long)points.len,
                    points.exact ? "" : " before conditions and forbid");
    }
    strbuf_addc(out, '\n');
}

static void add_budget_lines(const struct sweep_spec *spec,
                             struct point_count points,
                             struct strbuf *out)
{
    uint64_t trials = preview_count_trials(spec, points);
    const struct population *population = spec->population;
    strbuf_adds(out, "# trials: ");
    if (population != NULL) {
        strbuf_addf(out,
                    "%u of %lld steps, of which copies replace %u every %lld steps",
                    population->size, (long long)population->max,
                    population_quarter(population->size), (long long)population->every);
    } else if (trials != 0) {
        strbuf_addf(out, "%llu", (unsigned long long)trials);
    } else {
        strbuf_adds(out, spec->budget.time_ms > 0
                             ? "as many as the time allows"
                             : "until the objective stops improving");
    }
    if (spec->budget.time_ms > 0) {
        char span[NUM_TEXT_SIZE];
        num_format_duration_ms(spec->budget.time_ms, span);
        strbuf_addf(out, ", within %s", span);
    }
    strbuf_addf(out, "; sampler %s: %s\n", spec->sampler->name, spec->sampler->summary);
    if (spec->run.parallel != 0) {
        strbuf_addf(out, "# parallel: up to %u trials\n", (unsigned)spec->run.parallel);
    } else {
        strbuf_adds(out, "# parallel: one trial per slot\n");
    }
}

static void add_level_lines(const struct sweep_spec *spec, struct strbuf *out)
{
    AUTO_JSON json_t *levels = preview_levels(spec);
    for (size_t i = 0; i < json_array_size(levels); i++) {
        const json_t *level = json_array_get(levels, i);
        long long trial = json_int(level, "from_trial");
        char span[NUM_TEXT_SIZE];
        strbuf_addf(out, "# fidelity: %s = %g%s", spec->fidelity.name,
                    json_num(level, "value"), i == 0 ? " at first" : "");
        if (trial > 0) {
            strbuf_addf(out, " from trial %lld", trial);
        }
        if (i > 0 && spec->budget.time_ms > 0) {
            times_format_span(json_int(level, "from_ms"), span);
            strbuf_addf(out, "%s after %s at the latest", trial > 0 ? ", or" : "",
                        span);
        }
        strbuf_addc(out, '\n');
    }
}

static void add_command(const json_t *sample, struct strbuf *out)
{
    const json_t *words = json_object_get(sample, "argv");
    for (size_t w = 0; w < json_array_size(words); w++) {
        strbuf_addc(out, ' ');
        shell_word_add(json_string_value(json_array_get(words, w)), "\n#    ", out);
    }
    strbuf_addc(out, '\n');
}

/* A sweep file again: what is not part of it stands in comments. */
static void print_plan(const struct spec_file *file,
                       const struct sweep_spec *spec,
                       const json_t *samples,
                       const json_t *project,
                       const json_t *hashes,
                       struct strbuf *out)
{
    sweep_spec_print(spec, out);
    strbuf_addc(out, '\n');
    struct point_count points = preview_count_points(spec->space);
    if (spec->once) {
        strbuf_adds(out, "# trials: 1, because the file has no space\n");
    } else if (spec->continues != NULL) {
        strbuf_addf(out, "# trials: %zu, which continue earlier ones\n",
                    spec->enqueued_len);
    } else {
        add_size_line(spec, points, out);
        add_forbid_line(spec, out);
        add_budget_lines(spec, points, out);
        add_level_lines(spec, out);
    }
    add_guess_line(spec, out);
    add_import_lines(file, spec, out);
    add_project_line(project, out);
    add_files_line(file, spec, out);
    for (size_t i = 0; i < spec->inputs.len; i++) {
        const char *name = spec->inputs.ptr[i].name;
        strbuf_addf(out, "# input %s: %s\n", name, json_text(hashes, name));
    }
    AUTO_JSON json_t *rungs = plan_rungs(spec);
    plan_print_savings(spec, out);
    plan_print_rungs(rungs, out);
    strbuf_adds(out, "# the first commands:\n");
    for (size_t i = 0; i < json_array_size(samples); i++) {
        strbuf_addf(out, "# %zu:", i);
        add_command(json_array_get(samples, i), out);
    }
}

/* Sets {name: hash}. The printed file keeps its plain paths, so that a saved plan does
 * not tie a sweep to today's data. */
static enum err_code hash_inputs(const struct spec_file *file,
                                 const struct where *where,
                                 json_t *hashes,
                                 struct err *err)
{
    CLEANUP(input_list_fini) struct input_list inputs = { .len = 0 };
    if (input_list_of_text(file->text, &inputs, err) != ERR_OK) {
        return err->code;
    }
    for (size_t i = 0; i < inputs.len; i++) {
        if (input_pin(&inputs.ptr[i], file->directory, where, err) != ERR_OK) {
            return err->code;
        }
        json_put_str(hashes, inputs.ptr[i].name, inputs.ptr[i].hash);
    }
    return ERR_OK;
}

/* What `winnow run` would do to the sweep of the file's name. NULL: there is none, or
 * the home does not say. */
static json_t *decide(const struct spec_file *file,
                      const struct sweep_spec *spec,
                      const struct where *where)
{
    AUTO_JSON json_t *sweep = NULL;
    AUTO_JSON json_t *earlier = NULL;
    AUTO_FREE char *text = mem_strdup(file->text);
    struct err err = {};
    if (where->connect != NULL
        || where_ask(where, "show", "ref", spec->name, &sweep, NULL) != ERR_OK
        || inputs_pin_text(&text, file->directory, where, &err) != ERR_OK) {
        return NULL;
    }
    struct spec_file pinned = *file;
    pinned.text = text;
    static const char *const actions[] = {
        [FILE_NEW] = "starts a new sweep after",
        [FILE_RESUME] = "resumes",
        [FILE_EDIT] = "edits and continues",
        [FILE_REPLACE] = "replaces",
        [FILE_NOTHING] = "only shows the result of",
        [FILE_ASK] = "asks for --continue or --new, because of",
        [FILE_REFUSE] = "needs --new, because it cannot continue",
    };
    enum file_decision decision = start_decide(where, &pinned, spec, sweep, &earlier);
    const char *keys = json_text(earlier, "differs");
    AUTO_FREE char *files =
        where->connect == nullptr && file_decision_keeps_results(decision)
                && !start_is_held(sweep)
            ? project_changed_since_results(where->home, json_text(sweep, "id"))
            : nullptr;
    decision = files != nullptr ? FILE_ASK : decision;
    AUTO_FREE char *line = mem_printf(
        "%s sweep %.8s%s%s%s%s", actions[decision], json_text(sweep, "id"),
        keys[0] != '\0' ? "; the file differs in " : "", keys,
        files != nullptr ? "; the project differs in " : "", text_or(files, ""));
    json_put_str(earlier, "decision", file_decision_name(decision));
    json_put_str(earlier, "text", line);
    return json_flag(earlier, "is_guess") ? NULL : json_incref(earlier);
}

static enum err_code plan_spec(const struct spec_file *file,
                               const struct sweep_spec *spec,
                               const struct where *where,
                               enum output_format format,
                               struct strbuf *out,
                               struct err *err)
{
    AUTO_JSON json_t *hashes = json_object();
    if (spec->inputs.len > 0 && hash_inputs(file, where, hashes, err) != ERR_OK) {
        return err->code;
    }
    AUTO_JSON json_t *samples = json_array();
    AUTO_JSON json_t *project = preview_project(file, spec);
    AUTO_JSON json_t *earlier = decide(file, spec, where);
    enum err_code code = preview_samples(file->imports, spec, samples, err);
    if (code == ERR_OK && format == OUTPUT_TABLE) {
        print_plan(file, spec, samples, project, hashes, out);
        if (earlier != NULL) {
            strbuf_adds(out, "# winnow run: ");
            output_clean(json_text(earlier, "text"), out);
            strbuf_addc(out, '\n');
        }
    } else if (code == ERR_OK) {
        AUTO_JSON json_t *json = preview_json(spec, json_incref(samples), project);
        if (file->import_lines != NULL) {
            json_put(json, "import", json_incref(file->import_lines));
        }
        if (spec->inputs.len > 0) {
            json_put(json, "input_hashes", json_incref(hashes));
        }
        json_put_optional(json, "decision", json_str(earlier, "decision"));
        output_object(json, format, out);
    }
    return code;
}

static void print_matrix(const json_t *plan, struct strbuf *out)
{
    const json_t *cells = json_object_get(plan, "cells");
    size_t len = json_array_size(cells);
    long long trials = json_int(plan, "trials");
    long long runs = json_int(plan, "runs");
    strbuf_addf(out, "# matrix: %zu cell%s, ", len, len == 1 ? "" : "s");
    if (trials > 0) {
        strbuf_addf(out, "%lld trial%s in total", trials, trials == 1 ? "" : "s");
    } else {
        strbuf_adds(out, "no fixed number of trials");
    }
    if (runs > trials) {
        strbuf_addf(out, ", up to %lld runs with repeats", runs);
    }
    if (json_str(plan, "cost") != NULL) {
        strbuf_adds(out, "\n# winnow run: ");
        output_clean(json_text(plan, "cost"), out);
    }
    strbuf_adds(out, "\n# the first command of each cell:\n");
    for (size_t i = 0; i < len && i < CELLS_SHOWN; i++) {
        const json_t *cell = json_array_get(cells, i);
        strbuf_addf(out, "# %s", json_text(cell, "name"));
        if (json_str(cell, "decision") != NULL) {
            strbuf_addf(out, " (to do: %s)", json_text(cell, "decision"));
        }
        strbuf_addc(out, ':');
        add_command(json_array_get(json_object_get(cell, "samples"), 0), out);
    }
    if (len > CELLS_SHOWN) {
        strbuf_addf(out, "# and %zu more; -o json lists all cells\n",
                    len - CELLS_SHOWN);
    }
}

/* If the home has this matrix, adds what `winnow run` would do to each cell. */
static void decide_cells(struct spec_file *file, struct where where, json_t *plan)
{
    AUTO_MATRIX_START struct matrix_start start = { .cells = NULL };
    struct err err = {};
    where.warn = NULL;
    if (where.connect != NULL
        || matrix_start_load(file, &where, WISH_NONE, &start, &err) != ERR_OK) {
        return;
    }
    const json_t *rows = json_object_get(plan, "cells");
    for (size_t i = 0, row = 0; start.parent != NULL && i < start.matrix.len; i++) {
        if (start.matrix.cells[i].is_selected) {
            json_put_str(json_array_get(rows, row++), "decision",
                         file_decision_name(matrix_start_decide(&start, i)));
        }
    }
    AUTO_STRBUF struct strbuf cost = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    matrix_start_cost(&start, &cost);
    json_put_optional(plan, "cost", cost.len > 0 ? strbuf_cstr(&cost) : NULL);
}

static enum err_code plan_matrix(struct spec_file *file,
                                 const struct sweep_matrix *matrix,
                                 const struct where *where,
                                 enum output_format format,
                                 struct strbuf *out,
                                 struct err *err)
{
    AUTO_JSON json_t *plan = json_object();
    AUTO_JSON json_t *hashes = json_object();
    if (hash_inputs(file, where, hashes, err) != ERR_OK
        || matrix_preview(file, matrix, plan, err) != ERR_OK) {
        return err->code;
    }
    decide_cells(file, *where, plan);
    if (format == OUTPUT_TABLE) {
        print_matrix(plan, out);
    } else {
        output_object(plan, format, out);
    }
    return ERR_OK;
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
                       "--try cannot be used with --simulate or --from");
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
    if (check_options(opts, err) != ERR_OK) {
        return err->code;
    }
    if (!simulates(opts) && workflow_file_is(opts->args[0])) {
        return workflow_plan(opts, format, out, err);
    }
    if (sweep_option_read(opts, &file, err) != ERR_OK) {
        return err->code;
    }
    if (opt_given(opts, OPT_AGAIN) || opt_given(opts, OPT_REUSE)) {
        return err_set(err, ERR_USAGE,
                       "--again and --reuse need a workflow, a file with 'steps'");
    }
    AUTO_MATRIX struct sweep_matrix matrix = { .len = 0 };
    struct where where;
    where_resolve(opts, &where);
    spec_file_isolate(&file, NULL);
    if (!simulates(opts)) {
        gpu_request_add(&file,
                        (struct gpu_wish){ .home = where.home, .say = output_say });
    }
    if ((simulates(opts) && matrix_file_use_first(&file, output_say, err) != ERR_OK)
        || matrix_file_check(&file, true, output_say, &matrix, err) != ERR_OK
        || (matrix.len > 0
            && matrix_file_pin(&file, &where, false, &matrix, err) != ERR_OK)) {
        return err->code;
    }
    if (matrix.len > 0) {
        return plan_matrix(&file, &matrix, &where, format, out, err);
    }
    if (sources_pin(&file, &where, false, err) != ERR_OK
        || spec_file_parse(&file, output_say, &spec, err) != ERR_OK
        || spec_file_warn(&file, spec, true, output_say, err) != ERR_OK
        || spec_file_check_params(&file, spec, err) != ERR_OK) {
        return err->code;
    }
    if (simulates(opts)) {
        return plan_simulate(opts, spec, format, out, err);
    }
    spec_file_warn_of_checkpoint(&file, spec, 0, output_say);
    parallel_warn(spec, parallel_pool_slots(spec, NULL), output_say);
    matrix_suggest(spec, output_say);
    enum err_code code = spec_file_read_imports(&file, spec, &where, true, err);
    return code == ERR_OK ? plan_spec(&file, spec, &where, format, out, err) : code;
}

static int cmd_plan(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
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

/* clang-format off */
const struct verb cli_plan = {
    .name = "plan", .fn = cmd_plan, .args = "FILE", .args_min = 1, .args_max = 1,
    .options = OPTS(QUERY_OPTIONS, OPT_SIMULATE, OPT_RULES, OPT_TRIALS, OPT_PARALLEL, OPT_SEEDS,
                    OPT_FROM, OPT_TRY, OPT_HTTP, OPT_TIMEOUT, OPT_SET, OPT_AGAIN, OPT_REUSE),
    .says = { { OPT_FROM, "simulate on the learning curves of this sweep" },
              { OPT_TIMEOUT, "with --try: time limit (default 60s without a terminal)" },
              { OPT_HTTP, "with --try: web page address (default 127.0.0.1:5000), or none" } },
    .summary = "Validate a sweep file and preview its first trials",
    .text = "Prints the sweep file with all defaults filled in, the size of the search space,\n"
            "and the commands of the first trials. For a workflow, prints which steps would\n"
            "run, and why.\n\n"
            "--try runs one trial and stores nothing. It prints the\n"
            "command, the last lines of output, each metric with the line it was read from,\n"
            "and whether the program printed, saved or logged each parameter's value. The\n"
            "exit status is 1 if the trial fails, the objective is missing, or the program\n"
            "reports another value for a parameter.\n\n"
            "--simulate estimates what early stopping would save and lose, by replaying\n"
            "complete learning curves through the file's pruner and those in --rules. CURVES\n"
            "is the output of `winnow export --points`, a table with the columns config,\n"
            "step, value and optionally seconds (since the start), or JSON lines with one\n"
            "point or one curve each:\n"
            "  {\"id\": 1, \"steps\": [1, 2], \"values\": [0.5, 0.6]}\n"
            "--from uses the finished trials of an earlier sweep instead of a file. For each\n"
            "seed, the best result with pruning is compared with the best result without it.\n"
            "The table shows the median, worst and mean gap.\n",
    .example = "  winnow plan examples/xgboost-digits/sweep.yaml\n"
               "  winnow plan sweep.yaml --try\n"
               "  winnow plan sweep.yaml --simulate curves.csv --rules 'all; asha, min: 5'\n",
};
/* clang-format on */
