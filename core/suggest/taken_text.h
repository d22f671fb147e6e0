/* SPDX-License-Identifier: Apache-2.0 */
/* taken_text.h – parses and prints one parameter and its value outside a sweep file.
 * Pure. Each parsed space has exactly one parameter. */
#ifndef CORE_SUGGEST_TAKEN_TEXT_H
#define CORE_SUGGEST_TAKEN_TEXT_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "core/spec/space.h"

/* Parses a parameter in the syntax of a sweep file, or as JSON. The caller destroys
 * *space_out. */
enum err_code taken_parse_spec(const char *name,
                               const char *text,
                               struct space **space_out,
                               struct err *err) MUST_USE;

/* Parses a value that the program chose itself. A number outside the range is accepted,
 * as in Optuna, and the range is widened to include it. */
enum err_code taken_parse_fixed(struct space *space,
                                const char *text,
                                double *v_out,
                                struct err *err) MUST_USE;

/* Appends parameter i as canonical JSON, without `when`, `guess` and `grid`. */
void taken_print_spec(const struct space *space, size_t i, struct strbuf *out);

/* The value of a NOTE_TAKEN for parameter i (mem_free), see suggest_value.h. */
char *taken_print(const struct space *space, size_t i, double v) MUST_USE;

/* Parses the value of a NOTE_TAKEN. The caller destroys *space_out. */
enum err_code taken_parse(const char *name,
                          const char *text,
                          struct space **space_out,
                          double *v_out,
                          struct err *err) MUST_USE;

/* JSON text for the parsers above (mem_free). Unlike json_dump_line it keeps 1.0 apart
 * from 1. */
char *taken_dump_json(json_t *json) MUST_USE;

#endif
