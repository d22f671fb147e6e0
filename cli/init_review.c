/* SPDX-License-Identifier: Apache-2.0 */
/* init_review.c – shows what `winnow init` chose, and lets the user change it. */
#include "cli/init_review.h"

#include <stdio.h>

#include "base/json_reader.h"
#include "cli/io/output.h"
#include "cli/io/prompt.h"
#include "core/reduce.h"

/* For a screen of 24 lines and 80 columns. */
enum {
    COLUMNS = 79,
    METRICS_SHOWN = 4,
    ROWS_SHOWN = 14, /* metrics and settings */
    CELL_CHARS_MAX = 24
};

static const char help[] =
    "Type numbers to pick or tick; a range as `N 0.01..0.1` or `N a,b,c`; min or max\n"
    "for the goal; last, best or mean10 for the value that counts.\n";

struct review {
    struct infer_input input;
    struct infer_result *draft;
    /* The first draft fixes the numbers: its metrics, and then its settings. */
    json_t *metrics; /* as in the draft */
    json_t *items;   /* names of metrics and flags of settings */
    json_t *kept;    /* answers that `input` points to */
    bool shows_all;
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
    bool is_cut = !review->shows_all && str_chars(line) > COLUMNS;
    line = is_cut ? str_head(line, COLUMNS - 1) : line;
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

/* Returns the number of metrics shown. */
static size_t show_objective(const struct review *review)
{
    const struct infer_result *draft = review->draft;
    const char *objective = infer_result_metric(draft);
    if (objective == NULL) {
        print_line(review, "Objective: none found. Use --try, or %s.",
                   review->kept != NULL ? "type `min METRIC` or `max METRIC`"
                                        : "--minimize METRIC or --maximize METRIC");
        return 0;
    }
    const char *read =
        text_or(review->input.read,
                json_text(json_object_get(draft->metrics, objective), "read"));
    bool is_guess = !draft->is_metric_known || draft->is_metric_a_choice;
    size_t shown = 0;
    print_line(review, "Objective (? marks a guess)");
    if (json_object_get(review->metrics, objective) == NULL) {
        print_line(review, "    (*)  %s", objective);
    }
    for (size_t i = 0; i < json_object_size(review->metrics); i++) {
        const char *name = item_at(review, i);
        const json_t *row = json_object_get(review->metrics, name);
        bool chosen = is_objective(review, name);
        if (i < METRICS_SHOWN || chosen || review->shows_all) {
            print_line(review, "%3zu (%c)%c %-*s  %-4s  %s", i + 1, chosen ? '*' : ' ',
                       chosen && is_guess ? '?' : ' ',
                       column_width(review->metrics, NULL), name,
                       chosen ? read : json_text(row, "read"), json_text(row, "line"));
            shown++;
        }
    }
    print_line(review, "       %c goal: %s", draft->is_goal_known ? ' ' : '?',
               draft->max ? "max (higher is better)" : "min (lower is better)");
    print_line(review, "       %c read: %s", draft->is_read_known ? ' ' : '?', read);
    return shown;
}

static void show_setting(const struct review *review, size_t index)
{
    const json_t *row = setting_at(review, index);
    json_t *rows = review->draft->settings;
    if (json_flag(row, "unreachable")) {
        print_line(review, "%3zu  -   %-*s  %s", index + 1, column_width(rows, "name"),
                   json_text(row, "name"), json_text(row, "note"));
        return;
    }
    const char *value = json_text(row, "default");
    AUTO_FREE char *now = mem_printf(value[0] != '\0' ? "now %s" : "%s", value);
    print_line(review, "%3zu %s%c %-*s  %-*s  %-9s  %s", index + 1,
               is_ticked(row) ? "[x]" : "[ ]", json_flag(row, "guess") ? '?' : ' ',
               column_width(rows, "name"), json_text(row, "name"),
               column_width(rows, "range"), json_text(row, "range"), now,
               json_text(row, "note"));
}

/* Returns the number of lines after the first. */
static size_t show_isolation(const struct review *review)
{
    const struct infer_result *draft = review->draft;
    bool is_guess =
        draft->shared_file != NULL && review->input.isolation == ISOLATION_AUTO;
    print_line(review, "Files%c %s", is_guess ? '?' : ':',
               draft->is_in_place ? "trials run in place, one at a time"
               : draft->is_alone
                   ? "trials run one at a time, in copies for the config file"
                   : "each trial runs in its own copy of the project");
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

static void show(const struct review *review)
{
    size_t rows = ROWS_SHOWN - show_isolation(review);
    size_t shown = show_objective(review);
    size_t len = json_array_size(review->items);
    print_line(review, "Settings to search");
    for (size_t i = json_object_size(review->metrics); i < len; i++) {
        const json_t *row = setting_at(review, i);
        if (review->shows_all || is_ticked(row)
            || (shown < rows && json_int(row, "rank") != SETTING_OTHER)) {
            show_setting(review, i);
            shown++;
        }
    }
    if (shown < len) {
        print_line(review, "         and %zu more%s", len - shown,
                   review->kept != NULL ? "; `all` lists them" : "");
    }
}

void init_review_show(struct infer_result *draft)
{
    CLEANUP(review_fini) struct review review = { .draft = draft };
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

static struct str next_word(struct str *rest)
{
    struct str word = str_sub(*rest, 0, str_chr(*rest, ' '));
    *rest = str_trim(str_sub(*rest, word.len, SIZE_MAX));
    return word;
}

/* Takes the rest of the line, unless that begins with another answer. */
static const char *take_argument(struct review *review, struct str *rest)
{
    if (finds("^($|(\\d+|min|max|last|best|mean\\d+|all|alone|parallel)( +[^ ,.]|$))",
              *rest)) {
        return NULL;
    }
    const char *argument = keep(review, *rest);
    *rest = STR_LIT("");
    return argument;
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
read_answer(struct review *review, struct str *rest, struct err *err)
{
    const char *word = keep(review, next_word(rest));
    int64_t number = 0;
    enum objective_read read;
    if (num_parse_i64(str_from(word), &number) == ERR_OK) {
        size_t index = (size_t)number - 1;
        if (index >= json_array_size(review->items)) {
            return err_set(err, ERR_USAGE, "there is no number %s", word);
        }
        if (setting_at(review, index) != NULL) {
            return tick(review, index, take_argument(review, rest), err);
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
    } else if (strcmp(word, "alone") == 0) {
        review->input.isolation = ISOLATION_ALONE;
    } else if (strcmp(word, "parallel") == 0) {
        review->input.isolation = ISOLATION_COPIES;
    } else if (strcmp(word, "all") == 0) {
        review->shows_all = true;
    } else {
        return err_set(err, ERR_USAGE,
                       "'%.20s' is not a number, min, max, last, best or all", word);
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
    return false;
}

enum err_code
init_review_ask(struct infer_input input, struct infer_result *draft, struct err *err)
{
    CLEANUP(review_fini)
    struct review review = { .input = input, .draft = draft, .kept = json_array() };
    number_items(&review);
    for (bool is_changed = true;;) {
        if (is_changed) {
            show(&review);
            (void)fputs(help, stderr);
        }
        bool is_complete = has_ticks(&review);
        AUTO_FREE char *line = prompt_ask(
            is_complete ? "Enter accepts> " : "Nothing is ticked. Search which> ");
        if (line == NULL) {
            return is_complete ? ERR_OK
                               : err_set(err, ERR_INVALID,
                                         "nothing is ticked, so no file was written");
        }
        if (line[0] == '\0' && is_complete) {
            review.input.is_confirmed = true;
            return infer_sweep_file(review.input, NULL, draft, err);
        }
        struct err why = { 0 };
        struct review changed = review;
        changed.shows_all = false;
        is_changed = line[0] != '\0' && apply(&changed, str_from(line), &why) == ERR_OK;
        if (is_changed) {
            review = changed;
            (void)fputc('\n', stderr);
        } else if (line[0] != '\0') {
            output_say("%s", why.msg);
        }
    }
}
