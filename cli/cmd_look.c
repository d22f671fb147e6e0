/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_look.c – the verbs that look: show, trials, best.
 * Owns which columns their tables have. Knows the JSON of store_query. Does not know
 * where the answers come from. */
#include "cli/io/io.h"

#include <math.h>
#include <string.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/text.h"
#include "cli/best_command.h"
#include "cli/io/interrupted.h"
#include "cli/io/listing.h"
#include "cli/io/option_readers.h"
#include "cli/io/output.h"
#include "cli/io/pages.h"
#include "cli/tables/matrix_report.h"
#include "cli/tables/schedule.h"
#include "client/connection/sweep_list.h"
#include "client/launch/launch.h"
#include "client/reports/levels.h"
#include "core/spec/spec_facts.h"
#include "core/states.h"
#include "core/step_tags.h"

/* A page of JSON or csv for a million trials. */
#define ANSWER_BYTES_MAX ((size_t)512 * 1024 * 1024)

#define ATTEMPT_COLUMNS                                                                \
    { "attempts", "attempts", OUTPUT_TEXT, TABLE_PLAIN },                              \
        { "agent", "agent", OUTPUT_TEXT, TABLE_PLAIN },                                \
        { "cpu_ms", "cpu time", OUTPUT_SPAN, TABLE_PLAIN },                            \
        { "memory_bytes", "memory", OUTPUT_SIZE, TABLE_PLAIN },                        \
        { "node", "node", OUTPUT_TEXT, TABLE_PLAIN },                                  \
        { "job", "job", OUTPUT_TEXT, TABLE_PLAIN },                                    \
    {                                                                                  \
        "unused_gpus", "unused gpus", OUTPUT_TEXT, TABLE_PLAIN                         \
    }

/* The columns of trials: `best` has one more. Rows have metrics if --columns may name
 * some. */
#define TRIAL_COLUMNS                                                                  \
    { "runs", "runs", OUTPUT_TEXT, TABLE_PLAIN },                                      \
        { "spread", "spread", OUTPUT_TEXT, TABLE_PLAIN },                              \
        { "params.*", "", OUTPUT_TEXT, TABLE_PLAIN }, ATTEMPT_COLUMNS,                 \
    {                                                                                  \
        "metrics.*", "", OUTPUT_TEXT, TABLE_PLAIN                                      \
    }

static const struct table_column trial_columns[] = {
    { "number", "trial", OUTPUT_TEXT, TABLE_KEY },
    { "study_number", "in study", OUTPUT_TEXT, TABLE_KEY },
    { "continues", "continues", OUTPUT_TEXT, TABLE_KEY },
    { "state", "state", OUTPUT_TEXT, TABLE_PLAIN },
    { "cause", "cause", OUTPUT_TEXT, TABLE_LONG },
    { "phase", "phase", OUTPUT_TEXT, TABLE_PLAIN },
    { "value", "value", OUTPUT_TEXT, TABLE_PLAIN },
    { "latest", "latest", OUTPUT_TEXT, TABLE_KEY },
    { "values.*", "", OUTPUT_TEXT, TABLE_PLAIN },
    TRIAL_COLUMNS,
};

/* Without an objective, `value` and `spread` are placeholders. */
static const struct table_column unranked_columns[] = {
    { "number", "trial", OUTPUT_TEXT, TABLE_KEY },
    { "continues", "continues", OUTPUT_TEXT, TABLE_KEY },
    { "state", "state", OUTPUT_TEXT, TABLE_PLAIN },
    { "cause", "cause", OUTPUT_TEXT, TABLE_LONG },
    { "phase", "phase", OUTPUT_TEXT, TABLE_PLAIN },
    { "runs", "runs", OUTPUT_TEXT, TABLE_PLAIN },
    { "params.*", "", OUTPUT_TEXT, TABLE_PLAIN },
    { "metrics.*", "", OUTPUT_TEXT, TABLE_PLAIN },
    ATTEMPT_COLUMNS,
};

