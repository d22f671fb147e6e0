/* SPDX-License-Identifier: Apache-2.0 */
/* view.c – renders the records of a call's steps. */
#include "cli/workflow/workflow.h"

#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "cli/tables/tables.h"

/* 200 steps, each with its outputs and the end of a log. */
#define RESULT_BYTES_MAX ((size_t)64 * 1024 * 1024)

static void print_log(const char *log)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    struct str rest = str_trim(str_from(log));
    struct str line;
    while (rest.len > 0 && str_split_next(&rest, '\n', &line)) {
        AUTO_FREE char *text = mem_strndup(line.ptr, line.len);
        strbuf_adds(&out, "  | ");
        output_clean(text, &out);
        strbuf_addc(&out, '\n');
    }
    output_chatter(strbuf_cstr(&out));
}

/* What `winnow run` prints at the end of a sweep, without the tables. */
static void warn_of_sweep(const struct call *call, const struct call_step *step)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *sweep = NULL;
    struct err err = {};
    if (look_open(call->run.where, &look, &err) != ERR_OK
        || look_ask(look, "show", "ref", json_text(step->record, "run"), &sweep, &err)
               != ERR_OK) {
        return;
    }
    const struct final_report report = { .look = look,
                                         .where = call->run.where,
                                         .sweep = sweep };
    AUTO_STRBUF struct strbuf files = STRBUF_INIT(SIZE_MAX / 2);
    final_report_files(&report, &files);
    output_chatter(strbuf_cstr(&files));
    final_report_warn(&report);
}

static const char *state_of(const struct call_step *step)
{
    bool is_reused = step->state == STEP_FINISHED && json_flag(step->record, "reused");
    const json_t *request =
        json_object_get(json_object_get(step->record, "check"), "request");
    if (request != NULL && json_str(request, "closed_by") == NULL) {
        return "awaits approval";
    }
    return is_reused ? "reused" : json_text(step->record, "state");
}

/* The reason of a finished sweep is why it ran, which was printed at its start. */
static const char *reason_of(const struct call_step *step)
{
    bool has_run = step->state == STEP_FINISHED && step->progress != NULL;
    return has_run ? "" : json_text(step->record, "reason");
}

void view_step(struct progress *progress,
               const struct call *call,
               const struct call_step *step)
{
    const char *reason = reason_of(step);
    const json_t *warnings = json_object_get(step->record, "warnings");
    progress_clear(progress);
    if (!progress->quiet || step->state == STEP_FAILED || step->state == STEP_REFUSED) {
        output_say("%s: %s%s%s", step->name, state_of(step),
                   reason[0] != '\0' ? ", " : "", reason);
    }
    print_log(json_text(step->record, "log"));
    for (size_t i = 0; step->state != STEP_RUNNING && i < json_array_size(warnings);
         i++) {
        output_say("%s: %s", step->name,
                   json_string_value(json_array_get(warnings, i)));
    }
    if (step->state == STEP_FINISHED && step->progress != NULL) {
        warn_of_sweep(call, step);
    }
}

void view_status(struct progress *progress, const struct call *call)
{
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    strbuf_addf(&line, "%zu/%zu steps finished", call_count(call, STEP_FINISHED),
                call->len);
    for (size_t i = 0; i < call->len && progress->tty; i++) {
        const struct call_step *step = &call->steps[i];
        const struct progress without_rate = { .done_start = UINT64_MAX };
        struct progress_view view;
        if (step->state != STEP_RUNNING) {
            continue;
        }
        progress_from_json(step->progress, &view);
        view.name = step->name;
        view.total = step->trials;
        strbuf_adds(&line, " | ");
        if (strcmp(json_text(step->record, "kind"), step_kind_name(STEP_SWEEP)) == 0) {
            progress_line(&without_rate, &view, step->started, &line);
        } else {
            output_clean(step->name, &line);
        }
    }
    progress_draw(progress, &line, clock_mono());
}

static json_t *table_row(const struct call_step *step)
{
    const json_t *trial = json_object_get(step->record, "trial");
    json_t *row = json_object_with("step", step->name);
    json_put_str(row, "state", state_of(step));
    json_copy_member(step->record, "run", row, "run");
    json_copy_member(step->record, "model", row, "model");
    json_copy_member(trial, "value", row, "value");
    return row;
}

int view_result(const struct call *call,
                const char *state,
                const char *error,
                enum output_format format)
{
    static const struct output_column columns[] = {
        { "step", "step", OUTPUT_TEXT },   { "state", "state", OUTPUT_TEXT },
        { "run", "run", OUTPUT_ID },       { "value", "value", OUTPUT_TEXT },
        { "model", "model", OUTPUT_TEXT },
    };
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(RESULT_BYTES_MAX);
    AUTO_JSON json_t *rows = json_array();
    AUTO_JSON json_t *result =
        json_object_with("workflow", resolver_file(call->run.resolver)->workflow->name);
    json_t *steps = json_object();
    json_put_optional(result, "run", call->run.id);
    json_put_str(result, "state", state);
    if (error != NULL) {
        json_put(result, "error", json_utf8(error));
    }
    json_put(result, "steps", steps);
    for (size_t i = 0; i < call->len; i++) {
        json_put(steps, call->steps[i].name, json_incref(call->steps[i].record));
        json_push(rows, table_row(&call->steps[i]));
    }
    if (format == OUTPUT_JSON) {
        json_emit(result, &out, false);
        strbuf_addc(&out, '\n');
    } else {
        output_rows(rows, columns, ARRAY_LEN(columns), format, output_width(), &out);
    }
    return output_flush_as(&out, format);
}
