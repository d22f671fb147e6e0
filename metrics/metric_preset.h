/* SPDX-License-Identifier: Apache-2.0 */
/* metric_preset.h – reads the output of a well-known program by its preset. */
#ifndef METRICS_METRIC_PRESET_H
#define METRICS_METRIC_PRESET_H

#include "base/err.h"
#include "metrics/state/scan.h"

struct metric_preset;

struct preset_rule;
/* Compiles its patterns. */
enum err_code preset_rule_create(const struct metric_preset *preset,
                                 struct preset_rule **rule_out,
                                 struct err *err) MUST_USE;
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

#endif