static const struct table_column best_columns[] = {
    { "cell", "cell", OUTPUT_TEXT, TABLE_KEY },
    { "number", "trial", OUTPUT_TEXT, TABLE_KEY },
    { "study_number", "in study", OUTPUT_TEXT, TABLE_KEY },
    { "continues", "continues", OUTPUT_TEXT, TABLE_KEY },
    { "value", "value", OUTPUT_TEXT, TABLE_KEY },
    { "expected", "expected", OUTPUT_TEXT, TABLE_KEY },
    { "values.*", "", OUTPUT_TEXT, TABLE_KEY },
    { "distance", "gap", OUTPUT_TEXT, TABLE_PLAIN },
    { "state", "state", OUTPUT_TEXT, TABLE_PLAIN },
    TRIAL_COLUMNS,
};

/* Of `trials` and `best` for the runs of a parent or an experiment. */
static const struct table_column logged_columns[] = {
    { "number", "trial", OUTPUT_TEXT, TABLE_KEY },
    { "name", "name", OUTPUT_TEXT, TABLE_KEY },
    { "state", "state", OUTPUT_TEXT, TABLE_PLAIN },
    { "cause", "cause", OUTPUT_TEXT, TABLE_LONG },
    { "value", "value", OUTPUT_TEXT, TABLE_KEY },
    { "latest", "latest", OUTPUT_TEXT, TABLE_KEY },
    { "expected", "expected", OUTPUT_TEXT, TABLE_KEY },
    { "distance", "gap", OUTPUT_TEXT, TABLE_PLAIN },
    { "params.*", "", OUTPUT_TEXT, TABLE_PLAIN },
    { "metrics.*", "", OUTPUT_TEXT, TABLE_PLAIN },
};

/* How rows are shown. */
struct rows_view {
    const struct table_column *columns; /* to people */
    size_t columns_len;
    const struct output_column
        *members; /* csv begins with them when there are no rows */
    size_t members_len;
};

static const struct output_column trial_members[] = {
    MEMBER("number"), MEMBER("state"),  MEMBER("cause"),
    MEMBER("phase"),  MEMBER("value"),  MEMBER("attempts"),
    MEMBER("agent"),  MEMBER("cpu_ms"), MEMBER("memory_bytes"),
};

static const struct rows_view trial_view = { trial_columns, ARRAY_LEN(trial_columns),
                                             trial_members, ARRAY_LEN(trial_members) };
static const struct rows_view best_view = { best_columns, ARRAY_LEN(best_columns),
                                            trial_members, ARRAY_LEN(trial_members) };

static const struct rows_view logged_view = { logged_columns, ARRAY_LEN(logged_columns),
                                              trial_members, ARRAY_LEN(trial_members) };

static const struct output_column attempt_columns[] = {
    { "number", "attempt", OUTPUT_TEXT },
    { "end", "end", OUTPUT_TEXT },
    { "agent", "agent", OUTPUT_TEXT },
    { "node", "node", OUTPUT_TEXT },
    { "job", "job", OUTPUT_TEXT },
    { "start_time", "started", OUTPUT_TIME },
    { "end_time", "ended", OUTPUT_TIME },
    { "exit_status", "exit", OUTPUT_TEXT },
    { "cpu_ms", "cpu time", OUTPUT_SPAN },
    { "max_rss_bytes", "memory", OUTPUT_SIZE },
    { "points_thinned", "points dropped", OUTPUT_RARE },
    { "cause", "cause", OUTPUT_TEXT },
};

static const struct output_column rung_columns[] = {
    { "rule", "rule", OUTPUT_TEXT },       { "bracket", "bracket", OUTPUT_TEXT },
    { "rung", "rung", OUTPUT_TEXT },       { "step", "step", OUTPUT_TEXT },
    { "reached", "reached", OUTPUT_TEXT }, { "went_on", "continued", OUTPUT_TEXT },
};

static const struct output_column step_columns[] = {
    { "name", "step", OUTPUT_TEXT },     { "state", "state", OUTPUT_TEXT },
    { "run", "run", OUTPUT_ID },         { "model", "model", OUTPUT_TEXT },
    { "reason", "reason", OUTPUT_TEXT },
};

