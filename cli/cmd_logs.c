/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_logs.c – `winnow logs`: what attempts wrote to stdout and stderr.
 * Owns the walk over the trials of a sweep and the following. Knows when a sweep is
 * over. Does not know files, nor how lines are shown. */
#include "cli/io/io.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/pattern.h"
#include "base/text.h"
#include "base/times.h"
#include "base/vec.h"
#include "cli/io/output.h"
#include "cli/log_view.h"
#include "client/connection/sweep_list.h"

/* How often logs that may grow are asked for. */
#define FOLLOW_NS (200 * NS_PER_MS)
/* Nobody has held the home for so long: the sweep was interrupted. */
#define ALONE_NS_MAX (3000 * NS_PER_MS)
/* Trials asked for at once. */
#define PAGE_TRIALS 1000
/* Bytes of each of their logs that come along. */
#define PIECE_OF_MANY 4096
/* Exit status of --grep when nothing matched, as grep's. */
#define EXIT_NO_MATCH 1

/* A trial whose log is shown, one attempt after the other. */
struct shown {
    struct log_view *view; /* NULL: not begun, or over */
    bool over;             /* nothing more comes of the trial */
};

/* A sweep or a single run. */
struct source {
    const char *ref;
    const char *cell;         /* its name in a matrix; else NULL */
    VEC(struct shown) trials; /* of a sweep, by number from 0 */
    size_t first_open;        /* trials before it are over */
    bool over;
};

struct logs {
    struct look *look;
    const char *ref;
    int64_t attempt; /* 0: not given */
    bool follow;
    int64_t alone_ns; /* since somebody held the home */
    struct log_filter filter;
    struct source *source; /* the one that is being read */
};

/* Waits for more. ERR_CLOSED: there is nobody from whom it could come, not even one who
 * was only restarted. */
static enum err_code pause_following(struct logs *logs, struct err *err)
{
    static const struct timespec pause = { .tv_nsec = FOLLOW_NS };
    IGNORE_ERR(fflush(stdout), "the next write says so");
    IGNORE_ERR(nanosleep(&pause, NULL), "a signal ends the program");
    logs->alone_ns = look_is_held(logs->look) ? 0 : logs->alone_ns + FOLLOW_NS;
    if (logs->alone_ns < ALONE_NS_MAX) {
        return ERR_OK;
    }
    return err_set(
        err, ERR_CLOSED,
        "no command is running this sweep; continue it with winnow resume %.*s",
        (int)strcspn(logs->ref, "/"), logs->ref);
}

/* ---- one run ----------------------------------------------------------------------
 */

/* Their lines have the attempt's number, unlike those of the latest. */
static enum err_code search_earlier_attempts(struct logs *logs, struct err *err)
{
    AUTO_JSON json_t *run = NULL;
    const struct source *source = logs->source;
    enum err_code code = look_ask(logs->look, "show", "ref", source->ref, &run, err);
    for (int64_t i = 1; code == ERR_OK && i < json_int(run, "attempts"); i++) {
        struct log_view view;
        bool moved = false;
        log_view_init(&view, mem_strdup(source->ref),
                      mem_printf("%s%sattempt %lld: ", text_or(source->cell, ""),
                                 source->cell != NULL ? " " : "", (long long)i),
                      i);
        code = log_view_read(&view, logs->look, &logs->filter, &moved, err);
        log_view_fini(&view);
    }
    return code;
}

static enum err_code show_run(struct logs *logs, struct err *err)
{
    struct log_view view;
    const char *cell = logs->source->cell;
    enum err_code code = ERR_OK;
    if (logs->filter.pattern != NULL && logs->attempt == 0
        && search_earlier_attempts(logs, err) != ERR_OK) {
        return err->code;
    }
    log_view_init(&view, mem_strdup(logs->source->ref),
                  cell != NULL ? mem_printf("%s: ", cell) : NULL, logs->attempt);
    do {
        bool moved = false;
        code = log_view_read(&view, logs->look, &logs->filter, &moved, err);
        /* It is there, but may have no attempt yet. */
        bool not_begun = code == ERR_NOTFOUND && logs->attempt == 0;
        if (logs->follow
            && (not_begun || (code == ERR_OK && !moved && !log_view_is_over(&view)))) {
            code = pause_following(logs, err);
        }
    } while (code == ERR_OK && logs->follow && !log_view_is_over(&view));
    log_view_fini(&view);
    return code;
}

/* ---- a sweep ----------------------------------------------------------------------
 */

static void shown_end(struct shown *shown)
{
    if (shown->view != NULL) {
        log_view_fini(shown->view);
        mem_free(shown->view);
        shown->view = NULL;
    }
}

static void
shown_begin(struct logs *logs, struct shown *shown, int64_t trial, int64_t attempt)
{
    const char *cell = logs->source->cell;
    AUTO_FREE char *name = mem_printf("%s%s%lld", text_or(cell, ""),
                                      cell != NULL ? "/" : "", (long long)trial);
    char *prefix = attempt > 1 ? mem_printf("%s.%lld: ", name, (long long)attempt)
                               : mem_printf("%s: ", name);
    shown_end(shown);
    shown->view = mem_alloc(sizeof(*shown->view));
    log_view_init(shown->view,
                  mem_printf("%s/%lld", logs->source->ref, (long long)trial), prefix,
                  attempt);
}

