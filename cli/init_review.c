/* SPDX-License-Identifier: Apache-2.0 */
/* init_review.c – shows what `winnow init` chose, and lets the user change it. */
#include "cli/init_review.h"

#include <stdio.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "cli/io/output.h"
#include "cli/io/prompt.h"
#include "cli/offer.h"
#include "cli/term/progress.h"
#include "client/plan/plan.h"
#include "core/reduce.h"

/* For a screen of 24 lines. */
enum {
    METRICS_SHOWN = 6,
    ROWS_SHOWN = 13,       /* metrics and settings */
    CANDIDATES_SHOWN = 18, /* if only the objective is asked */
    VALUE_CHARS = 8,
    CELL_CHARS_MAX = 24
};

static const char help[] =
    "Type numbers to pick or tick; a range as `N 0.01..0.1` or `N a,b,c`; min or max\n"
    "for the goal; last, best or mean10 for the value that counts; `trials 30` or\n"
    "`time 2h` for the budget; `all` to list everything.\n";

struct review {
    struct infer_input input;
    struct infer_result *draft;
    /* The first draft fixes the numbers: its metrics, and then its settings. */
    json_t *metrics; /* as in the draft */
    json_t *items;   /* names of metrics and flags of settings */
    json_t *kept;    /* answers that `input` points to */
    bool shows_all;
    bool is_brief;   /* the sweep starts next */
    bool is_sampled; /* the trial had a value that is not the program's default */
};

static void review_fini(struct review *review)
{
    json_decref(review->metrics);
    json_decref(review->items);
    json_decref(review->kept);
}

static void number_items(struct review *review)
{
    const char *key = NULL;
    json_t *row = NULL;
    review->metrics = json_copy(review->draft->metrics);
    review->items = json_array();
    const struct sweep_spec *spec = review->draft->spec;
    for (size_t i = 0; spec != NULL && i < spec->space->len; i++) {
        review->is_sampled |= !spec->space->params[i].has_guess;
    }
    json_object_foreach(review->metrics, key, row)
    {
        json_push(review->items, json_string(key));
    }
    for (int rank = 0; rank < SETTING_RANK_NR; rank++) {
        json_object_foreach(review->draft->settings, key, row)
        {
            if (json_int(row, "rank") == rank) {
                json_push(review->items, json_string(key));
            }
        }
    }
}

static const char *item_at(const struct review *review, size_t index)
{
    return json_string_value(json_array_get(review->items, index));
}

/* NULL for a metric. */
static const json_t *setting_at(const struct review *review, size_t index)
{
    return index >= json_object_size(review->metrics)
               ? json_object_get(review->draft->settings, item_at(review, index))
               : NULL;
}

static bool is_ticked(const json_t *setting)
{
    return setting != NULL && json_int(setting, "rank") == SETTING_SEARCHED;
}

static bool is_objective(const struct review *review, const char *metric)
{
    return strcmp(metric, text_or(infer_result_metric(review->draft), "")) == 0;
}

/* ---- the screen ---- */

/* Prints one line, cut to the screen's width unless the user asked for all. */
static void PRINTF_LIKE(2, 3)
    print_line(const struct review *review, const char *fmt, ...)
{
    AUTO_STRBUF struct strbuf raw = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf clean = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    va_list args;
    va_start(args, fmt);
    strbuf_addv(&raw, fmt, args);
    va_end(args);
    output_clean(strbuf_cstr(&raw), &clean);
    struct str line = strbuf_str(&clean);
    while (str_ends(line, STR_LIT(" "))) {
        line.len--;
    }
    size_t columns = progress_width() - 1;
    bool is_cut = !review->shows_all && display_width(line) > columns;
    line = is_cut ? display_head(line, columns - 1) : line;
    (void)fprintf(stderr, "%.*s%s\n", STR_ARG(line), is_cut ? "…" : "");
}

/* The width of a column of these rows; a NULL member stands for their keys. */
static int column_width(json_t *rows, const char *member)
{
    const char *key = NULL;
    json_t *row = NULL;
    size_t width = 0;
    json_object_foreach(rows, key, row)
    {
        size_t len = strlen(member != NULL ? json_text(row, member) : key);
        if (len > width && len <= CELL_CHARS_MAX
            && json_int(row, "rank") != SETTING_OTHER) {
            width = len;
        }
    }
    return (int)width;
}