static const struct output_column revision_columns[] = {
    { "revision", "revision", OUTPUT_TEXT },
    { "time", "time", OUTPUT_TIME },
    { "changed", "changed", OUTPUT_TEXT },
};

/* One question and its printed answer. */
struct question {
    const char *verb;
    const json_t *args;
    const struct output_column *columns; /* of an array */
    size_t columns_len;
};

/* A list that belongs to an object, below it. */
static void print_list(const json_t *list,
                       const struct output_column *columns,
                       size_t len,
                       struct strbuf *out)
{
    if (json_array_size(list) > 0) {
        strbuf_addc(out, '\n');
        output_rows(list, columns, len, OUTPUT_TABLE, output_width(), out);
    }
}

/* The table of steps replaces the tags that hold them as JSON. */
static void show_steps(json_t *run)
{
    json_t *tags = json_object_get(run, "tags");
    const json_t *steps = json_object_get(run, "steps");
    json_object_del(tags, TAG_STEP_PARTS);
    for (size_t i = 0; i < json_array_size(steps); i++) {
        json_t *step = json_array_get(steps, i);
        const char *state =
            json_flag(step, "reused") ? "reused" : json_text(step, "state");
        const char *now = json_text(step, "run_state");
        bool differs = now[0] != '\0' && strcmp(now, "finished") != 0
                       && strcmp(now, json_text(step, "state")) != 0;
        AUTO_FREE char *text =
            differs ? mem_printf("%s (run %s)", state, now) : mem_strdup(state);
        AUTO_FREE char *tag =
            mem_printf("winnow.workflow.step.%s", json_text(step, "name"));
        json_put_str(step, "state", text);
        json_object_del(tags, tag);
        json_object_del(tags, "winnow.workflow.steps");
    }
}

static void print_object(json_t *object, enum output_format format, struct strbuf *out)
{
    if (format != OUTPUT_TABLE) {
        output_object(object, format, out);
        return;
    }
    interrupted_show(object);
    show_steps(object);
    output_object(object, format, out);
    print_list(json_object_get(object, "steps"), step_columns, ARRAY_LEN(step_columns),
               out);
    print_list(json_object_get(object, "attempts_list"), attempt_columns,
               ARRAY_LEN(attempt_columns), out);
    print_list(json_object_get(object, "rungs"), rung_columns, ARRAY_LEN(rung_columns),
               out);
}

/* Adds to a sweep what `show` does not have. */
static void complete_sweep(struct look *look,
                           const struct where *where,
                           enum output_format format,
                           json_t *sweep)
{
    AUTO_JSON json_t *allocation = NULL;
    if (where->connect == NULL) {
        place_put(where->home, sweep);
    }
    if (json_object_get(sweep, "trials") == NULL) {
        return;
    }
    IGNORE_ERR(look_ask(look, "allocation", "sweep", json_text(sweep, "id"),
                        &allocation, NULL),
               "it is only an addition");
    if (format == OUTPUT_TABLE) {
        wait_reasons_add(NULL, where, sweep);
        json_put_optional(sweep, "allocation", json_str(allocation, "text"));
        json_put_optional(sweep, "waste", json_str(allocation, "advice"));
    } else if (json_object_size(allocation) > 0) {
        json_put(sweep, "allocation", json_incref(allocation));
    }
}

static enum err_code ask(const struct opts *opts,
                         const struct question *question,
                         enum output_format format,
                         struct strbuf *out,
                         struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *answer = NULL;
    struct where where;
    where_resolve(opts, &where);
    if (look_open(&where, &look, err) != ERR_OK) {
        return err->code;
    }
    if (format != OUTPUT_JSON) {
        look_keep_spelling(look);
    }
    if (look_query(look, question->verb, question->args, &answer, err) != ERR_OK) {
        return err->code;
    }
    best_ref_warn(look, json_text(question->args, "ref"), output_say);
    if (json_is_array(answer)) {
        output_rows(answer, question->columns, question->columns_len, format,
                    output_width(), out);
    } else {
        if (format == OUTPUT_TABLE
            || format == OUTPUT_JSON) { /* CSV has fixed columns */
            complete_sweep(look, &where, format, answer);
        }
        commands_adapt(opts, format, answer);
        print_object(answer, format, out);
        if (format == OUTPUT_TABLE && json_int(answer, "cells") > 0) {
            matrix_report_list(look, json_text(answer, "id"), out);
        }
    }
    return ERR_OK;
}

