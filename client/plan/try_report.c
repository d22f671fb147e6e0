/* SPDX-License-Identifier: Apache-2.0 */
/* try_report.c – reads the trial's log and metrics, checks that its parameters arrived,
 * and suggests a fix if the objective is missing. */
#include "client/plan/plan.h"

#include "base/json_reader.h"
#include "base/times.h"
#include "client/connection/where.h"
#include "client/plan/unread_numbers.h"
#include "client/reports/live_warnings.h"
#include "core/metric_name.h"
#include "core/output_guess.h"
#include "core/spec/command.h"
#include "core/spec/guess.h"
#include "core/spec/point.h"
#include "core/spec/project_path.h"
#include "core/spec/spec_config.h"
#include "core/spec/spec_sections.h"
#include "core/spec/spec_seeds.h"
#include "core/spec/spec_set.h"

/* Only the start and the end of a longer log are read. */
#define OUTPUT_READ_MAX ((int64_t)8 * 1024 * 1024)
#define LINES_SHOWN     12
/* A curve has a trend if this share of its pairs of points agree. Fewer points, such as
 * the results of five folds, are too often in order by chance. */
#define TREND_SHARE      0.9
#define TREND_POINTS_MIN 6
#define TREND_POINTS_MAX 1000

static enum err_code
set_key(char **text, const char *key, const char *value, struct err *err)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(YAML_BYTES_MAX);
    enum err_code code = spec_text_set(*text, "sweep.yaml", key, value, &out, err);
    if (code == ERR_OK) {
        mem_free(*text);
        *text = strbuf_take(&out);
    }
    return code;
}

/* The guess would run first, unless the list has it at a later position. */
static char *enqueue_text(const struct sweep_spec *spec, const double *x)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    strbuf_addc(&text, '[');
    sweep_spec_print_point(spec->space, x, &text);
    if (spec->guess != NULL && !point_equals(spec->space, spec->guess, x)) {
        strbuf_adds(&text, ", ");
        sweep_spec_print_point(spec->space, spec->guess, &text);
    }
    strbuf_addc(&text, ']');
    return strbuf_take(&text);
}

enum err_code try_sweep_text(struct str original,
                             const struct sweep_spec *spec,
                             const double *x,
                             const struct try_options *options,
                             char **out,
                             struct err *err)
{
    AUTO_FREE char *points = enqueue_text(spec, x);
    AUTO_FREE char *first_seed = mem_printf("{seeds: [%u]}", spec_run_seed(spec, 0));
    const struct {
        const char *key, *value;
        bool needed;
    } changes[] = {
        { "budget", "{trials: 1, failures: {first: 1}}", true },
        /* `auto` has nothing to compare one trial with, but determines its steps. */
        { "stop", sweep_spec_splits_epochs(spec) ? "{pruner: auto}" : "{pruner: none}",
          true },
        { "enqueue", points, true },
        { "repeats", spec->seeds_len > 0 ? first_seed : "1", spec->repeats.most > 1 },
        { "import", "[]", spec->imports_len > 0 },
        { "run.retry", "{failed: 0}", true },
        { "run.time_limit", options->limit, options->limit != NULL },
        { "run.grace", "2s", spec->run.grace_ms > 2 * MS_PER_S },
        /* Like `keep`, `auto` runs the trial in a working copy. */
        { "run.checkpoint", spec->run.keeps_checkpoint_dir ? "auto" : "local",
          spec->run.checkpoint == CHECKPOINT_PATH },
    };
    AUTO_FREE char *text = mem_strndup(original.ptr, original.len);
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < ARRAY_LEN(changes) && code == ERR_OK; i++) {
        if (changes[i].needed) {
            code = set_key(&text, changes[i].key, changes[i].value, err);
        }
    }
    if (code == ERR_OK) {
        *out = mem_take(&text);
    }
    return code;
}

/* Appends the chunk at *offset and advances it. *size_out is the size of the log. */
static enum err_code read_chunk(struct strbuf *log,
                                struct look *look,
                                const char *trial,
                                int64_t *offset,
                                int64_t *size_out,
                                struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *chunk = NULL;
    json_put_str(args, "run", trial);
    json_put_i64(args, "offset", *offset);
    enum err_code code = look_query(look, "log", args, &chunk, err);
    if (code == ERR_OK) {
        strbuf_adds(log, json_text(chunk, "data"));
        *offset = json_int(chunk, "next");
        *size_out = json_int(chunk, "size");
    }
    return code;
}

