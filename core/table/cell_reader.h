/* SPDX-License-Identifier: Apache-2.0 */
/* cell_reader.h – the CSV tokenizer.
 *
 * Cells are separated by commas, semicolons, tabs, vertical bars or whitespace, and
 * may be quoted (RFC 4180). Lines end in LF, CR LF or CR. */
#ifndef CORE_TABLE_CELL_READER_H
#define CORE_TABLE_CELL_READER_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"

#define STRAY_QUOTE_ERROR "missing closing quote: close it, or remove the opening one"
#define SHORT_ROW_ERROR                                                                \
    "fewer cells than columns, and spaces do not show which is absent: "               \
    "write missing values as NA, or use commas"

/* Separates nothing: the table has one column. */
#define SEP_NONE '\0'
/* Runs of blanks and tabs separate. */
#define SEP_BLANKS ' '

/* What may separate cells, the likeliest first. */
#define SEPARATORS_LEN 5u
extern const char table_separators[SEPARATORS_LEN];

/* A place in a text. */
struct cell_reader {
    struct str text;
    size_t at;
    size_t line; /* from 1 */
    char sep;
    bool is_data; /* not a log, where the commas in tensor(0.5, …) separate nothing */
    bool keeps_spaces;     /* next to vertical bars, where they are usually padding */
    struct strbuf cell;    /* the last one read, without its quotes */
    bool quoted;           /* it stood in quotes */
    bool row_ends;         /* it was the last of its row */
    bool text_after_quote; /* more than spaces followed its closing quote */
    bool stray_quote; /* its opening quote took in other rows or cells by mistake */
    bool open_quote;  /* set when a quote is read as text for lack of a closing one */
};

/* Reads one cell and what separates it from the next. ERR_INVALID with the line: a
 * quote without its end. */
enum err_code cell_reader_next(struct cell_reader *cells, struct err *err) MUST_USE;

/* Passes over lines that only rule off, as `|---|---|` or `+----+`, and say nothing. */
void cell_reader_skip_rules(struct cell_reader *cells);

#endif