/* Asks and prints; takes args. */
static int look(const struct opts *opts, struct question question, json_t *args)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(ANSWER_BYTES_MAX);
    AUTO_JSON json_t *owned = args;
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    question.args = owned;
    enum err_code code = output_format_get(opts, &format, &err);
    if (code == ERR_OK) {
        code = ask(opts, &question, format, &out, &err);
    }
    return code == ERR_OK ? output_flush_as(&out, format) : output_fail(&err);
}

static const char *arg_or_last(const struct opts *opts)
{
    return opts->args_len > 0 ? opts->args[0] : "last";
}

static struct list list_of(const struct rows_view *view)
{
    return (struct list){ .columns = view->columns,
                          .columns_len = view->columns_len,
                          .members = view->members,
                          .members_len = view->members_len };
}

/* Rows that are there, for whoever asks. */
static int print_rows(const struct opts *opts,
                      enum output_format format,
                      json_t *rows,
                      const struct rows_view *view)
{
    const struct list list = list_of(view);
    return format == OUTPUT_TABLE
               ? list_print_rows(opts, rows, view->columns, view->columns_len)
               : list_export(&list, opts, rows, format);
}

/* CSV has no place for the details, so there the run is the first of the rows. */
static int show_descendants(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(ANSWER_BYTES_MAX);
    AUTO_LOOK struct look *look = NULL;
    AUTO_PAGES struct pages pages = { .look = NULL };
    AUTO_JSON json_t *shown = NULL;
    AUTO_JSON json_t *runs = NULL;
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    if (list_open(opts, &format, &look, &err) != ERR_OK
        || look_ask(look, "show", "ref", arg_or_last(opts), &shown, &err) != ERR_OK) {
        return output_fail(&err);
    }
    bool as_rows = format == OUTPUT_CSV || format == OUTPUT_TSV;
    const char *id = text_or(json_str(shown, "run_id"), json_text(shown, "id"));
    pages.look = look;
    if (descendants_pages(&pages, opts, id, as_rows, &err) != ERR_OK
        || (format != OUTPUT_TABLE && pages_all(&pages, &runs, &err) != ERR_OK)) {
        return output_fail(&err);
    }
    if (format == OUTPUT_JSON) {
        json_put(shown, "descendants", json_incref(runs));
    }
    if (as_rows) {
        return list_export(&(struct list){ .look = look }, opts, runs, format);
    }
    print_object(shown, format, &out);
    strbuf_adds(&out, format == OUTPUT_TABLE ? "\n" : "");
    int status = output_flush_as(&out, format);
    return status == 0 && format == OUTPUT_TABLE ? descendants_print(&pages, opts)
                                                 : status;
}

static int cmd_show(const struct opts *opts)
{
    if (opt_given(opts, OPT_REVISIONS) && descendants_wanted(opts)) {
        output_say("--revisions cannot be used with --descendants or --depth");
        return err_exit_status(ERR_USAGE);
    }
    if (opt_given(opts, OPT_REVISIONS)) {
        struct question revisions = { "revisions", NULL, revision_columns,
                                      ARRAY_LEN(revision_columns) };
        json_t *of = json_object_with("sweep", arg_or_last(opts));
        return look(opts, revisions, of);
    }
    struct question question = { "show", NULL, NULL, 0 };
    return descendants_wanted(opts)
               ? show_descendants(opts)
               : look(opts, question, json_object_with("ref", arg_or_last(opts)));
}

