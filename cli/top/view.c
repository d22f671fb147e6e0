/* SPDX-License-Identifier: Apache-2.0 */
/* view.c – renders the header, the footer, sweeps, agents, failures and help. */
#include "cli/top/internal.h"

#include "base/json_reader.h"
#include "base/minmax.h"
#include "cli/io/output.h"
#include "core/cause.h"

#define TEXT_BYTES_MAX ((size_t)16 * 1024)

/* Narrower terminals get a shorter header and footer. */
#define COLS_FOR_WORDS 72

/* An agent prefetches attempts, so it may have more of them than slots. */
static int64_t busy_slots(const json_t *agent)
{
    int64_t slots = json_int(agent, "slots");
    int64_t attempts = json_int(agent, "running");
    return MIN_OF(attempts, slots);
}

/* ---- header and footer ---- */

static void draw_header(const struct top_model *model, struct canvas *out)
{
    struct strip at = { 0, 0, out->cols };
    int64_t slots = 0;
    int64_t busy = 0;
    for (size_t i = 0; i < json_array_size(model->agents); i++) {
        const json_t *agent = json_array_get(model->agents, i);
        bool here = json_flag(agent, "connected");
        slots += here ? json_int(agent, "slots") : 0;
        busy += busy_slots(agent);
    }
    AUTO_FREE char *text =
        model->disconnected ? mem_printf(" no response, retrying: %s ", model->error)
        : model->has_coordinator
            ? mem_printf(" %lld of %lld slots busy ", (long long)busy, (long long)slots)
            : mem_strdup(" no coordinator ");
    canvas_paint(out, at, STYLE_BAR);
    canvas_put_right(out, at, model->disconnected ? STYLE_BAD : STYLE_BAR, text);
    at.width -= (int)display_width(str_from(text));
    canvas_putf(out, at, STYLE_BAR,
                out->cols < COLS_FOR_WORDS ? " %s" : " winnow top  %s", model->place);
}

static const char *hints(const struct top_model *model, int cols)
{
    if (cols < COLS_FOR_WORDS && model->mode != TOP_HELP) {
        return model->mode == TOP_TRIAL ? "Esc back  ? keys  q quit"
                                        : "Enter open  / filter  ? keys  q quit";
    }
    if (model->mode == TOP_HELP) {
        return "any key goes back  q quit";
    }
    if (model->mode == TOP_TRIAL) {
        return "Esc back  ↑↓ log  r retry  ? keys  q quit";
    }
    return "↑↓ trial  Tab sweep  Enter open  / filter  s sort  ? all keys  q quit";
}

static void draw_footer(const struct top_model *model, struct canvas *out)
{
    struct strip at = { out->rows - 1, 0, out->cols };
    canvas_paint(out, at, STYLE_BAR);
    if (model->prompt == TOP_PROMPT_CONFIRM) {
        AUTO_FREE char *question = top_model_confirmation(model);
        canvas_putf(out, at, STYLE_ODD, " y/n  %s", question);
    } else if (model->prompt != TOP_PROMPT_NONE) {
        const char *what = model->prompt == TOP_PROMPT_FILTER ? "filter" : "order by";
        int used = canvas_putf(out, at, STYLE_BAR, " %s: ", what);
        /* Show the end of a long input. */
        struct str typed = strbuf_str(&model->typed);
        while (typed.len > 0 && (int)display_width(typed) > out->cols - used - 2) {
            size_t len = str_utf8_len(typed);
            typed = str_sub(typed, len > 0 ? len : 1, typed.len);
        }
        canvas_putf(out, (struct strip){ at.row, used, out->cols - used }, STYLE_BAR,
                    "%.*s▏", STR_ARG(typed));
    } else if (model->message != NULL) {
        canvas_putf(out, at, model->message_is_error ? STYLE_BAD : STYLE_GOOD, " %s",
                    model->message);
    } else {
        canvas_putf(out, at, STYLE_BAR, " %s", hints(model, out->cols));
    }
}

