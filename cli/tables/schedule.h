/* SPDX-License-Identifier: Apache-2.0 */
/* schedule.h – the parameters that trained the model of a copy in a population. */
#ifndef CLI_TABLES_SCHEDULE_H
#define CLI_TABLES_SCHEDULE_H

#include "base/json.h"
#include "base/strbuf.h"

/* Appends a table, if the trial has a `schedule`. */
void schedule_print(const json_t *trial, struct strbuf *out);

#endif