/* ERR_USAGE with the nearest name unless text is a state that the table shows. */
static enum err_code check_state(const char *text, struct err *err)
{
    const char *names[TRIAL_STATE_NR + 1] = { trial_phase_name(PHASE_EXCLUDED) };
    for (size_t i = 0; i < TRIAL_STATE_NR; i++) {
        names[i + 1] = trial_state_name((enum trial_state)i);
    }
    if (text_is_one_of(text, names, ARRAY_LEN(names))) {
        return ERR_OK;
    }
    const char *nearest = str_nearest(str_from(text), names, ARRAY_LEN(names));
    return err_set(
        err, ERR_USAGE,
        "--state is '%s', expected queued, running, finished, pruned, failed, "
        "cancelled or excluded%s%s%s",
        text, nearest != NULL ? ", did you mean '" : "", nearest != NULL ? nearest : "",
        nearest != NULL ? "'?" : "");
}

static enum err_code find_trials(const struct sweep_listing *self,
                                 const char *sweep,
                                 struct pages *pages,
                                 struct err *err)
{
    const struct opts *opts = self->opts;
    *pages = (struct pages){ .look = self->list.look,
                             .verb = "search_trials",
                             .member = "trials",
                             .shared = self->page };
    const char *state = opts->values[OPT_STATE];
    AUTO_FREE char *also = state != NULL ? mem_printf("state = '%s'", state) : NULL;
    if (pages_init(pages, opts, also, err) != ERR_OK) {
        return err->code;
    }
    AUTO_JSON json_t *subject = objective_args(opts, sweep);
    IGNORE_ERR(json_object_update(pages->args, subject), "both are objects");
    if (opt_given(opts, OPT_COLUMNS) || opt_given(opts, OPT_ALL_METRICS)) {
        json_put_bool(pages->args, "metrics", true);
    }
    return ERR_OK;
}

static bool lacks_objective(struct look *look, const char *sweep)
{
    AUTO_JSON json_t *files = NULL;
    return look_ask(look, "revisions", "sweep", sweep, &files, NULL) == ERR_OK
           && !sweep_facts_of(json_str(json_array_get(files, 0), "text")).has_objective;
}

static enum err_code read_trials(const struct sweep_listing *self,
                                 const char *sweep,
                                 json_t **rows_out,
                                 struct err *err)
{
    AUTO_PAGES struct pages pages = { .look = NULL };
    enum err_code code = find_trials(self, sweep, &pages, err);
    return code == ERR_OK ? pages_all(&pages, rows_out, err) : code;
}

/* That order is slower than the usual one. */
static void list_running_first(struct pages *pages)
{
    AUTO_JSON json_t *args = json_copy(pages->args);
    AUTO_JSON json_t *found = NULL;
    json_put_str(args, "filter", "state = 'running'");
    json_put_str(args, "order_by", RUNNING_FIRST ", number");
    json_put_i64(args, "max_results", 1);
    if (look_query(pages->look, pages->verb, args, &found, NULL) == ERR_OK
        && json_array_size(json_object_get(found, pages->member)) > 0) {
        json_copy_member(args, "order_by", pages->args, "order_by");
    }
}

