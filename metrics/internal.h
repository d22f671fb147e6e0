/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of metrics/ use. */
#ifndef METRICS_INTERNAL_H
#define METRICS_INTERNAL_H

#include "base/err.h"
#include "metrics/state/state.h"

/* ---- log_rule.c: applies the `on_log` rules of a sweep to lines. */

struct log_rule;

struct log_rule_set;
enum err_code log_rule_set_create(const struct log_rule *rules,
                                  size_t len,
                                  struct log_rule_set **set_out,
                                  struct err *err);
/* NULL allowed. */
void log_rule_set_destroy(struct log_rule_set *set);
/* Matches are appended to names->hits. */
void scan_log_rules(struct metric_names *names,
                    const struct log_rule_set *set,
                    struct str line);

/* ---- metric_pattern.c: applies a pattern of the sweep file to a line. */

struct pattern;

/* A pattern of the sweep file. */
struct pattern_rule {
    struct pattern *pattern;
    double scale;
};
void scan_pattern(struct line_scan *scan,
                  const struct pattern_rule *rule,
                  struct str line);

/* ---- metric_preset.c: reads the output of a well-known program by its preset. */

struct metric_preset;

struct preset_rule;
/* Compiles its patterns. */
enum err_code preset_rule_create(const struct metric_preset *preset,
                                 struct preset_rule **rule_out,
                                 struct err *err);
/* NULL allowed. */
void preset_rule_destroy(struct preset_rule *rule);
void scan_preset(struct line_scan *scan,
                 const struct preset_rule *rule,
                 struct preset_memory *memory,
                 struct str line);
/* Reads the line as the preset's line type number `sort`, whose marker it must contain.
 * False: it does not match. */
bool scan_preset_sort(struct line_scan *scan,
                      const struct preset_rule *rule,
                      size_t sort,
                      struct preset_memory *memory,
                      struct str line);
/* Reads the lines that are held. */
void scan_preset_held(struct line_scan *scan,
                      const struct preset_rule *rule,
                      struct preset_memory *memory);

/* ---- preset_detect.c: applies presets to the programs that `output` recognises. */

struct known_programs;
struct known_programs *known_programs_create(void) MUST_USE;
/* NULL allowed. */
void known_programs_destroy(struct known_programs *known);
/* True: the line is of such a program, and has been read. `memories` has one for each
 * preset. */
bool scan_known(struct line_scan *scan,
                struct known_programs *known,
                struct preset_memory *memories,
                struct str line);
void scan_known_held(struct line_scan *scan,
                     const struct known_programs *known,
                     struct preset_memory *memories);

/* ---- shape_match.c: the fast path for lines of a known shape (shape_learn.c). */

/* Emits the points of the line, and returns its shape; NULL: that is unknown. */
const struct line_shape *scan_shape(struct line_scan *scan, struct str line);

#endif
