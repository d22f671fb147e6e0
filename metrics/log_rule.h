/* SPDX-License-Identifier: Apache-2.0 */
/* log_rule.h – applies the `on_log` rules of a sweep to lines. */
#ifndef METRICS_LOG_RULE_H
#define METRICS_LOG_RULE_H

#include "base/err.h"
#include "metrics/state/scan.h"

struct log_rule;

struct log_rule_set;
enum err_code log_rule_set_create(const struct log_rule *rules,
                                  size_t len,
                                  struct log_rule_set **set_out,
                                  struct err *err) MUST_USE;
/* NULL allowed. */
void log_rule_set_destroy(struct log_rule_set *set);
/* Matches are appended to names->hits. */
void scan_log_rules(struct metric_names *names,
                    const struct log_rule_set *set,
                    struct str line);

#endif