static int print_trials(const struct sweep_listing *self, const char *sweep)
{
    AUTO_PAGES struct pages pages = { .look = NULL };
    struct list list = self->list;
    struct err err = {};
    if (find_trials(self, sweep, &pages, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (pages.for_people && !opt_given(self->opts, OPT_ORDER_BY)) {
        list_running_first(&pages);
    }
    list.next = list_next_page;
    list.ctx = &pages;
    list.of = list.trials ? sweep : list.of;
    if (list.trials && !opt_given(self->opts, OPT_COLUMNS)
        && !opt_given(self->opts, OPT_METRIC) && lacks_objective(list.look, sweep)) {
        list.columns = unranked_columns;
        list.columns_len = ARRAY_LEN(unranked_columns);
        json_put_bool(pages.args, "metrics", true);
    }
    return list_print(&list, self->opts);
}

static int cmd_trials(const struct opts *opts)
{
    AUTO_LOOK struct look *look = NULL;
    const char *state = opts->values[OPT_STATE];
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    AUTO_PAGES struct pages checked = { .look = NULL }; /* before the home is needed */
    if ((state != NULL && check_state(state, &err) != ERR_OK)
        || pages_init(&checked, opts, NULL, &err) != ERR_OK
        || list_open(opts, &format, &look, &err) != ERR_OK) {
        return output_fail(&err);
    }
    AUTO_JSON json_t *subject =
        objective_announce(opts, look, arg_or_last(opts), OBJECTIVE_VALUES);
    bool logged = objective_is_of_logged_runs(subject);
    bool experiment = strcmp(json_text(subject, "kind"), "experiment") == 0;
    struct list list = list_of(logged ? &logged_view : &trial_view);
    list.look = look;
    list.trials = !logged;
    list.of = experiment ? NULL : arg_or_last(opts);
    const struct sweep_listing listing = { opts, list, read_trials, print_trials,
                                           NULL };
    return sweep_listing_run(&listing, arg_or_last(opts), format);
}

/* `distance` of each from the first; NaN has none. */
static void put_distances(json_t *trials)
{
    double best = 0;
    const json_t *first = json_object_get(json_array_get(trials, 0), "value");
    bool known = json_f64_value(first, &best) == ERR_OK && isfinite(best);
    for (size_t i = 0; i < json_array_size(trials) && known; i++) {
        double value = 0;
        json_t *trial = json_array_get(trials, i);
        if (json_f64_value(json_object_get(trial, "value"), &value) == ERR_OK
            && isfinite(value)) {
            json_put_f64(trial, "distance", fabs(value - best));
        }
    }
}

/* Prints on standard error what qualifies the best trial. */
static void
say_findings(struct look *look, const struct opts *opts, enum output_format format)
{
    AUTO_JSON json_t *args = objective_args(opts, arg_or_last(opts));
    AUTO_JSON json_t *findings = NULL;
    if (format != OUTPUT_TABLE || opt_given(opts, OPT_PREFER)
        || opt_given(opts, OPT_READ)) {
        sweep_warn_of_study(look, arg_or_last(opts), output_say);
        return;
    }
    if (look_query(look, "findings", args, &findings, NULL) != ERR_OK) {
        matrix_report_caveats(look, args); /* a matrix has only those of its cells */
        return;
    }
    AUTO_STRBUF struct strbuf notes = STRBUF_INIT(ANSWER_BYTES_MAX);
    final_report_notes(findings, output_width(), &notes);
    output_chatter(strbuf_cstr(&notes));
}

/* Prints on standard error what is ranked, and first of all the best mean of seeds. */
static json_t *announce_ranking(const struct opts *opts, struct look *look)
{
    json_t *subject =
        objective_announce(opts, look, arg_or_last(opts), OBJECTIVE_RANKING);
    AUTO_JSON json_t *own = NULL;
    IGNORE_ERR(subject == NULL
                   && look_ask(look, "subject", "sweep", arg_or_last(opts), &own, NULL),
               "the query for the best trial reports it");
    const char *mean = json_str(subject != NULL ? subject : own, "best_mean");
    if (mean != NULL && !opt_given(opts, OPT_READ)) {
        output_say("%s; below, single runs are ranked", mean);
    }
    return subject;
}

static void warn_unless_modelled(const struct opts *opts, const json_t *trial)
{
    if (json_object_get(trial, "expected") == NULL) {
        opt_warn_unused(opts, OPTS(OPT_EXPECTED),
                        "here: it needs one objective without constraints or a "
                        "fidelity, and enough "
                        "results that show noise; trials are ranked by their values");
    }
}

static int best_list(const struct opts *opts, json_t *args)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *trials = NULL;
    enum output_format format = OUTPUT_TABLE;
    uint32_t count = 0;
    struct err err = {};
    struct opt_reader r = { .opts = opts, .err = &err };
    opt_u32(&r, OPT_TOP, 1, &count);
    json_put_i64(args, "count", count);
    if (opt_given(opts, OPT_COLUMNS)) {
        json_put_bool(args, "metrics", true);
    }
    if (r.code != ERR_OK || list_open(opts, &format, &look, &err) != ERR_OK) {
        return output_fail(&err);
    }
    AUTO_JSON json_t *subject = announce_ranking(opts, look);
    if (matrix_report_best(look, args, &trials, &err) != ERR_OK) {
        return output_fail(&err);
    }
    commands_adapt(opts, format, trials);
    warn_unless_modelled(opts, json_array_get(trials, 0));
    if (json_object_get(json_array_get(trials, 0), "expected") == NULL
        && json_str(json_array_get(trials, 0), "cell") == NULL) {
        put_distances(trials); /* else they are not in the order of values */
    }
    int status =
        print_rows(opts, format, trials,
                   objective_is_of_logged_runs(subject) ? &logged_view : &best_view);
    say_findings(look, opts, format);
    return status;
}

/* Says where luck may have had a part in the result. */
static void say_luck(struct look *look, const char *sweep, const json_t *best)
{
    if (json_flag(best, "confirmed")) {
        output_say(
            "the value includes the first run, for which this trial was selected; "
            "`winnow table %s` has the results without it",
            sweep);
        return;
    }
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *likely = NULL;
    json_put_str(args, "sweep", sweep);
    json_put_bool(args, "expected", true);
    if (look_query(look, "best", args, &likely, NULL) != ERR_OK
        || json_object_get(likely, "expected") == NULL
        || json_equal(json_object_get(likely, "number"),
                      json_object_get(best, "number"))) {
        return;
    }
    output_say("this result may be lucky, because similar trials did worse: trial %lld "
               "is expected to be better (--expected); check with `winnow confirm %s`",
               (long long)json_int(likely, "number"), sweep);
}

static void say_files(const struct opts *opts, struct look *look, const json_t *best)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(ANSWER_BYTES_MAX);
    struct where where;
    where_resolve(opts, &where);
    kept_files_of_best(look, &where, best, arg_or_last(opts), &out);
    output_chatter(strbuf_cstr(&out));
}

