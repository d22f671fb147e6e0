/* SPDX-License-Identifier: Apache-2.0 */
/* view_trials.c – renders the table of trials, with the most useful columns first. */
#include "cli/top/internal.h"

#include "base/json_reader.h"
#include "base/minmax.h"
#include "cli/io/interrupted.h"

#define CELL_BYTES_MAX ((size_t)4096)

static const struct table_column columns[] = {
    { "number", "trial", OUTPUT_TEXT, TABLE_KEY },
    { "phase", "state", OUTPUT_TEXT, TABLE_PLAIN },
    { "value", "value", OUTPUT_TEXT, TABLE_PLAIN },
    { "latest", "latest", OUTPUT_TEXT, TABLE_PLAIN },
    { "time", "time", OUTPUT_TEXT, TABLE_PLAIN },
    { "params.*", "", OUTPUT_TEXT, TABLE_PLAIN },
    { "agent", "agent", OUTPUT_TEXT, TABLE_PLAIN },
    { "cause", "cause", OUTPUT_TEXT, TABLE_LONG },
};

void top_time_text(const json_t *trial, int64_t now_ms, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    int64_t start = json_int(trial, "start_time");
    int64_t end = json_int(trial, "end_time");
    const char *state = json_text(trial, "state");
    if (start > 0 && strcmp(state, "queued") != 0
        && strcmp(state, "interrupted") != 0) {
        int64_t ms = json_int(trial, "duration_ms");
        ms = ms > 0 ? ms : (end > 0 ? end : now_ms) - start;
        strbuf_add(out, text, times_format_span(MAX_OF(ms, 0), text));
    }
}

enum style top_state_style(const char *state)
{
    static const struct {
        const char *state;
        enum style style;
    } styles[] = { { "running", STYLE_GOOD }, { "finished", STYLE_PLAIN },
                   { "failed", STYLE_BAD },   { "paused", STYLE_ODD },
                   { "waiting", STYLE_ODD },  { "interrupted", STYLE_ODD } };
    for (size_t i = 0; i < ARRAY_LEN(styles); i++) {
        if (strcmp(styles[i].state, state) == 0) {
            return styles[i].style;
        }
    }
    return STYLE_FAINT;
}

/* Copies of the first trials with the computed columns. New reference. */
static json_t *make_rows(const struct top_model *model, int64_t now_ms, size_t most)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(model->trials) && i < most; i++) {
        AUTO_STRBUF struct strbuf time = STRBUF_INIT(CELL_BYTES_MAX);
        json_t *row = json_copy(json_array_get(model->trials, i));
        top_time_text(row, now_ms, &time);
        latest_show(row);
        json_put_str(row, "time", strbuf_cstr(&time));
        if (json_text(row, "phase")[0] == '\0') {
            json_put_str(row, "phase", json_text(row, "state"));
        }
        if (json_array_size(model->agents) <= 1) {
            json_put_str(row, "agent", "");
        }
        json_push(rows, row);
    }
    return rows;
}

static void put_cell(
    struct canvas *out, struct strip at, bool right, enum style style, const char *s)
{
    if (right) {
        canvas_put_right(out, at, style, s);
    } else {
        canvas_put(out, at, style, s);
    }
}

static void draw_column(const struct top_model *model,
                        const struct table_field *field,
                        const json_t *rows,
                        struct strip at,
                        struct canvas *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(CELL_BYTES_MAX);
    size_t place = 0;
    const json_t *best = json_object_get(top_model_sweep(model, &place), "best");
    bool is_value = strcmp(field->path, "value") == 0;
    bool right =
        is_value || strcmp(field->path, "time") == 0 || json_is_number(field->first);
    put_cell(out, at, right, STYLE_TITLE, field->title);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const json_t *value = output_value_at(row, field->path);
        enum style style = strcmp(field->path, "phase") == 0
                               ? top_state_style(json_text(row, "state"))
                               : STYLE_PLAIN;
        if (is_value && json_equal(best, value) != 0) {
            style = STYLE_GOOD;
        }
        at.row++;
        strbuf_reset(&text);
        output_cell(value, &text);
        put_cell(out, at, right, style, strbuf_cstr(&text));
    }
}

void top_view_trials(const struct top_model *model,
                     int64_t now_ms,
                     struct strip at,
                     int rows,
                     struct canvas *out)
{
    AUTO_JSON json_t *trials = make_rows(model, now_ms, (size_t)rows);
    AUTO_STRBUF struct strbuf omitted = STRBUF_INIT(CELL_BYTES_MAX);
    AUTO_TABLE struct table table = { .columns = columns,
                                      .columns_len = ARRAY_LEN(columns),
                                      .overflow = TABLE_CUT_COLUMNS,
                                      .width = at.width > 0 ? (size_t)at.width : 1 };
    int end = at.col + at.width;
    size_t len = 0;
    table_learn(&table, trials);
    AUTO_FREE struct table_field **fields = table_layout(&table, &len, &omitted);
    canvas_paint(out, at, STYLE_TITLE);
    for (size_t i = 0; i < len && json_array_size(trials) > 0; i++) {
        at.width = (int)fields[i]->shown;
        draw_column(model, fields[i], trials, at, out);
        at.col += at.width + TABLE_GAP;
    }
    if (json_array_size(model->trials) == 0) {
        canvas_put(out, (struct strip){ at.row + 1, 1, end - 1 }, STYLE_FAINT,
                   model->filter != NULL ? "no trial matches the filter"
                                         : "no trials yet");
    } else if ((int)model->row < rows) {
        canvas_paint(out, (struct strip){ at.row + 1 + (int)model->row, 0, end },
                     STYLE_CHOSEN);
    }
}