static enum err_code
read_log(struct strbuf *log, struct look *look, const char *trial, struct err *err)
{
    int64_t offset = 0;
    int64_t size = 0;
    enum err_code code = read_chunk(log, look, trial, &offset, &size, err);
    if (size - offset > OUTPUT_READ_MAX) {
        /* The first chunk stays, because programs print their settings first. */
        while (log->len > 0 && log->ptr[log->len - 1] != '\n') {
            strbuf_truncate(log, log->len - 1);
        }
        offset = size - OUTPUT_READ_MAX;
    }
    while (code == ERR_OK && offset < size) {
        code = read_chunk(log, look, trial, &offset, &size, err);
    }
    return code;
}

static enum err_code put_argv(const struct try_source *run,
                              const json_t *trial,
                              json_t *report,
                              struct err *err)
{
    struct argv argv = {};
    const struct command_setting setting = { .seed = spec_run_seed(run->spec, 0) };
    const struct space *space = run->spec->space;
    AUTO_FREE double *x = mem_alloc_array(space->len, sizeof *x);
    const json_t *params = json_object_get(trial, "params");
    AUTO_JSON json_t *passed = json_object();
    for (size_t i = 0; i < space->len; i++) {
        json_t *value = json_object_get(params, space->params[i].name);
        if (value != NULL && !space_is_on_request(space, i)) {
            json_put(passed, space->params[i].name, json_incref(value));
        }
    }
    if (point_from_json(space, passed, x, err) != ERR_OK
        || command_expand(run->spec->command, space, x, &setting, &argv, err)
               != ERR_OK) {
        return err->code;
    }
    json_t *words = json_array();
    for (size_t i = 0; i < argv.len; i++) {
        json_push(words, json_string(argv.words[i]));
    }
    json_put(report, "argv", words);
    argv_fini(&argv);
    return ERR_OK;
}

/* Adds the outcome and the duration. */
/* For failures that are no error of the program. Owned; NULL for others. */
static char *failure_advice(const json_t *trial, const json_t *attempt, struct str log)
{
    AUTO_FREE char *lookup =
        mem_printf("Run with id=%s not found", json_text(trial, "run_id"));
    long long status = json_int(attempt, "exit_status");
    if (str_contains(log, lookup)) {
        return mem_strdup(
            "the program looks for winnow's MLflow run in its own store: remove its "
            "set_tracking_uri, or begin the command with env -u MLFLOW_RUN_ID");
    }
    /* Errors usually give 1 or 2, and the shell uses 126 and above. */
    return status > 2 && status < 126 ? mem_printf(
               "if this status means success, put the command, without single quotes, "
               "in a shell's line: sh -c 'COMMAND || test $? -eq %lld'",
               status)
                                      : NULL;
}

static void put_end(const json_t *trial, struct str log, json_t *report)
{
    const json_t *attempts = json_object_get(trial, "attempts_list");
    bool was_restarted = /* by preloading */
        json_array_size(attempts) > 1
        && strcmp(json_text(json_array_get(attempts, 0), "end"), "cancelled") == 0;
    const json_t *attempt = json_array_get(attempts, was_restarted ? 1 : 0);
    const char *end = json_text(attempt, "end");
    json_int_t start = json_int(attempt, "start_time");
    json_int_t stop = json_int(attempt, "end_time");
    bool exited = strcmp(end, "exited") == 0;
    bool stopped = strcmp(end, "timeout") == 0 || strcmp(end, "preempted") == 0;
    json_put_str(report, "end", exited ? "ended" : stopped ? "stopped" : "failed");
    if (!exited && !stopped) {
        json_put_str(report, "cause", json_text(attempt, "cause"));
        AUTO_FREE char *advice = failure_advice(trial, attempt, log);
        json_put_optional(report, "advice", advice);
    }
    json_put_i64(report, "ran_ms", start > 0 && stop > start ? stop - start : 0);
}

static void put_last_lines(const struct strbuf *log, json_t *report)
{
    size_t from = log->len;
    int ends = 0; /* newlines, including the last */
    while (from > 0 && ends + (log->ptr[from - 1] == '\n') <= LINES_SHOWN) {
        from--;
        ends += log->ptr[from] == '\n';
    }
    AUTO_FREE char *text = mem_strndup(log->ptr + from, log->len - from);
    json_put_str(report, "last_lines", text);
}

static bool reads_wandb(const struct sweep_spec *spec)
{
    for (size_t i = 0; i < spec->metrics_len; i++) {
        if (spec->metrics[i].kind == METRIC_WANDB) {
            return true;
        }
    }
    return false;
}