/* One trial; of several objectives those that no other beats, as a table. */
static int best_found(const struct opts *opts, const json_t *args)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *best = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(ANSWER_BYTES_MAX);
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    if (list_open(opts, &format, &look, &err) != ERR_OK) {
        return output_fail(&err);
    }
    AUTO_JSON json_t *subject = announce_ranking(opts, look);
    if (matrix_report_best(look, args, &best, &err) != ERR_OK) {
        return output_fail(&err);
    }
    const json_t *first = json_is_array(best) ? json_array_get(best, 0) : best;
    commands_adapt(opts, format, best);
    warn_unless_modelled(opts, first);
    if (json_str(first, "cell") == NULL && trial_missed_fidelity(first) != NULL) {
        output_say(NO_FULL_TRIAL, trial_missed_fidelity(first),
                   json_num(first, "level"));
    } else if (json_str(first, "cell") == NULL
               && json_object_get(first, "missed") != NULL) {
        output_say(
            "no trial meets all constraints; this one has the smallest violation");
    }
    struct where where;
    where_resolve(opts, &where);
    kept_files_warn_of_best(look, &where, best, arg_or_last(opts));
    if (json_is_array(best)) {
        int status = print_rows(opts, format, best, &best_view);
        say_findings(look, opts, format);
        if (format == OUTPUT_TABLE && json_flag(first, "confirmed")) {
            say_luck(look, arg_or_last(opts), first);
        }
        return status;
    }
    if (format == OUTPUT_TABLE) {
        best_trial_print(look, args, best, &out);
        schedule_print(best, &out);
    } else {
        output_object(best, format, &out);
    }
    int status = output_flush_as(&out, format);
    if (format == OUTPUT_TABLE) {
        say_files(opts, look, best);
    }
    say_findings(look, opts, format);
    /* `confirm` can only repeat a sweep's trials, for its own objective. */
    if (format == OUTPUT_TABLE && !opt_given(opts, OPT_EXPECTED) && subject == NULL
        && !opt_given(opts, OPT_READ) && json_object_get(best, "schedule") == NULL) {
        say_luck(look, arg_or_last(opts), best);
    }
    return status;
}