/* The pieces of a page of trials, by number: most logs are short, and need no question
 * of their own then. NULL: the query has failed. */
static json_t *ask_pieces(struct logs *logs, size_t from, size_t len)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *list = NULL;
    json_put_str(args, "sweep", logs->source->ref);
    json_put_i64(args, "offset", (int64_t)from);
    json_put_i64(args, "limit", (int64_t)len);
    json_put_i64(args, "bytes", PIECE_OF_MANY);
    json_put_bool(args, "end", logs->filter.tail > 0);
    if (look_query(logs->look, "logs", args, &list, NULL) != ERR_OK) {
        return NULL;
    }
    json_t *pieces = json_array();
    for (size_t i = 0; i < len; i++) {
        json_push(pieces, json_null());
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *piece = json_array_get(list, i);
        size_t at = (size_t)json_int(piece, "number") - from;
        IGNORE_ERR(json_array_set(pieces, at, piece), "it is within the page");
    }
    return pieces;
}

/* Shows what is new of a trial: of all its attempts when lines are searched for, else
 * of the newest. */
static enum err_code show_trial(struct logs *logs,
                                const json_t *trial,
                                const json_t *piece,
                                bool *moved,
                                struct err *err)
{
    int64_t number = json_int(trial, "number");
    int64_t attempts = json_int(trial, "attempts");
    const char *state = json_str(trial, "state");
    bool open = state != NULL
                && (strcmp(state, "running") == 0 || strcmp(state, "queued") == 0);
    while (logs->source->trials.len <= (size_t)number) {
        vec_push(&logs->source->trials, ((struct shown){ .over = false }));
    }
    struct shown *shown = &logs->source->trials.ptr[number];
    enum err_code code = ERR_OK;
    bool next = attempts > 0 && !shown->over;
    if (next && shown->view == NULL) {
        shown_begin(logs, shown, number, logs->filter.pattern != NULL ? 1 : attempts);
        *moved = log_view_take(shown->view, piece, &logs->filter) || *moved;
    }
    while (next && code == ERR_OK) {
        if (!log_view_is_over(shown->view)) {
            code = log_view_read(shown->view, logs->look, &logs->filter, moved, err);
        }
        next = log_view_is_over(shown->view) && shown->view->attempt < attempts;
        if (next) {
            shown_begin(logs, shown, number, shown->view->attempt + 1);
        }
    }
    shown->over = !open && (shown->view == NULL || log_view_is_over(shown->view));
    if (shown->over || !logs->follow) {
        shown_end(shown);
    }
    return code;
}

/* One round over all trials that are not over. */
static enum err_code show_trials(struct logs *logs, bool *moved, struct err *err)
{
    enum err_code code = ERR_OK;
    size_t from = logs->source->first_open;
    size_t len = PAGE_TRIALS;
    while (code == ERR_OK && len == PAGE_TRIALS) {
        AUTO_JSON json_t *args = json_object();
        AUTO_JSON json_t *trials = NULL;
        json_put_str(args, "sweep", logs->source->ref);
        json_put_i64(args, "offset", (int64_t)from);
        json_put_i64(args, "limit", PAGE_TRIALS);
        code = look_query(logs->look, "trials", args, &trials, err);
        len = json_array_size(trials);
        AUTO_JSON json_t *pieces =
            from + len > logs->source->trials.len ? ask_pieces(logs, from, len) : NULL;
        for (size_t i = 0; i < len && code == ERR_OK; i++) {
            code = show_trial(logs, json_array_get(trials, i),
                              json_array_get(pieces, i), moved, err);
        }
        from += len;
    }
    while (logs->source->first_open < logs->source->trials.len
           && logs->source->trials.ptr[logs->source->first_open].over) {
        logs->source->first_open++;
    }
    return code;
}

static enum err_code sweep_is_over(struct logs *logs, bool *over_out, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *sweep = NULL;
    const char *state = "";
    json_put_str(args, "ref", logs->source->ref);
    enum err_code code = look_query(logs->look, "show", args, &sweep, err);
    if (code == ERR_OK) {
        code = json_get_str(sweep, "state", "", &state, err);
    }
    *over_out =
        code == ERR_OK && strcmp(state, "running") != 0 && strcmp(state, "paused") != 0;
    return code;
}

/* One round over the current sweep. */
static enum err_code show_sweep(struct logs *logs, bool *moved, struct err *err)
{
    struct source *sweep = logs->source;
    /* Asked first, so that the last round sees all that there was. */
    enum err_code code = logs->follow ? sweep_is_over(logs, &sweep->over, err) : ERR_OK;
    code = code == ERR_OK ? show_trials(logs, moved, err) : code;
    sweep->over =
        !logs->follow || (sweep->over && sweep->first_open == sweep->trials.len);
    return code;
}

