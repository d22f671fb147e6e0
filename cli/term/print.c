/* SPDX-License-Identifier: Apache-2.0 */
/* print.c – formats values and writes to the standard streams. */
#include "cli/term/term.h"

#include <stdarg.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/printable.h"
#include "base/times.h"
#include "core/spec/sweep_spec.h"

/* Digits of a run id shown in tables; enough to name it. */
#define ID_DIGITS 8

/* ---- cells ---------------------------------------------------------------------- */

static void add_real(double value, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    strbuf_add(out, text, num_format_f64_about(value, text));
}

void output_clean(const char *text, struct strbuf *out)
{
    printable_add(str_from(text), "", out);
}

void output_cell(const json_t *value, struct strbuf *out)
{
    if (value == NULL) {
        return;
    }
    if (json_is_string(value)) {
        output_clean(json_string_value(value), out);
    } else if (json_is_real(value)) {
        add_real(json_real_value(value), out);
    } else {
        json_emit(value, out, false);
    }
}

void output_cell_as(const json_t *value, enum output_kind kind, struct strbuf *out)
{
    if (kind == OUTPUT_TIME && json_is_integer(value)) {
        char text[NUM_TEXT_SIZE];
        struct wall time = { json_integer_value(value) };
        size_t len = wall_format_iso(time, text);
        text[10] = ' ';
        strbuf_add(out, text, MIN_OF(19, len));
    } else if (kind == OUTPUT_SPAN && json_is_integer(value)) {
        char text[NUM_TEXT_SIZE];
        strbuf_add(out, text, times_format_span(json_integer_value(value), text));
    } else if (kind == OUTPUT_SIZE && json_is_integer(value)) {
        char text[NUM_TEXT_SIZE];
        uint64_t bytes = (uint64_t)json_integer_value(value);
        strbuf_add(out, text, num_format_size_about(bytes, text));
    } else if (kind == OUTPUT_ID && json_is_string(value)) {
        strbuf_addf(out, "%.*s", ID_DIGITS, json_string_value(value));
    } else if (kind != OUTPUT_RARE || json_integer_value(value) != 0) {
        output_cell(value, out);
    }
}

bool output_is_for_tables(const char *key)
{
    return !str_starts(str_from(key), STR_LIT(SYSTEM_METRICS));
}

bool output_repeats_param(const json_t *run, const char *metric)
{
    const json_t *names = json_object_get(run, "repeated_params");
    for (size_t i = 0; i < json_array_size(names); i++) {
        if (str_eq_c(str_from(json_string_value(json_array_get(names, i))), metric)) {
            return true;
        }
    }
    return false;
}

void output_mean(const json_t *parent, struct strbuf *out)
{
    output_cell(json_object_get(parent, "mean"), out);
    if (json_is_number(json_object_get(parent, "spread"))) {
        strbuf_addf(out, " ± %.2g", json_num(parent, "spread"));
    }
    strbuf_addf(out, " (mean of %lld", (long long)json_int(parent, "folds"));
    if (json_int(parent, "failed_folds") > 0) {
        strbuf_addf(out, ", %lld failed", (long long)json_int(parent, "failed_folds"));
    }
    strbuf_addc(out, ')');
}

/* ---- paths ---------------------------------------------------------------------- */

const json_t *output_value_at(const json_t *row, const char *path)
{
    const json_t *whole = json_object_get(row, path);
    const char *dot = strchr(path, '.');
    if (whole != NULL || dot == NULL) {
        return whole;
    }
    char head[64];
    size_t len = (size_t)(dot - path);
    if (len >= sizeof head) {
        return NULL; /* no field has such a long name */
    }
    memcpy(head, path, len);
    head[len] = '\0';
    return json_object_get(json_object_get(row, head), dot + 1);
}

/* ---- streams -------------------------------------------------------------------- */

size_t output_width(void)
{
    struct winsize size;
    if (isatty(STDOUT_FILENO) != 1 || ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) {
        return 0;
    }
    return size.ws_col;
}

bool output_stdout_is_tty(void)
{
    return isatty(STDOUT_FILENO) == 1;
}

bool output_stderr_is_tty(void)
{
    return isatty(STDERR_FILENO) == 1;
}

static int write_out(const struct strbuf *text)
{
    if (text->toobig) {
        output_say("the output is too long to print; request fewer rows with --limit");
        return 1;
    }
    if (text->len > 0 && fwrite(text->ptr, 1, text->len, stdout) != text->len) {
        output_say("cannot write to stdout");
        return 1;
    }
    if (fflush(stdout) != 0) {
        output_say("cannot write to stdout");
        return 1;
    }
    return 0;
}

int output_flush_as(const struct strbuf *text, enum output_format format)
{
    if (text->toobig || (format != OUTPUT_TABLE && !output_stdout_is_tty())) {
        return write_out(text);
    }
    AUTO_STRBUF struct strbuf shown = STRBUF_INIT(SIZE_MAX / 2);
    if (format == OUTPUT_JSON) {
        printable_add_json(strbuf_str(text), &shown);
    } else {
        printable_add(strbuf_str(text), "\n\t", &shown);
    }
    return write_out(&shown);
}

int output_flush_colours(const struct strbuf *text)
{
    AUTO_STRBUF struct strbuf shown = STRBUF_INIT(SIZE_MAX / 2);
    printable_add_lines(strbuf_str(text), &shown);
    return write_out(text->toobig ? text : &shown);
}

int output_flush(const struct strbuf *text)
{
    return output_flush_as(text, OUTPUT_TABLE);
}

void output_chatter(const char *text)
{
    /* A failure to write to stderr cannot be reported. */
    (void)fputs(text, stderr);
}

void output_say(const char *fmt, ...)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(LINE_BYTES_MAX);
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(4 * LINE_BYTES_MAX);
    va_list args;
    va_start(args, fmt);
    strbuf_addv(&text, fmt, args);
    va_end(args);
    strbuf_adds(&line, "winnow: ");
    output_clean(strbuf_cstr(&text), &line);
    strbuf_addc(&line, '\n');
    output_chatter(strbuf_cstr(&line));
}

int output_fail(const struct err *err)
{
    output_say("%s", err->msg);
    return err_exit_status(err->code);
}