/* What a program passes to wandb.log replaces the rounded value that it prints. */
static const char *describe_source(const struct sweep_spec *spec,
                                   const json_t *metric,
                                   const json_t *lines)
{
    const json_t *source = json_object_get(lines, json_text(metric, "key"));
    if (reads_wandb(spec)
        && !json_equal(json_object_get(source, "value"),
                       json_object_get(metric, "value"))) {
        return "wandb.log, a file or an MLflow client";
    }
    return source != NULL ? json_text(source, "line")
                          : "a file, `winnow log` or an MLflow client";
}

/* Adds the program's metrics with their source lines. Returns their names as an owned
 * object. */
static json_t *put_metrics(const struct sweep_spec *spec,
                           const json_t *found,
                           const json_t *lines,
                           json_t *report)
{
    json_t *names = json_object();
    json_t *metrics = json_array();
    json_put(report, "metrics", metrics);
    for (size_t i = 0; i < json_array_size(found); i++) {
        json_t *metric = json_array_get(found, i);
        const char *key = json_text(metric, "key");
        if (str_starts(str_from(key), STR_LIT("system/"))) {
            continue;
        }
        json_put_str(metric, "line", describe_source(spec, metric, lines));
        json_push(metrics, json_incref(metric));
        json_put_bool(names, key, true);
    }
    return names;
}

/* Even an idle CUDA context takes more, and keeps it until the process exits. */
#define GPU_CONTEXT_MIB 50
#define GPU_SAMPLES_MIN 4

/* Adds nothing if the trial was too short or did not finish, or if another program has
 * freed memory meanwhile. */
static void put_gpu_use(double before_mib, const json_t *metrics, json_t *report)
{
    const double mib_per_mb = 1e6 / (1024 * 1024);
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        const json_t *metric = json_array_get(metrics, i);
        if (strcmp(json_text(metric, "key"), "system/gpu_0_memory_usage_megabytes")
            != 0) {
            continue;
        }
        double rise = json_num(metric, "max") * mib_per_mb - before_mib;
        double fall = before_mib - json_num(metric, "min") * mib_per_mb;
        if (rise > GPU_CONTEXT_MIB) {
            json_put_bool(report, "uses_gpu", true);
        } else if (fall < GPU_CONTEXT_MIB
                   && json_int(metric, "count") >= GPU_SAMPLES_MIN
                   && strcmp(json_text(report, "end"), "ended") == 0) {
            json_put_bool(report, "uses_gpu", false);
        }
    }
}

static const char *trend_of(const json_t *points)
{
    size_t len = json_array_size(points);
    double rises = 0;
    double falls = 0;
    AUTO_FREE double *values = mem_alloc_array(len + 1, sizeof *values);
    for (size_t i = 0; i < len; i++) {
        values[i] = json_num(json_array_get(points, i), "value");
        for (size_t k = 0; k < i; k++) {
            rises += values[i] > values[k] ? 1 : 0;
            falls += values[i] < values[k] ? 1 : 0;
        }
    }
    double needed = TREND_SHARE * (double)len * (double)(len - 1) / 2;
    return len < TREND_POINTS_MIN ? NULL
           : rises >= needed      ? "rises"
           : falls >= needed      ? "falls"
                                  : NULL;
}

/* For the metrics whose name does not show their goal. */
static void put_trends(struct look *look, const char *run, json_t *metrics)
{
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        json_t *metric = json_array_get(metrics, i);
        struct str name = str_from(json_text(metric, "key"));
        AUTO_JSON json_t *args = json_object_with("run", run);
        AUTO_JSON json_t *points = NULL;
        json_put_str(args, "key", name.ptr);
        json_put_i64(args, "limit", TREND_POINTS_MAX);
        if (!metric_goal_is_certain(name)
            && metric_role_of(name) != METRIC_ROLE_AUXILIARY
            && look_query(look, "metrics", args, &points, NULL) == ERR_OK) {
            json_put_optional(metric, "trend", trend_of(points));
        }
    }
}

static char *make_general_advice(const struct sweep_spec *spec, const json_t *names)
{
    return mem_printf(
        "%sprint it as `%s=0.5`%s",
        reads_wandb(spec) ? "pass it to wandb.log under exactly this name, or " : "",
        spec->objective.metric,
        json_object_size(names) > 0
            ? ", or set `objective.metric` to one of the metrics above"
            : "");
}

/* Suggests a fix for a missing objective. A tested pattern is better than a name that
 * is only similar, which may be that of another metric. */