static int cmd_best(const struct opts *opts)
{
    AUTO_JSON json_t *args = objective_args(opts, arg_or_last(opts));
    json_put_optional(args, "read", opts->values[OPT_READ]);
    if (opt_given(opts, OPT_EXPECTED)) {
        json_put_bool(args, "expected", true);
    }
    json_put_optional(args, "prefer", opts->values[OPT_PREFER]);
    if (opt_given(opts, OPT_COMMAND) || opt_given(opts, OPT_SOURCE)) {
        return best_command(opts, args);
    }
    if (opt_given(opts, OPT_TOP) && !opt_given(opts, OPT_PREFER)) {
        return best_list(opts, args);
    }
    if (opt_given(opts, OPT_COLUMNS)) {
        output_say("--columns needs -k, which prints a table");
        return err_exit_status(ERR_USAGE);
    }
    return best_found(opts, args);
}

/* clang-format off */

const struct verb cli_show = {
    .name = "show", .fn = cmd_show, .args = "[REF]", .args_max = 1,
    .options = OPTS(QUERY_OPTIONS, OPT_REVISIONS, DESCENDANTS_OPTIONS, OPT_QUIET),
    .says = { { OPT_DEPTH, DESCENDANTS_DEPTH }, { OPT_QUIET, LIST_QUIET } },
    .summary = "Show a sweep, or a trial with its attempts",
    .text = "REF is a sweep or a run. The default is the last sweep. --descendants also lists\n"
            "all runs below it, each after its parent. In CSV and TSV, REF is then the first\n"
            "of these rows.\n\n"
            REF_TEXT,
    .example = "  winnow show last/17\n"
               "  winnow show last/17 --descendants\n",
};

const struct verb cli_trials = {
    .name = "trials", .fn = cmd_trials, .args = "[SWEEP]", .args_max = 1,
    .options = OPTS(QUERY_OPTIONS, SEARCH_OPTIONS, OPT_STATE, OPT_METRIC, OPT_GOAL, OPT_ALL_METRICS,
                    LIST_OPTIONS),
    .says = { { OPT_QUIET, LIST_QUIET }, GOAL_HELP },
    .summary = "List or search the trials of a sweep",
    .text = TABLE_TEXT FILTER_TEXT LOGGED_TEXT REF_TEXT,
    .example = "  winnow trials last --state failed\n"
               "  winnow trials last --columns trial,lr,value,cause\n"
               "  winnow trials last --columns lr,val_loss,system/memory_peak_mb\n"
               "  winnow trials --filter 'params.lr < 0.01 and value > 0.9' --order-by 'value desc' -n 10\n"
               "  winnow trials -o csv >trials.csv\n",
};

const struct verb cli_best = {
    .name = "best", .fn = cmd_best, .args = "[SWEEP]", .args_max = 1,
    .options = OPTS(QUERY_OPTIONS, OPT_TOP, OPT_EXPECTED, OPT_PREFER, OPT_METRIC, OPT_GOAL,
                    OPT_READ, OPT_COMMAND, OPT_SOURCE, LIST_OPTIONS),
    .says = { { OPT_QUIET, LIST_QUIET }, GOAL_HELP },
    .summary = "Show the best trial of a sweep, or its Pareto front",
    .text = "-k shows the N best trials in a table. For a sweep with several objectives, it\n"
            "shows the Pareto front. --prefer selects one trial from the front: the best in\n"
            "the first objective among those that meet the conditions.\n\n"
            "If results are noisy, the best value is partly luck. --expected ranks trials by\n"
            "a model of all results, and `winnow confirm` repeats the best trials.\n"
            "--read ranks the stored curves as another `objective.read` would.\n\n"
            LOGGED_TEXT REF_TEXT,
    .example = "  winnow best last -k 10\n"
               "  winnow best last --expected\n"
               "  winnow best last --prefer 'latency < 20'\n"
               "  winnow best optuna-study --metric auc --goal max\n"
               "  winnow best last -o json\n",
};
/* clang-format on */