static enum err_code
show_sweeps(struct logs *logs, struct source *sweeps, size_t len, struct err *err)
{
    enum err_code code = ERR_OK;
    for (bool over = false; code == ERR_OK && !over;) {
        bool moved = false;
        over = true;
        for (size_t i = 0; i < len && code == ERR_OK; i++) {
            logs->source = &sweeps[i];
            code = sweeps[i].over ? ERR_OK : show_sweep(logs, &moved, err);
            over &= sweeps[i].over;
        }
        if (code == ERR_OK && !moved && !over) {
            code = pause_following(logs, err);
        }
    }
    for (size_t i = 0; i < len; i++) {
        vec_fini_all(&sweeps[i].trials, shown_end);
    }
    return code;
}

/* ---- the verb ---------------------------------------------------------------------
 */

static enum err_code
read_options(struct logs *logs, const struct opts *opts, struct err *err)
{
    uint32_t attempt = 0;
    const char *text = opts->values[OPT_GREP];
    struct opt_reader r = { .opts = opts, .err = err };
    opt_u32(&r, OPT_ATTEMPT, 1, &attempt);
    opt_u32(&r, OPT_TAIL, 1, &logs->filter.tail);
    opt_u32(&r, OPT_CONTEXT, 0, &logs->filter.context);
    logs->attempt = attempt;
    logs->follow = opt_given(opts, OPT_FOLLOW);
    if (r.code != ERR_OK) {
        return r.code;
    }
    if (logs->filter.context > LOG_CONTEXT_MAX) {
        return err_set(err, ERR_USAGE, "--context: at most %u lines", LOG_CONTEXT_MAX);
    }
    if (text == NULL && opt_given(opts, OPT_CONTEXT)) {
        return err_set(err, ERR_USAGE, "--context needs --grep");
    }
    if (text != NULL
        && pattern_create(str_from(text), &logs->filter.pattern, err) != ERR_OK) {
        return err_set(err, ERR_USAGE, "--grep: %s", err->msg);
    }
    return ERR_OK;
}

static enum err_code show(struct logs *logs, struct err *err)
{
    AUTO_JSON json_t *runs = NULL;
    AUTO_JSON json_t *found = NULL;
    if (sweep_list_runs(logs->look, logs->ref, output_say, &runs, err) != ERR_OK
        || look_ask(logs->look, "resolve", "ref",
                    json_text(json_array_get(runs, 0), "id"), &found, err)
               != ERR_OK) {
        return err->code;
    }
    size_t len = json_array_size(runs);
    AUTO_FREE struct source *sources = mem_alloc_array(len, sizeof *sources);
    for (size_t i = 0; i < len; i++) {
        const json_t *run = json_array_get(runs, i);
        sources[i] = (struct source){ .ref = json_text(run, "id"),
                                      .cell = json_str(run, "name") };
    }
    if (strcmp(json_text(found, "kind"), "sweep") == 0) {
        return logs->attempt == 0
                   ? show_sweeps(logs, sources, len, err)
                   : err_set(err, ERR_USAGE,
                             "--attempt needs a single trial, not a sweep");
    }
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < len && code == ERR_OK; i++) {
        logs->source = &sources[i];
        code = show_run(logs, err);
    }
    return code;
}

static int cmd_logs(const struct opts *opts)
{
    AUTO_LOOK struct look *look = NULL;
    struct strbuf none = STRBUF_INIT(0);
    struct logs logs = { .ref = opts->args[0] };
    struct where where;
    struct err err = {};
    where_resolve(opts, &where);
    enum err_code code = read_options(&logs, opts, &err);
    if (code == ERR_OK) {
        code = look_open(&where, &look, &err);
    }
    logs.look = look;
    if (code == ERR_OK) {
        code = show(&logs, &err);
    }
    bool no_match = logs.filter.pattern != NULL && logs.filter.matches == 0;
    pattern_destroy(logs.filter.pattern);
    if (code != ERR_OK) {
        return output_fail(&err);
    }
    int status = output_flush(&none);
    return status == 0 && no_match ? EXIT_NO_MATCH : status;
}

/* clang-format off */
const struct verb cli_logs = {
    .name = "logs", .fn = cmd_logs, .args = "REF", .args_min = 1, .args_max = 1,
    .options = OPTS(TARGET_OPTIONS, OPT_FOLLOW, OPT_ATTEMPT, OPT_GREP, OPT_CONTEXT, OPT_TAIL),
    .summary = "Print the stdout and stderr of trials",
    .text = "REF is a run or a sweep. For a sweep, each line is prefixed with the trial\n"
            "number (`17: `) and, after the first attempt, the attempt number (`17.2: `). By\n"
            "default the latest attempt is shown; --grep searches all attempts. --follow\n"
            "continues until the trial or sweep ends or its coordinator exits.\n\n"
            "For a matrix or MATRIX/best, each line starts with the name of its cell.\n\n"
            REF_TEXT,
    .example = "  winnow logs last/17 -f\n"
               "  winnow logs last --grep 'Traceback|CUDA error' -C 5\n",
};
/* clang-format on */