static void show_objective(const struct review *review, const char *name)
{
    const struct infer_result *draft = review->draft;
    const json_t *row = json_object_get(draft->metrics, name);
    const char *read = text_or(review->input.read, json_text(row, "read"));
    bool is_mean = str_starts(str_from(read), STR_LIT("mean"));
    const char *best = draft->max ? "max" : "min";
    const json_t *value =
        json_object_get(row, strcmp(read, "best") == 0 ? best : "value");
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    if (is_mean) {
        strbuf_addf(&text, ", averaged over the last %s steps", read + strlen("mean"));
    } else if (json_int(row, "count") != 1 || draft->is_cut_short) {
        strbuf_addf(&text, " at the %s step", read);
    }
    if (value != NULL) {
        strbuf_adds(&text, is_mean              ? " (latest "
                           : review->is_sampled ? " (one sample gave "
                                                : " (now ");
        output_cell(value, &text);
        strbuf_addc(&text, ')');
    } else if (review->input.is_tried) {
        strbuf_adds(&text, " (no value was read yet)");
    }
    print_line(&(struct review){ .shows_all = true }, "%s %s%s.%s%s",
               draft->max ? "Maximise" : "Minimise", name, strbuf_cstr(&text),
               draft->is_metric_known || !review->is_brief ? ""
                                                           : " The metric is a guess.",
               draft->is_goal_known ? "" : " The goal is a guess.");
}

/* Numbers are for answers. Owned. */
static char *number_of(const struct review *review, size_t index)
{
    return review->kept != NULL ? mem_printf("%zu ", index + 1) : mem_strdup("");
}

static void show_metric(const struct review *review, size_t index)
{
    const char *name = item_at(review, index);
    const json_t *row = json_object_get(review->metrics, name);
    bool chosen = is_objective(review, name);
    bool is_guess = !review->draft->is_metric_known;
    struct str line = str_from(json_text(row, "line"));
    AUTO_STRBUF struct strbuf value = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    if (json_object_get(row, "value") != NULL) {
        output_cell(json_object_get(row, "value"), &value);
        line =
            line.len > progress_width() / 2 ? metric_source_excerpt(name, line) : line;
    }
    AUTO_FREE char *number = number_of(review, index);
    print_line(review, "%4s(%c)%c %-*s  %-*s  %.*s", number, chosen ? '*' : ' ',
               chosen && is_guess ? '?' : ' ', column_width(review->metrics, NULL),
               name, review->input.is_tried ? VALUE_CHARS : 0, strbuf_cstr(&value),
               STR_ARG(line));
}

static void show_setting(const struct review *review, size_t index)
{
    const json_t *row = setting_at(review, index);
    json_t *rows = review->draft->settings;
    AUTO_FREE char *number = number_of(review, index);
    if (json_flag(row, "unreachable")) {
        print_line(review, "%4s -   %-*s  %s", number, column_width(rows, "name"),
                   json_text(row, "name"), json_text(row, "note"));
        return;
    }
    const char *value = json_text(row, "default");
    AUTO_FREE char *now = mem_printf(value[0] != '\0' ? "now %s" : "%s", value);
    print_line(review, "%4s%s%c %-*s  %-*s  %-9s  %s", number,
               is_ticked(row) ? "[x]" : "[ ]", json_flag(row, "guess") ? '?' : ' ',
               column_width(rows, "name"), json_text(row, "name"),
               column_width(rows, "range"), json_text(row, "range"), now,
               json_text(row, "note"));
}

/* Returns the number of lines after the first. */
static size_t show_isolation(const struct review *review)
{
    const struct infer_result *draft = review->draft;
    bool is_guess = (draft->shared_file != NULL || draft->is_cut_short)
                    && review->input.isolation == ISOLATION_AUTO;
    print_line(review, "Files%c %s", is_guess ? '?' : ':',
               draft->is_in_place ? "trials run in place, one at a time"
               : draft->is_alone
                   ? "trials run one at a time, in copies for the config file"
                   : "each trial runs in its own copy of the project");
    if (draft->shared_file == NULL && draft->too_large != NULL) {
        print_line(review, "       '%s' has too many files for a copy.",
                   draft->too_large);
        print_line(
            review,
            "       To isolate trials, move it out of the project and link to it.");
        return 2;
    }
    if (draft->shared_file == NULL) {
        return 0;
    }
    print_line(&(struct review){ .shows_all = true }, "       all would write %s",
               draft->shared_file);
    print_line(review, "       %s",
               !draft->is_alone ? "Type `alone` to run one at a time."
               : review->kept != NULL
                   ? "Type `parallel` if its name varies, or it is written only once."
                   : "For parallel trials, see the comment in the sweep file.");
    return 2;
}

