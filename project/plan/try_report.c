/* SPDX-License-Identifier: Apache-2.0 */
/* try_report.c – reads the trial's log and metrics, and suggests a fix if the objective
 * is missing. */
#include "project/plan/try_report.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/times.h"
#include "coordinator/client/where.h"
#include "coordinator/reports/stop_warning.h"
#include "core/output_guess.h"
#include "core/spec/command.h"
#include "core/spec/point.h"
#include "core/spec/spec_set.h"
#include "project/plan/metric_source.h"

#define TRY_MS (60 * MS_PER_S) /* TRY_LIMIT */
/* Only the end of a longer log is read. */
#define OUTPUT_READ_MAX ((int64_t)8 * 1024 * 1024)
#define LINES_SHOWN     12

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

enum err_code try_sweep_text(struct str original,
                             const struct sweep_spec *spec,
                             char **out,
                             struct err *err)
{
    bool limits_itself =
        spec->run.time_limit_ms > 0 && spec->run.time_limit_ms < TRY_MS;
    const struct {
        const char *key, *value;
        bool needed;
    } changes[] = {
        { "budget", "{trials: 1, failures: {first: 1}}", true },
        { "stop", "{pruner: none}", true },
        { "import", "[]", spec->imports_len > 0 },
        { "run.retry", "{failed: 0}", true },
        { "run.time_limit", TRY_LIMIT, !limits_itself },
        { "run.grace", "2s", spec->run.grace_ms > 2 * MS_PER_S },
        { "run.checkpoint", "local", spec->run.checkpoint != CHECKPOINT_NONE },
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
        strbuf_reset(log);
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
    struct argv argv = { 0 };
    const struct command_setting setting = { .seed = seed_of_run(run->spec->seed, 0) };
    const struct space *space = run->spec->space;
    AUTO_FREE double *x = mem_alloc_array(space->len, sizeof *x);
    if (point_from_json(space, json_object_get(trial, "params"), x, err) != ERR_OK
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
static void put_end(const json_t *trial, json_t *report)
{
    const json_t *attempts = json_object_get(trial, "attempts_list");
    const json_t *attempt = json_array_get(attempts, 0);
    const char *end = json_text(attempt, "end");
    json_int_t start = json_int(attempt, "start_time");
    json_int_t stop = json_int(attempt, "end_time");
    bool exited = strcmp(end, "exited") == 0;
    bool stopped = strcmp(end, "timeout") == 0 || strcmp(end, "preempted") == 0;
    json_put_str(report, "end", exited ? "ended" : stopped ? "stopped" : "failed");
    if (!exited && !stopped) {
        json_put_str(report, "cause", json_text(attempt, "cause"));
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

/* Adds the program's metrics with their source lines. Returns their names as an owned
 * object. */
static json_t *put_metrics(const json_t *found, const json_t *lines, json_t *report)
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
        const char *line = json_text(lines, key);
        json_put_str(metric, "line",
                     line[0] != '\0' ? line
                                     : "a file, `winnow log` or an MLflow client");
        json_push(metrics, json_incref(metric));
        json_put_bool(names, key, true);
    }
    return names;
}

/* Suggests a fix for a missing objective. Owned. */
static char *
make_advice(const char *metric, struct str log, json_t *names, bool stopped)
{
    const char *alike = metric_similar_name(metric, names);
    if (alike != NULL) {
        return mem_printf("did you mean '%s'? Then set `objective: {metric: '%s'}`",
                          alike, alike);
    }
    char *advice = output_advice(metric, log);
    if (advice != NULL) {
        return advice;
    }
    if (stopped && json_object_size(names) == 0) {
        return mem_strdup(
            "the trial may have been stopped before it reported the metric");
    }
    return mem_printf("print it as `%s=0.5`%s", metric,
                      json_object_size(names) > 0
                          ? ", or set `objective.metric` to one of the metrics above"
                          : "");
}

/* A program that failed gets no advice about its objective. */
static void
put_objective(const char *metric, struct str log, json_t *names, json_t *report)
{
    bool found = json_object_get(names, metric) != NULL;
    json_t *objective = json_object();
    json_put(report, "objective", objective);
    json_put_str(objective, "metric", metric);
    json_put_bool(objective, "found", found);
    const char *end = json_text(report, "end");
    if (!found && strcmp(end, "failed") != 0) {
        AUTO_FREE char *advice =
            make_advice(metric, log, names, strcmp(end, "stopped") == 0);
        json_put_str(objective, "advice", advice);
    }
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
    const char *id = json_text(json_array_get(trials, 0), "run_id");
    if (look_ask(look, "show", "ref", id, &trial, err) != ERR_OK
        || look_ask(look, "metrics", "run", id, &found, err) != ERR_OK
        || read_log(&log, look, id, err) != ERR_OK
        || put_argv(run, trial, report, err) != ERR_OK
        || metric_source_lines(run->spec, strbuf_str(&log), &lines, err) != ERR_OK) {
        return err->code;
    }
    put_end(trial, report);
    json_put(report, "params", json_incref(json_object_get(trial, "params")));
    put_last_lines(&log, report);
    AUTO_JSON json_t *names = put_metrics(found, lines, report);
    put_objective(run->spec->objective.metric, strbuf_str(&log), names, report);
    put_stop_warning(run, report);
    return ERR_OK;
}