/* ---- sweeps ---- */

struct count_column {
    const char *state;
    int cols_min; /* of a terminal that has room for it */
};

static const struct count_column count_columns[] = {
    { "running", 60 }, { "finished", 60 }, { "failed", 60 },
    { "pruned", 78 },  { "queued", 90 },
};
#define COUNT_COLS 9
#define BEST_COLS  11
#define STATE_COLS 12

static int name_cols(int cols)
{
    int rest = cols - 1 - STATE_COLS - BEST_COLS;
    for (size_t i = 0; i < ARRAY_LEN(count_columns); i++) {
        rest -= cols >= count_columns[i].cols_min ? COUNT_COLS : 0;
    }
    return rest < 4 ? 4 : MIN_OF(40, rest);
}

/* One row, or with NULL the titles. */
static void draw_sweep(const json_t *sweep, int row, struct canvas *out)
{
    AUTO_STRBUF struct strbuf best = STRBUF_INIT(TEXT_BYTES_MAX);
    enum style style = sweep != NULL ? STYLE_PLAIN : STYLE_TITLE;
    const char *state = sweep != NULL ? json_text(sweep, "state") : "state";
    int name = name_cols(out->cols);
    canvas_put(out, (struct strip){ row, 1, name - 1 }, style,
               sweep != NULL ? json_text(sweep, "name") : "sweep");
    canvas_put(out, (struct strip){ row, 1 + name, STATE_COLS },
               sweep != NULL ? top_state_style(state) : style, state);
    struct strip at = { row, 1 + name + STATE_COLS, BEST_COLS - 1 };
    output_cell(json_object_get(sweep, "best"), &best);
    canvas_put_right(out, at, style, sweep != NULL ? strbuf_cstr(&best) : "best");
    at = (struct strip){ row, at.col + BEST_COLS - 1, COUNT_COLS };
    for (size_t i = 0; i < ARRAY_LEN(count_columns); i++) {
        const char *counted = count_columns[i].state;
        if (out->cols < count_columns[i].cols_min) {
            continue;
        }
        char count[NUM_TEXT_SIZE];
        (void)num_format_i64(top_sweep_count(sweep, counted), count);
        canvas_put_right(out, at, style, sweep != NULL ? count : counted);
        at.col += COUNT_COLS;
    }
}

static void
draw_sweeps(const struct top_model *model, int row, int rows, struct canvas *out)
{
    size_t at = 0;
    size_t len = json_array_size(model->sweeps);
    const json_t *chosen = top_model_sweep(model, &at);
    size_t first = at >= (size_t)rows ? at - (size_t)rows + 1 : 0;
    canvas_paint(out, (struct strip){ row, 0, out->cols }, STYLE_TITLE);
    draw_sweep(NULL, row, out);
    for (int i = 0; i < rows && first + (size_t)i < len; i++) {
        draw_sweep(json_array_get(model->sweeps, first + (size_t)i), row + 1 + i, out);
    }
    if (chosen != NULL) {
        struct strip strip = { row + 1 + (int)(at - first), 0, out->cols };
        canvas_paint(out, strip, STYLE_CHOSEN);
    } else {
        canvas_put(out, (struct strip){ row + 1, 1, out->cols - 1 }, STYLE_FAINT,
                   "no sweeps yet");
    }
}

/* Appends the throughput and the remaining time, if known. */
static void add_pace(const struct top_model *model,
                     const json_t *sweep,
                     int64_t now_ms,
                     struct strbuf *out)
{
    int64_t done =
        top_sweep_count(sweep, "finished") + top_sweep_count(sweep, "pruned");
    double rate = pace_rate(&model->trend.pace, now_ms);
    char text[NUM_TEXT_SIZE];
    if (strcmp(json_text(sweep, "state"), "running") != 0 || rate <= 0 || done == 0) {
        return;
    }
    strbuf_addf(out, rate < 10 ? ", %.1f a minute" : ", %.0f a minute", rate);
    int64_t left_ms = model->ends_ms - now_ms;
    if (left_ms >= MS_PER_S) {
        strbuf_add_str(out, STR_LIT(", "));
        strbuf_add(out, text, times_format_span(left_ms / 1000 * 1000, text));
        strbuf_add_str(out, STR_LIT(" left"));
    }
}

