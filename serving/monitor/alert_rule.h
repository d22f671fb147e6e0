/* SPDX-License-Identifier: Apache-2.0 */
/* alert_rule.h – decides from the reports of consecutive windows when drift raises an
 * alert. Pure. A state is the reference's id, a space, and a character per column. */
#ifndef SERVING_MONITOR_ALERT_RULE_H
#define SERVING_MONITOR_ALERT_RULE_H

#include "base/json.h"

/* The state after an ended window; mem_free. A state of another reference counts as
 * none, like "". */
char *alert_rule_step(const char *state, const json_t *reference, const json_t *report);
/* Withdraws the alerts of the columns that are alerting in another state. */
void alert_rule_withdraw(char *state, const char *other, const json_t *reference);
/* The columns of the report that raised an alert in the step to this state; new. */
json_t *
alert_rule_raised(const char *state, const json_t *reference, const json_t *report);
/* How many columns have been part of an alert and have not recovered. */
size_t alert_rule_count(const char *state, const json_t *reference);

#endif