static void show_cost(const struct review *review, const struct sweep_spec *spec)
{
    uint64_t cells = review->draft->cells;
    struct point_count points = preview_count_points(spec->space);
    points.len /= cells;
    uint64_t trials = cells * preview_count_trials(spec, points);
    uint64_t runs = trials * spec->repeats.most;
    uint64_t slots = offer_capacity_here(&spec->run.resources);
    slots = spec->run.parallel > 0 ? MIN_OF(slots, spec->run.parallel) : slots;
    int64_t each_ms = json_int(json_array_get(review->input.reports, 0), "ran_ms");
    int64_t total_ms = slots > 0 ? each_ms * (int64_t)((runs + slots - 1) / slots) : 0;
    int64_t limit_ms = spec->budget.time_ms;
    bool is_cut_short = review->draft->is_cut_short;
    char span[NUM_TEXT_SIZE];
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    if (trials > 0) {
        strbuf_addf(&text, "%s%llu ", limit_ms > 0 ? "up to " : "",
                    (unsigned long long)trials);
    }
    strbuf_adds(&text, trials == 1 ? "trial" : "trials");
    if (runs > trials) {
        strbuf_addf(&text, " in %llu runs", (unsigned long long)runs);
    }
    if (each_ms > 0) {
        times_format_span(each_ms, span);
        strbuf_addf(&text, " of %s%s", is_cut_short ? "at least " : "", span);
    }
    if (limit_ms > 0) {
        num_format_duration_ms(limit_ms, span);
        strbuf_addf(&text, " within %s", span);
    } else if (total_ms > 0) {
        times_format_span(total_ms, span);
        strbuf_addf(&text, ": %s %s here%s", is_cut_short ? "at least" : "about", span,
                    spec->stop.len > 0 ? ", unless pruned" : "");
    }
    print_line(review, "Run %s.", strbuf_cstr(&text));
}

/* Gives a row to each chosen item, and to likely ones while there is room. One line
 * names the rest. Returns the number of rows. */
static size_t
show_items(const struct review *review, size_t from, size_t to, size_t room)
{
    AUTO_STRBUF struct strbuf rest = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    size_t shown = 0;
    for (size_t i = from; i < to; i++) {
        const json_t *setting = setting_at(review, i);
        const char *name = text_or(json_str(setting, "name"), item_at(review, i));
        bool chosen = setting != NULL ? is_ticked(setting) : is_objective(review, name);
        if (review->shows_all || chosen
            || (shown < room && json_int(setting, "rank") < SETTING_UNLIKELY)) {
            (setting != NULL ? show_setting : show_metric)(review, i);
            shown++;
        } else {
            AUTO_FREE char *number = number_of(review, i);
            strbuf_addf(&rest, "%s%s%s", rest.len > 0 ? ", " : "", number, name);
        }
    }
    if (rest.len > 0) {
        print_line(review, "         Also: %s", strbuf_cstr(&rest));
    }
    return shown;
}

static void show_searched(const struct review *review)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const char *flag = NULL;
    json_t *row = NULL;
    json_object_foreach(review->draft->settings, flag, row)
    {
        if (is_ticked(row)) {
            strbuf_addf(&text, "%s%s %s%s", text.len > 0 ? "; " : "",
                        json_text(row, "name"), json_text(row, "range"),
                        json_flag(row, "guess") ? " (a guess)" : "");
        }
    }
    if (text.len > 0) {
        print_line(&(struct review){ .shows_all = true }, "Search %s.",
                   strbuf_cstr(&text));
    }
}

static void show(const struct review *review)
{
    const char *objective = infer_result_metric(review->draft);
    size_t metrics = json_object_size(review->metrics);
    if (review->draft->is_cut_short) {
        print_line(review,
                   "The trial was cut short: later metrics and files are not known.");
    }
    size_t room = ROWS_SHOWN - show_isolation(review);
    if (objective != NULL) {
        show_objective(review, objective);
    } else {
        print_line(review, "No objective was found. Use %s%s.",
                   review->input.is_tried ? "" : "--try, or ",
                   review->kept != NULL ? "`min METRIC` or `max METRIC`"
                                        : "--minimize METRIC or --maximize METRIC");
    }
    if (!review->is_brief) {
        room -= show_items(review, 0, metrics, METRICS_SHOWN);
        print_line(review, "Settings to search (? marks a guess)");
        show_items(review, metrics, json_array_size(review->items), room);
    } else {
        show_searched(review);
    }
    for (size_t i = 0; i < json_array_size(review->draft->notes); i++) {
        print_line(&(struct review){ .shows_all = true }, "%s",
                   json_string_value(json_array_get(review->draft->notes, i)));
    }
    if (review->draft->spec != NULL) {
        show_cost(review, review->draft->spec);
    }
}