static void draw_headline(const struct top_model *model,
                          int64_t now_ms,
                          int row,
                          struct canvas *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    size_t at = 0;
    const json_t *sweep = top_model_sweep(model, &at);
    if (sweep == NULL) {
        return;
    }
    int64_t done =
        top_sweep_count(sweep, "finished") + top_sweep_count(sweep, "pruned");
    strbuf_addf(&text, "%lld", (long long)done);
    if (model->total > 0) {
        strbuf_addf(&text, " of %llu", (unsigned long long)model->total);
    }
    strbuf_adds(&text, " done");
    add_pace(model, sweep, now_ms, &text);
    const char *cause = json_text(sweep, "cause");
    if (strcmp(json_text(sweep, "state"), "running") == 0
        && !cause_json_is(sweep, CAUSE_DISK_FULL)) {
        /* The cause of the last resume is no longer relevant. */
        cause = json_text(sweep, "gpu_sharing");
    }
    strbuf_addf(&text, "%s%s", cause[0] != '\0' ? ": " : "", cause);
    canvas_put(out, (struct strip){ row, 1, out->cols - 2 }, STYLE_PLAIN,
               strbuf_cstr(&text));
}

/* ---- sidebar ---- */

static void draw_agent(const json_t *agent, struct strip at, struct canvas *out)
{
    const char *aside = json_text(agent, "aside");
    bool here = json_flag(agent, "connected");
    if (aside[0] != '\0' || !here) {
        canvas_putf(out, at, STYLE_ODD, "%s: %s%s", json_text(agent, "id"),
                    here ? "quarantined: " : "disconnected", here ? aside : "");
        return;
    }
    canvas_putf(out, at, STYLE_PLAIN, "%s: %lld of %lld slots, %lld of %lld CPUs",
                json_text(agent, "id"), (long long)busy_slots(agent),
                (long long)json_int(agent, "slots"),
                (long long)json_int(agent, "used_cpus"),
                (long long)json_int(agent, "cpus"));
}

/* Counts the failures with the same reason as failure i; 0 unless i is the first. */
static int same_reason(const json_t *failures, size_t i)
{
    const char *reason = json_text(json_array_get(failures, i), "reason");
    int same = 0;
    for (size_t k = 0; k < json_array_size(failures); k++) {
        bool is = strcmp(json_text(json_array_get(failures, k), "reason"), reason) == 0;
        if (is && k < i) {
            return 0;
        }
        same += is ? 1 : 0;
    }
    return same;
}

static void
draw_failures(const json_t *failures, struct strip at, int end, struct canvas *out)
{
    for (size_t i = 0; i < json_array_size(failures) && at.row < end; i++) {
        const json_t *failure = json_array_get(failures, i);
        int same = same_reason(failures, i);
        if (same > 0) {
            AUTO_FREE char *more =
                same > 1 ? mem_printf(" and %d more", same - 1) : NULL;
            canvas_putf(out, at, STYLE_BAD, "%lld%s failed: %s",
                        (long long)json_int(failure, "number"),
                        more != NULL ? more : "", json_text(failure, "reason"));
            at.row++;
        }
    }
}