static void put_advice(const struct sweep_spec *spec,
                       struct str log,
                       json_t *names,
                       json_t *objective)
{
    const char *metric = spec->objective.metric;
    const char *alike = metric_similar_name(metric, names);
    AUTO_FREE char *text = output_remark(log);
    AUTO_JSON json_t *advice =
        text == NULL ? metric_advice(metric, log, spec->text) : NULL;
    bool has_pattern = json_object_get(advice, "suggestion") != NULL;
    if (alike != NULL && (!has_pattern || series_same_name(metric, alike))) {
        mem_free(text);
        text = mem_printf("did you mean '%s'? Then set `objective: {metric: '%s'}`",
                          alike, alike);
    } else if (advice != NULL) {
        IGNORE_ERR(json_object_update(objective, advice), "both are objects");
    } else if (text == NULL) {
        text = make_general_advice(spec, names);
    }
    json_put_optional(objective, "advice", text);
}

/* A program that failed gets no advice, and one that was cut short only a pattern. */
static void put_objective(const struct sweep_spec *spec,
                          struct str log,
                          json_t *names,
                          json_t *report)
{
    bool found = json_object_get(names, spec->objective.metric) != NULL;
    json_t *objective = json_object();
    json_put(report, "objective", objective);
    if (spec->no_objective) {
        json_put_bool(objective, "found", true); /* nothing is missing */
        return;
    }
    json_put_str(objective, "metric", spec->objective.metric);
    json_put_bool(objective, "found", found);
    const char *end = json_text(report, "end");
    if (!found && strcmp(end, "stopped") == 0) {
        json_put_bool(objective, "undecided", true);
        AUTO_JSON json_t *advice =
            metric_advice(spec->objective.metric, log, spec->text);
        if (json_object_get(advice, "suggestion") != NULL) {
            IGNORE_ERR(json_object_update(objective, advice), "both are objects");
        }
    } else if (!found && strcmp(end, "ended") == 0) {
        put_advice(spec, log, names, objective);
    }
}

static char *join_argv(const json_t *report)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    const json_t *words = json_object_get(report, "argv");
    for (size_t i = 0; i < json_array_size(words); i++) {
        strbuf_addf(&text, "%s ", json_string_value(json_array_get(words, i)));
    }
    return strbuf_take(&text);
}

/* Maps each categorical parameter to its choices. */
static json_t *list_choices(const struct space *space)
{
    json_t *all = json_object();
    for (size_t i = 0; i < space->len; i++) {
        json_t *choices = json_array();
        for (size_t k = 0; k < space->params[i].items_len; k++) {
            json_push(choices, try_value_json(space, i, (double)k));
        }
        json_put(all, space->params[i].name, choices);
    }
    return all;
}

/* Whether the program gets the parameter other than through winnow's variables. */
static bool is_passed(const struct sweep_spec *spec, const char *name)
{
    size_t i = (size_t)space_find_all(spec->space, name);
    return spec->config != NULL || command_uses_param(spec->command, i)
           || (spec->wandb != NULL && wandb_spec_uses_param(spec->wandb, i));
}

/* `given` has only the searched parameters, and `trial` also the logged ones. */
static void put_delivery(const struct try_source *run,
                         const json_t *given,
                         const json_t *trial,
                         struct str log,
                         json_t *report)
{
    const struct space *space = run->spec->space;
    AUTO_FREE char *command = command_usage_text(run->spec->command);
    AUTO_FREE char *argv = join_argv(report);
    AUTO_JSON json_t *choices = list_choices(space);
    AUTO_DELIVERY struct delivery *delivery =
        delivery_create(str_from(command), str_from(argv));
    for (size_t i = 0; i < space_len_all(space); i++) {
        const char *name = space->params[i].name;
        const struct delivery_param param = { .name = name,
                                              .given = json_object_get(given, name),
                                              .fallback =
                                                  json_object_get(run->defaults, name),
                                              .choices =
                                                  json_object_get(choices, name) };
        if (param.given != NULL
            && (!space_is_operand(space, i)
                || command_uses_param(run->spec->command, i))) {
            delivery_expect(delivery, &param);
        }
    }
    AUTO_STRBUF struct strbuf output = STRBUF_INIT(log.len + 1);
    saved_files_omit_config(run->files, log, &output);
    delivery_read_output(delivery, strbuf_str(&output),
                         strcmp(json_text(report, "end"), "ended") == 0);
    delivery_read_logged(delivery, trial, true);
    saved_files_deliver(run->files, delivery);
    json_t *rows = delivery_report(delivery);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        json_put_bool(row, "passed", is_passed(run->spec, json_text(row, "parameter")));
    }
    if (strcmp(json_text(report, "end"), "ended") == 0) {
        option_reads_mark(run->home, rows);
    }
    json_put(report, "delivery", rows);
}

