/* SPDX-License-Identifier: Apache-2.0 */
/* print.h – formats JSON values for people, and writes to stdout and stderr without
 * passing control characters to a terminal. */
#ifndef CLI_TERM_PRINT_H
#define CLI_TERM_PRINT_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/strbuf.h"

enum output_format {
    OUTPUT_TABLE,
    OUTPUT_JSON,
    OUTPUT_CSV,
    OUTPUT_TSV
};

enum output_kind {
    OUTPUT_TEXT, /* as it is; numbers with 6 digits */
    OUTPUT_TIME, /* ms since 1970 */
    OUTPUT_SPAN, /* ms, as 4m05s */
    OUTPUT_SIZE, /* bytes, as 1.5GiB */
    OUTPUT_ID,   /* a run id: cut to 8 digits on a terminal */
    OUTPUT_RARE  /* a count that is 0 as a rule, and blank then on a terminal */
};

/* Appends the value as people want to see it: numbers in 6 digits, true/false, bare
 * text without control characters. */
void output_cell(const json_t *value, struct strbuf *out);

/* The same as a column of that kind has it. */
void output_cell_as(const json_t *value, enum output_kind kind, struct strbuf *out);

/* The member at "a.b", or NULL; what stands behind the first dot may hold dots itself.
 */
const json_t *output_value_at(const json_t *row, const char *path);

/* Whether tables have a metric of that name: what winnow measures itself would hide
 * what people look for; `winnow metrics` and all formats for programs have it. */
bool output_is_for_tables(const char *key);

/* Appends text without what would steer a terminal (base/printable.h): each such
 * character becomes a space. */
void output_clean(const char *text, struct strbuf *out);

/* Width of stdout in characters if it is a terminal, else 0. */
size_t output_width(void);
bool output_stdout_is_tty(void);
bool output_stderr_is_tty(void);

/* Writes lines for people to stdout, without what would steer a terminal, and flushes;
 * gives exit status 0, or 1 after telling that it could not be written. */
int output_flush(const struct strbuf *text);
/* The same for lines with colours, which stay. */
int output_flush_colours(const struct strbuf *text);
/* The same for text in that format: what is for programs keeps its bytes, except on a
 * terminal, where JSON has them as escapes. */
int output_flush_as(const struct strbuf *text, enum output_format format);

/* One line to stderr: "winnow: …". */
void output_say(const char *fmt, ...) PRINTF_LIKE(1, 2);
/* The same for an error; gives the exit status of its code. */
int output_fail(const struct err *err);
/* Text to stderr, nothing added. */
void output_chatter(const char *text);

#endif