/* Agents, and below them the newest failures. */
static void draw_sidebar(const struct top_model *model,
                         struct strip at,
                         int rows,
                         struct canvas *out)
{
    size_t agents = json_array_size(model->agents);
    size_t failures = json_array_size(model->failures);
    int end = at.row + rows;
    size_t most = failures > 0 ? (size_t)rows / 2 : (size_t)rows;
    for (size_t i = 0; i < agents && i < most; i++) {
        bool more = i + 1 == most && agents > most;
        if (more) {
            canvas_putf(out, at, STYLE_FAINT, "and %zu more agents", agents - i);
        } else {
            draw_agent(json_array_get(model->agents, i), at, out);
        }
        at.row++;
    }
    if (agents == 0 && model->has_coordinator) {
        canvas_put(out, at, STYLE_ODD, "no agent is connected");
        at.row++;
    }
    draw_failures(model->failures, at, end, out);
}

/* ---- the screen ---- */

static void draw_caption(const struct top_model *model, int row, struct canvas *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    strbuf_addf(&text, "trials, %s", top_model_sorted(model));
    if (model->tokens.len > 0) {
        strbuf_addf(&text, ", page %zu", model->tokens.len + 1);
    }
    if (model->filter != NULL) {
        strbuf_addf(&text, ", filter: %s", model->filter);
    }
    canvas_put(out, (struct strip){ row, 1, out->cols - 2 }, STYLE_FAINT,
               strbuf_cstr(&text));
}

static void
draw_sweep_view(const struct top_model *model, int64_t now_ms, struct canvas *out)
{
    struct top_layout layout =
        top_layout(out->rows, out->cols, json_array_size(model->sweeps));
    int row = 1;
    if (layout.sweeps > 0) {
        draw_sweeps(model, row, layout.sweeps, out);
        row += layout.sweeps + 1;
    }
    if (layout.headline > 0) {
        draw_headline(model, now_ms, row++, out);
    }
    if (layout.panel > 0) {
        struct char_plot plot = { .row = row,
                                  .rows = layout.panel,
                                  .cols = out->cols - layout.sidebar - 1,
                                  .points = &model->trend.best,
                                  .steps = true,
                                  .unit = "trials" };
        plot_draw(out, &plot);
        struct strip sidebar = { row, out->cols - layout.sidebar + 1,
                                 layout.sidebar - 2 };
        draw_sidebar(model, sidebar, layout.sidebar > 0 ? layout.panel : 0, out);
        row += layout.panel;
    }
    if (layout.caption > 0) {
        draw_caption(model, row++, out);
    }
    top_view_trials(model, now_ms, (struct strip){ row, 1, out->cols - 1 },
                    layout.trials, out);
}

static void draw_help(struct canvas *out)
{
    static const char *const lines[][2] = {
        { "↑ ↓ k j", "previous or next trial" },
        { "PgUp PgDn", "previous or next page; Home: first page" },
        { "Tab ← →", "switch to another sweep" },
        { "Enter", "the trial's learning curve and log; Esc goes back" },
        { "/", "filter trials, for example: state = 'failed'" },
        { "", "or: value < 0.1 and params.lr > 0.01; Ctrl-U clears" },
        { "s", "sort by newest, best, oldest, state" },
        { "o", "custom order, for example: params.lr desc" },
        { "p", "pause or resume the sweep" },
        { "x", "stop the sweep" },
        { "r", "retry the selected trial; R: all failed trials" },
        { "q", "quit; sweeps keep running" },
        { "", "" },
        { "", "For the filter syntax, see winnow trials --help." },
    };
    for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
        int row = (int)i + 2;
        if (row < out->rows - 1) {
            canvas_put(out, (struct strip){ row, 2, 10 }, STYLE_TITLE, lines[i][0]);
            canvas_put(out, (struct strip){ row, 13, out->cols - 13 }, STYLE_PLAIN,
                       lines[i][1]);
        }
    }
}

void top_view(const struct top_model *model, int64_t now_ms, struct canvas *out)
{
    if (model->mode == TOP_HELP) {
        draw_help(out);
    } else if (model->mode == TOP_TRIAL) {
        top_view_trial(model, now_ms, out);
    } else {
        draw_sweep_view(model, now_ms, out);
    }
    draw_header(model, out);
    draw_footer(model, out);
}