/* Those of the sweep, but the table of parameters has the details of `logged`. */
static enum err_code
put_warnings(struct look *look, const char *sweep_id, json_t *report, struct err *err)
{
    AUTO_JSON json_t *warnings = NULL;
    enum err_code code = look_ask(look, "warnings", "sweep", sweep_id, &warnings, err);
    IGNORE_ERR(json_object_del(warnings, "logged"), "it may be absent");
    if (json_object_size(warnings) > 0) {
        json_put(report, "warnings", json_incref(warnings));
    }
    return code;
}

/* A trial that was cut short may not have reported twice yet. */
static void put_stop_warning(const struct try_source *run, json_t *report)
{
    AUTO_FREE char *warning =
        stop_warning(run->original, json_object_get(report, "metrics"));
    if (warning != NULL && strcmp(json_text(report, "end"), "ended") == 0) {
        json_put_str(report, "stop_warning", warning);
    }
}

static enum err_code leave_data(const struct try_source *run,
                                struct str log,
                                json_t *report,
                                struct err *err)
{
    const struct fetched_data *data = saved_files_fetched(run->files);
    size_t start = curves_start(run->spec, log, json_object_get(report, "metrics"));
    AUTO_JSON json_t *hashes = fetched_data_hashes(data, run->home, log, start);
    if (json_object_size(hashes) == 0) {
        return ERR_OK;
    }
    json_put(report, "data", json_incref(hashes));
    if (!json_equal(hashes, run->options->data)) {
        return ERR_OK;
    }
    AUTO_FREE char *names = project_paths_list(hashes);
    json_put_str(report, "fetched", names);
    return fetched_data_leave(data, run->home, hashes, err);
}

enum err_code try_report(const struct try_source *run, json_t *report, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *trials = NULL;
    AUTO_JSON json_t *trial = NULL;
    AUTO_JSON json_t *found = NULL;
    AUTO_JSON json_t *lines = NULL;
    AUTO_STRBUF struct strbuf log = STRBUF_INIT((size_t)OUTPUT_READ_MAX * 4);
    struct where where = { .home = run->home };
    if (look_open(&where, &look, err) != ERR_OK
        || look_ask(look, "trials", "sweep", run->sweep_id, &trials, err) != ERR_OK) {
        return err->code;
    }
    const json_t *listed = json_array_get(trials, 0);
    const char *id = json_text(listed, "run_id");
    if (look_ask(look, "show", "ref", id, &trial, err) != ERR_OK
        || look_ask(look, "metrics", "run", id, &found, err) != ERR_OK
        || read_log(&log, look, id, err) != ERR_OK
        || put_argv(run, listed, report, err) != ERR_OK
        || metric_source_lines(run->spec, strbuf_str(&log), &lines, err) != ERR_OK) {
        return err->code;
    }
    put_end(trial, strbuf_str(&log), report);
    if (run->options->gpu != NULL) {
        put_gpu_use(run->options->gpu_mib, found, report);
    }
    saved_files_report(run->files, report);
    json_put(report, "params", json_incref(json_object_get(trial, "params")));
    put_last_lines(&log, report);
    AUTO_JSON json_t *names = put_metrics(run->spec, found, lines, report);
    put_trends(look, id, json_object_get(report, "metrics"));
    json_put(report, "unread_numbers",
             unread_numbers(strbuf_str(&log), json_object_get(report, "metrics")));
    json_put(report, "imported", option_reads_paths(run->home, "imported"));
    json_put(report, "reloaded", option_reads_paths(run->home, "reloaded"));
    AUTO_JSON json_t *saves = option_reads_saves(run->home);
    curves_describe(run->spec, strbuf_str(&log), saves,
                    json_object_get(report, "metrics"));
    json_put_optional(
        report, "experiment",
        json_str(json_object_get(trial, "tags"), "winnow.set_experiment"));
    put_objective(run->original, strbuf_str(&log), names, report);
    put_stop_warning(run, report);
    put_delivery(run, json_object_get(listed, "params"), trial, strbuf_str(&log),
                 report);
    return leave_data(run, strbuf_str(&log), report, err) != ERR_OK
               ? err->code
               : put_warnings(look, run->sweep_id, report, err);
}
