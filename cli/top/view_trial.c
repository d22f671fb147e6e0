/* SPDX-License-Identifier: Apache-2.0 */
/* view_trial.c – renders one trial: its parameters, learning curve and log. */
#include "cli/top/internal.h"

#include "base/json_reader.h"
#include "base/printable.h"
#include "cli/io/output.h"

#define TEXT_BYTES_MAX ((size_t)64 * 1024)
/* A line of the log that never ends, as of a program that redraws it. */
#define LINES_BYTES_MAX ((size_t)1024 * 1024)

static void draw_headline(const struct top_model *model,
                          int64_t now_ms,
                          struct strip at,
                          struct canvas *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    const json_t *trial = model->open.trial;
    const char *state = json_text(trial, "state");
    int used = canvas_putf(out, at, STYLE_TITLE, "trial %lld  ",
                           (long long)model->open.number);
    at = (struct strip){ at.row, at.col + used, at.width - used };
    used = canvas_putf(out, at, top_state_style(state), "%s  ", state);
    at = (struct strip){ at.row, at.col + used, at.width - used };
    if (json_object_get(trial, "value") != NULL) {
        strbuf_adds(&text, "value ");
        output_cell(json_object_get(trial, "value"), &text);
        strbuf_adds(&text, "  ");
    }
    top_time_text(trial, now_ms, &text);
    if (model->open.attempt > 1) {
        strbuf_addf(&text, "  attempt %lld", (long long)model->open.attempt);
    }
    strbuf_addf(&text, "  %s  %s", json_text(trial, "agent"),
                json_text(trial, "cause"));
    canvas_put(out, at, STYLE_PLAIN, strbuf_cstr(&text));
}

/* Wraps the parameters over at most `rows` rows; returns the number used. */
static int
draw_params(const json_t *trial, struct strip at, int rows, struct canvas *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    json_t *params = json_object_get(trial, "params");
    const char *name = NULL;
    const json_t *value = NULL;
    int first = at.row;
    int col = 0;
    json_object_foreach(params, name, value)
    {
        strbuf_reset(&text);
        output_clean(name, &text);
        strbuf_addc(&text, '=');
        output_cell(value, &text);
        int width = (int)display_width(strbuf_str(&text));
        if (col > 0 && col + width > at.width) {
            col = 0;
            at.row++;
        }
        if (at.row - first >= rows) {
            break;
        }
        struct strip place = { at.row, at.col + col, at.width - col };
        col += canvas_put(out, place, STYLE_PLAIN, strbuf_cstr(&text)) + 2;
    }
    return col > 0 ? at.row - first + 1 : at.row - first;
}

/* The offset of the last `lines` lines. A final newline does not start a line. */
static size_t back(struct str text, size_t lines)
{
    size_t at = text.len;
    at -= at > 0 && text.ptr[at - 1] == '\n' ? 1 : 0;
    while (at > 0) {
        if (text.ptr[at - 1] == '\n' && lines-- <= 1) {
            return at;
        }
        at--;
    }
    return 0;
}

static void
draw_log(const struct top_open *open, struct strip at, int rows, struct canvas *out)
{
    AUTO_STRBUF struct strbuf plain = STRBUF_INIT(LINES_BYTES_MAX);
    struct str text = strbuf_str(&open->log);
    if (open->above > 0) {
        text = str_sub(text, 0, back(text, open->above));
    }
    size_t from = back(text, (size_t)rows);
    printable_add_plain(str_sub(text, from, text.len), &plain);
    struct str rest = strbuf_str(&plain);
    struct str line = {};
    for (int i = 0; i < rows && str_split_next(&rest, '\n', &line); i++) {
        AUTO_FREE char *owned = mem_strndup(line.ptr, line.len);
        canvas_put(out, at, STYLE_PLAIN, owned);
        at.row++;
    }
    if (open->log.len == 0) {
        canvas_put(out, at, STYLE_FAINT, "no output yet");
    }
}

void top_view_trial(const struct top_model *model, int64_t now_ms, struct canvas *out)
{
    const struct top_open *open = &model->open;
    struct strip at = { 1, 1, out->cols - 2 };
    int end = out->rows - 1;
    draw_headline(model, now_ms, at, out);
    at.row++;
    at.row += draw_params(open->trial, at, end / 6 + 1, out);
    struct char_plot plot = { .row = at.row,
                              .col = 0,
                              .rows = end >= 12 ? end / 3 : 0,
                              .cols = out->cols - 1,
                              .points = &open->points,
                              .unit = "step" };
    plot_draw(out, &plot);
    at.row += plot.rows;
    canvas_paint(out, (struct strip){ at.row, 0, out->cols }, STYLE_TITLE);
    if (open->above > 0) {
        canvas_putf(out, at, STYLE_TITLE, "log, scrolled up %zu lines (End: follow)",
                    open->above);
    } else {
        canvas_put(out, at, STYLE_TITLE, "log, following");
    }
    at.row++;
    draw_log(open, at, end - at.row, out);
}