void init_review_show(struct infer_input input,
                      struct infer_result *draft,
                      bool is_brief)
{
    CLEANUP(review_fini)
    struct review review = { .input = input, .draft = draft, .is_brief = is_brief };
    number_items(&review);
    show(&review);
}

/* ---- answers ---- */

static const char *keep(struct review *review, struct str text)
{
    json_t *copy = json_stringn(text.ptr, text.len);
    json_push(review->kept, copy);
    return json_string_value(copy);
}

static struct str next_word(struct str *rest, char separator)
{
    struct str word = str_sub(*rest, 0, str_chr(*rest, separator));
    *rest = str_trim(str_sub(*rest, word.len + 1, SIZE_MAX));
    return word;
}

/* What an answer begins with. */
#define ANSWER                                                                         \
    "$|(trials|time) +\\d|(\\d+|min|max|last|best|mean\\d+|all|alone|parallel)( +[^ "  \
    ",.]|$)"

/* Takes the text up to the next answer. Spaces after `,` and `..` do not end it. */
static const char *take_argument(struct review *review, struct str *rest)
{
    struct pattern_match match = { .whole = *rest };
    if (finds("^(" ANSWER ")", *rest)) {
        return NULL;
    }
    if (json_object_get(review->metrics, keep(review, *rest)) == NULL) {
        find("^.*?[^ ,.](?= +(" ANSWER "|\\d+,))", *rest, &match);
    }
    *rest = str_trim(str_sub(*rest, match.whole.len, SIZE_MAX));
    return keep(review, match.whole);
}

/* The goal and the reading of one metric say nothing about another. */
static void pick_metric(struct review *review, const char *metric)
{
    if (!is_objective(review, metric)) {
        review->input.has_goal = false;
        review->input.read = NULL;
    }
    review->input.metric = metric;
}

static enum err_code
tick(struct review *review, size_t index, const char *range, struct err *err)
{
    const json_t *row = setting_at(review, index);
    const char *name = json_text(row, "name");
    if (json_flag(row, "unreachable")) {
        return err_set(err, ERR_USAGE, "%s cannot be searched: %s", name,
                       json_text(row, "note"));
    }
    if (range == NULL && json_text(row, "range")[0] == '\0') {
        return err_set(err, ERR_USAGE,
                       "%s needs values, as `%zu LOW..HIGH` or `%zu a,b,c`", name,
                       index + 1, index + 1);
    }
    json_put(review->input.settings, item_at(review, index),
             range != NULL ? json_string(range) : json_boolean(!is_ticked(row)));
    return ERR_OK;
}

static enum err_code
read_trials(struct review *review, struct str text, struct err *err)
{
    uint64_t trials = 0;
    if (num_parse_u64(text, &trials) != ERR_OK || trials == 0 || trials > UINT32_MAX) {
        return err_set(err, ERR_USAGE, "expected a number of trials, as `trials 30`");
    }
    review->input.trials = (uint32_t)trials;
    return ERR_OK;
}

static enum err_code read_time(struct review *review, struct str text, struct err *err)
{
    int64_t *ms = &review->input.time_ms;
    return num_parse_duration_ms(text, ms) == ERR_OK && *ms > 0
               ? ERR_OK
               : err_set(err, ERR_USAGE,
                         "expected a duration, as `time 2h` or `time 30m`");
}

static enum err_code
read_answer(struct review *review, struct str *rest, struct err *err)
{
    bool is_list = finds("^\\d+,", *rest);
    const char *word = keep(review, next_word(rest, is_list ? ',' : ' '));
    int64_t number = 0;
    enum objective_read read;
    if (num_parse_i64(str_from(word), &number) == ERR_OK) {
        size_t index = (size_t)number - 1;
        if (index >= json_array_size(review->items)) {
            return err_set(err, ERR_USAGE, "there is no number %s", word);
        }
        if (setting_at(review, index) != NULL) {
            return tick(review, index, is_list ? NULL : take_argument(review, rest),
                        err);
        }
        pick_metric(review, item_at(review, index));
    } else if (strcmp(word, "min") == 0 || strcmp(word, "max") == 0) {
        const char *metric = take_argument(review, rest);
        if (metric != NULL) {
            pick_metric(review, metric);
        }
        review->input.has_goal = true;
        review->input.max = strcmp(word, "max") == 0;
    } else if (objective_read_parse(word, &read)) {
        review->input.read = word;
    } else if (strcmp(word, "trials") == 0) {
        return read_trials(review, next_word(rest, ' '), err);
    } else if (strcmp(word, "time") == 0) {
        return read_time(review, next_word(rest, ' '), err);
    } else if (strcmp(word, "alone") == 0) {
        review->input.isolation = ISOLATION_ALONE;
    } else if (strcmp(word, "parallel") == 0) {
        review->input.isolation = ISOLATION_COPIES;
    } else if (strcmp(word, "all") == 0) {
        review->shows_all = true;
    } else {
        return err_set(
            err, ERR_USAGE,
            "'%.20s' is not a number, min, max, last, best, trials, time or all", word);
    }
    return ERR_OK;
}

