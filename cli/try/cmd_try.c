/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_try.c – `winnow plan FILE --try`: the sweep's first trial, alone, in a home that
 * is gone afterwards.
 *
 * Owns the file of that sweep, its home, and putting together what came of it. Knows
 * how sweeps are run (local_run.h) and the look-ups. Does not know how metrics are
 * traced to lines (origin.h), or the words (try_text.h). */
#include "cli/io/cmd.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/sys/fsx.h"
#include "base/times.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "cli/local_run.h"
#include "cli/try/try_text.h"
#include "coordinator/reports/stop_warning.h"
#include "core/output_guess.h"
#include "core/spec/command.h"
#include "core/spec/point.h"
#include "core/spec/spec_set.h"
#include "project/plan/metric_source.h"
#include "project/project_send.h"
#include "project/spec_warnings.h"

/* Enough for a first epoch of most programs, and for a person to wait. */
#define TRY_MS    (60 * MS_PER_S)
#define TRY_LIMIT "60s"
/* Of a program that prints much, its last output is looked at. */
#define OUTPUT_READ_MAX ((int64_t)8 * 1024 * 1024)
#define LINES_SHOWN     12

struct try_run {
    const char *http;         /* --http; NULL: the default */
    struct spec_file file;    /* as the user wrote it */
    struct spec_file single;  /* with one trial */
    struct sweep_spec *spec;  /* of that */
    struct sweep_spec *whole; /* of `file` */
    char *home;
    char *sweep_id;
    struct strbuf log;
};

static void try_fini(struct try_run *run)
{
    if (run->home != NULL) {
        IGNORE_ERR(fsx_remove_tree(run->home, NULL), "it is in the folder for that");
    }
    spec_file_fini(&run->file);
    spec_file_fini(&run->single);
    sweep_spec_destroy(run->spec);
    sweep_spec_destroy(run->whole);
    mem_free(run->home);
    mem_free(run->sweep_id);
    strbuf_fini(&run->log);
}

/* ---- the sweep ---- */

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

