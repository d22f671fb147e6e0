/* SPDX-License-Identifier: Apache-2.0 */
/* contest.h – compares pruners by replaying recorded learning curves. */
#ifndef CLIENT_PLAN_CONTEST_H
#define CLIENT_PLAN_CONTEST_H

#include "base/err.h"
#include "base/json.h"
#include "base/vec.h"
#include "client/points/curves_file.h"
#include "core/spec/sweep_spec.h"

/* How the next training is chosen. */
enum order {
    ORDER_RANDOM,
    ORDER_SAMPLER,
    ORDER_NR
};

struct contestant {
    char *label;
    const struct stop_rules *rules; /* of `spec`, or of the sweep file's */
    struct sweep_spec *spec;        /* NULL: the sweep file's */
};

struct contest {
    const struct sweep_spec *spec;
    struct curves_file file;
    uint32_t trials, parallel, seeds;
    VEC(struct contestant) rules;
    struct sim_sampler sampler;         /* the sweep's */
    struct sim_outcome *full[ORDER_NR]; /* by seed: without rules */
};

/* Adds the pruner of the sweep file, then those of `list`, which has the syntax of
 * --rules. If there are none, it adds all pruners. */
enum err_code
contest_add_rules(struct contest *contest, const char *list, struct err *err) MUST_USE;

/* Appends a row for each pruner and order. Limits `trials` to the number of curves. */
void contest_run(struct contest *contest, json_t *rows);

/* The forecast for further trials after all recorded ones, and the best value so far.
 * Both are owned. NULL if there is no forecast. */
json_t *contest_outlook(const struct contest *contest, json_t **best_out);

void contest_fini(struct contest *contest);

#endif