/* Changes the review only in part if it fails. */
static enum err_code apply(struct review *review, struct str line, struct err *err)
{
    CLEANUP(infer_result_fini) struct infer_result next = { .text = NULL };
    if (!str_is_utf8(line)) {
        return err_set(err, ERR_USAGE, "the answer is not UTF-8");
    }
    review->input.settings = review->input.settings != NULL
                                 ? json_copy(review->input.settings)
                                 : json_object();
    json_push(review->kept, review->input.settings);
    while (line.len > 0) {
        if (read_answer(review, &line, err) != ERR_OK) {
            return err->code;
        }
    }
    if (infer_sweep_file(review->input, NULL, &next, err) != ERR_OK) {
        return err->code;
    }
    if (review->input.metric != NULL && infer_result_metric(&next) == NULL) {
        return err_set(err, ERR_USAGE, "the trial did not report '%s'",
                       review->input.metric);
    }
    infer_result_fini(review->draft);
    *review->draft = next;
    next = (struct infer_result){ .text = NULL };
    return ERR_OK;
}

static bool has_ticks(const struct review *review)
{
    for (size_t i = 0; i < json_array_size(review->items); i++) {
        if (is_ticked(setting_at(review, i))) {
            return true;
        }
    }
    return review->draft->has_ranges; /* they may be only seeds */
}

/* What must be answered before the draft can be accepted; NULL: nothing. */
static const char *open_question(const struct review *review)
{
    if (!has_ticks(review)) {
        return "Nothing is ticked. Search which> ";
    }
    return infer_result_metric(review->draft) != NULL && !review->draft->is_goal_known
               ? "Is lower or higher better? Type min or max> "
               : NULL;
}

static void ask_everything(const struct review *review)
{
    show(review);
    (void)fputs(help, stderr);
}

static void ask_objective(const struct review *review)
{
    size_t metrics = json_object_size(review->metrics);
    print_line(review, "Which of these is the objective?");
    show_items(review, 0, metrics, CANDIDATES_SHOWN);
    show_objective(review, infer_result_metric(review->draft));
    print_line(review, "Type its number, and min or max for its goal, as `2 max`.");
    print_line(
        review,
        "If it is not here, press Ctrl-C, and name it with --minimize or --maximize.");
}

enum err_code
init_review_ask(struct infer_input input, struct infer_result *draft, struct err *err)
{
    CLEANUP(review_fini)
    struct review review = { .input = input, .draft = draft, .kept = json_array() };
    number_items(&review);
    prompt_discard_input();
    for (bool is_changed = true;;) {
        if (is_changed) {
            (input.is_reviewed ? ask_everything : ask_objective)(&review);
        }
        const char *question = open_question(&review);
        AUTO_FREE char *line = prompt_ask(text_or(question, "Enter accepts> "));
        if (line == NULL) {
            return has_ticks(&review)
                       ? ERR_OK
                       : err_set(err, ERR_INVALID,
                                 "nothing is ticked, so no file was written");
        }
        bool accepts = finds("(?i)^(y|yes)?$", str_from(line));
        struct err why = {};
        struct review changed = review;
        changed.shows_all = false;
        is_changed = !accepts && apply(&changed, str_from(line), &why) == ERR_OK;
        if (is_changed) {
            review = changed;
            (void)fputc('\n', stderr);
        } else if (!accepts) {
            output_say("%s", why.msg);
        }
        /* One answer settles the objective. */
        bool is_short = !input.is_reviewed && !review.shows_all;
        if ((accepts || (is_changed && is_short)) && open_question(&review) == NULL) {
            review.input.is_confirmed = true;
            enum err_code code = infer_sweep_file(review.input, NULL, draft, err);
            if (code == ERR_OK && is_short) {
                init_review_show(review.input, draft, true);
            }
            return code;
        }
        is_changed &= !is_short;
    }
}