/* The file with one trial, which ends in time and whose folders go with the home. */
static enum err_code make_text(const struct try_run *run,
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
    AUTO_FREE char *text = mem_strndup(run->file.text, run->file.text_len);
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

static enum err_code read_file(struct try_run *run, const char *path, struct err *err)
{
    AUTO_FREE char *text = NULL;
    if (spec_file_read(path, &run->file, err) != ERR_OK
        || spec_file_parse(&run->file, output_say, &run->whole, err) != ERR_OK
        || spec_file_warn(&run->file, run->whole, true, output_say, err) != ERR_OK
        || make_text(run, run->whole, &text, err) != ERR_OK
        || spec_file_from_text(text, run->file.source, run->file.directory,
                               &run->single, err)
               != ERR_OK) {
        return err->code;
    }
    return spec_file_parse(&run->single, output_say, &run->spec, err);
}

static enum err_code make_home(struct try_run *run, struct err *err)
{
    /* One thread. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    const char *tmp = getenv("TMPDIR");
    AUTO_FREE char *home =
        fsx_path_join(tmp != NULL && tmp[0] == '/' ? tmp : "/tmp", "winnow-try-XXXXXX");
    if (mkdtemp(home) == NULL) {
        return err_set_errno(err, errno, "cannot make a folder '%s'", home);
    }
    run->home = mem_take(&home);
    return ERR_OK;
}

/* The exit status of a run that came to nothing; ≤ 1 or interrupted: there may be
 * something to see. */
static int run_trial(struct try_run *run, struct err *err)
{
    AUTO_SENT_PROJECT struct sent_project sent = { .diff = { "" } };
    AUTO_FREE char *blobs = fsx_path_join(run->home, BLOB_FOLDER);
    struct local_run_config config = {
        .home = run->home,
        .http = run->http,
        .quiet = true,
        .file = &run->single,
        .spec = run->spec,
        .origin = &sent.origin,
        .once = true,
        .sweep_id_out = &run->sweep_id,
    };
    /* As for `run`: what was only brought here must be a package. */
    if (run->single.project.scratch != NULL
        && project_pack(&run->single, run->spec, blobs, NULL, &sent, err) != ERR_OK) {
        return output_fail(err);
    }
    output_say("running the first trial, for " TRY_LIMIT " at most; Ctrl-C ends it");
    return local_run(&config);
}

/* ---- what came of it ---- */

/* Appends the piece from *offset on, which moves; *size_out: of the whole log. */
static enum err_code read_piece(struct try_run *run,
                                struct look *look,
                                const char *trial,
                                int64_t *offset,
                                int64_t *size_out,
                                struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *piece = NULL;
    json_put_str(args, "run", trial);
    json_put_i64(args, "offset", *offset);
    enum err_code code = look_query(look, "log", args, &piece, err);
    if (code == ERR_OK) {
        strbuf_adds(&run->log, json_text(piece, "data"));
        *offset = json_integer_value(json_object_get(piece, "next"));
        *size_out = json_integer_value(json_object_get(piece, "size"));
    }
    return code;
}

static enum err_code
read_log(struct try_run *run, struct look *look, const char *trial, struct err *err)
{
    int64_t offset = 0;
    int64_t size = 0;
    enum err_code code = read_piece(run, look, trial, &offset, &size, err);
    if (size - offset > OUTPUT_READ_MAX) {
        strbuf_reset(&run->log);
        offset = size - OUTPUT_READ_MAX;
    }
    while (code == ERR_OK && offset < size) {
        code = read_piece(run, look, trial, &offset, &size, err);
    }
    return code;
}

static enum err_code put_argv(const struct try_run *run,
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

/* How it ended and after how long. */
static void put_end(const json_t *trial, json_t *report)
{
    const json_t *attempts = json_object_get(trial, "attempts_list");
    const json_t *attempt = json_array_get(attempts, 0);
    const char *end = json_text(attempt, "end");
    json_int_t start = json_integer_value(json_object_get(attempt, "start_time"));
    json_int_t stop = json_integer_value(json_object_get(attempt, "end_time"));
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
    int ends = 0; /* of lines, that of the last one too */
    while (from > 0 && ends + (log->ptr[from - 1] == '\n') <= LINES_SHOWN) {
        from--;
        ends += log->ptr[from] == '\n';
    }
    AUTO_FREE char *text = mem_strndup(log->ptr + from, log->len - from);
    json_put_str(report, "last_lines", text);
}

/* The program's metrics with their lines; gives {NAME: true} of them. */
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

/* What to write into the sweep file, or what to print (mem_free). */
static char *make_advice(const struct try_run *run, json_t *names, bool stopped)
{
    const char *metric = run->spec->objective.metric;
    const char *alike = origin_alike(metric, names);
    if (alike != NULL) {
        return mem_printf("'%s' looks like it: write `objective: {metric: '%s'}`",
                          alike, alike);
    }
    char *advice = output_advice(metric, strbuf_str(&run->log));
    if (advice != NULL) {
        return advice;
    }
    if (stopped && json_object_size(names) == 0) {
        return mem_strdup("it may come later than this trial was given time");
    }
    return mem_printf("print it as `%s=0.5`%s", metric,
                      json_object_size(names) > 0
                          ? ", or name one of those above in `objective.metric`"
                          : "");
}

/* Whether the objective is there. A program that failed has other troubles. */
static void put_objective(const struct try_run *run, json_t *names, json_t *report)
{
    const char *metric = run->spec->objective.metric;
    bool found = json_object_get(names, metric) != NULL;
    json_t *objective = json_object();
    json_put(report, "objective", objective);
    json_put_str(objective, "metric", metric);
    json_put_bool(objective, "found", found);
    const char *end = json_text(report, "end");
    if (!found && strcmp(end, "failed") != 0) {
        AUTO_FREE char *advice = make_advice(run, names, strcmp(end, "stopped") == 0);
        json_put_str(objective, "advice", advice);
    }
}

/* A trial that was cut short may not have come to its second report. */
static void put_stop_warning(const struct try_run *run, json_t *report)
{
    AUTO_FREE char *warning =
        stop_warning(run->whole, json_object_get(report, "metrics"));
    if (warning != NULL && strcmp(json_text(report, "end"), "ended") == 0) {
        json_put_str(report, "stop_warning", warning);
    }
}

static enum err_code make_report(struct try_run *run, json_t *report, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *trials = NULL;
    AUTO_JSON json_t *trial = NULL;
    AUTO_JSON json_t *found = NULL;
    AUTO_JSON json_t *lines = NULL;
    struct where where = { .home = run->home };
    if (look_open(&where, &look, err) != ERR_OK
        || look_ask(look, "trials", "sweep", run->sweep_id, &trials, err) != ERR_OK) {
        return err->code;
    }
    const char *id = json_text(json_array_get(trials, 0), "run_id");
    if (look_ask(look, "show", "ref", id, &trial, err) != ERR_OK
        || look_ask(look, "metrics", "run", id, &found, err) != ERR_OK
        || read_log(run, look, id, err) != ERR_OK
        || put_argv(run, trial, report, err) != ERR_OK
        || origin_find(run->spec, strbuf_str(&run->log), &lines, err) != ERR_OK) {
        return err->code;
    }
    put_end(trial, report);
    json_put(report, "params", json_incref(json_object_get(trial, "params")));
    put_last_lines(&run->log, report);
    AUTO_JSON json_t *names = put_metrics(found, lines, report);
    put_objective(run, names, report);
    put_stop_warning(run, report);
    return ERR_OK;
}

static int tell(struct try_run *run, enum output_format format, int status)
{
    AUTO_JSON json_t *report = json_object();
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    struct err err = { 0 };
    if (make_report(run, report, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (format == OUTPUT_TABLE) {
        try_print(report, &out);
    } else {
        output_object(report, format, &out);
    }
    const json_t *objective = json_object_get(report, "objective");
    bool good = json_is_true(json_object_get(objective, "found"))
                && strcmp(json_text(report, "end"), "failed") != 0;
    int written = output_flush_as(&out, format);
    return status > 1 ? status : good ? written : 1;
}

int cmd_try(const struct opts *opts)
{
    struct try_run run = { .http = opts->values[OPT_HTTP],
                           .log = STRBUF_INIT((size_t)OUTPUT_READ_MAX * 4) };
    enum output_format format = OUTPUT_TABLE;
    struct err err = { 0 };
    int status = 0;
    if (output_format_get(opts, &format, &err) != ERR_OK
        || read_file(&run, opts->args[0], &err) != ERR_OK
        || make_home(&run, &err) != ERR_OK) {
        status = output_fail(&err);
    } else {
        status = run_trial(&run, &err);
        status = run.sweep_id != NULL ? tell(&run, format, status) : status;
    }
    try_fini(&run);
    return status;
}
