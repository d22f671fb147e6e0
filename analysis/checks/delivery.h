/* SPDX-License-Identifier: Apache-2.0 */
/* delivery.h – checks that a trial's parameters reached its program, by comparing them
 * with what the program printed, saved and logged. docs/reference/init.md has
 * the rules.
 *
 * Add all parameters, then read each source, then get the report. */
#ifndef ANALYSIS_CHECKS_DELIVERY_H
#define ANALYSIS_CHECKS_DELIVERY_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/json.h"
#include "base/str.h"

struct delivery;

/* `command` is the sweep's command as text, and `argv` the trial's, joined by spaces.
 * Both may be empty, and must outlive the result. */
struct delivery *delivery_create(struct str command, struct str argv) MUST_USE;
void delivery_cleanup(struct delivery **delivery);
#define AUTO_DELIVERY CLEANUP(delivery_cleanup)

/* Values are borrowed until the delivery is destroyed. */
struct delivery_param {
    const char *name;
    json_t *given;
    const json_t *fallback; /* the program's default; NULL: unknown */
    const json_t *choices;  /* an array; NULL: not categorical, or unknown */
};
void delivery_expect(struct delivery *delivery, const struct delivery_param *param);

/* `complete`: the program ran to its end. */
void delivery_read_output(struct delivery *delivery, struct str output, bool complete);

/* Whether programs save their settings in files of this name. */
bool delivery_wants_file(const char *path);
void delivery_read_file(struct delivery *delivery, const char *path, struct str bytes);

/* Reads a run's `params` that are not searched, and its tags that start with
 * LOGGED_PARAM_TAG. `complete`: the tags include the values that were logged correctly.
 */
void delivery_read_logged(struct delivery *delivery, const json_t *run, bool complete);

/* The field `delivery` of `plan --try` (docs/reference/json.md). New reference. */
json_t *delivery_report(const struct delivery *delivery) MUST_USE;

#endif
