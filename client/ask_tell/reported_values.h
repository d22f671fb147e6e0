/* SPDX-License-Identifier: Apache-2.0 */
/* reported_values.h – the results that a client of `winnow ask-tell` sends:
 *
 *   {"tell": 3, "value": 0.1} or {"tell": 3, "values": {"error": 0.1, "latency": 12}}
 */
#ifndef CLIENT_ASK_TELL_REPORTED_VALUES_H
#define CLIENT_ASK_TELL_REPORTED_VALUES_H

#include "base/err.h"
#include "base/json.h"
#include "coordinator/engine/engine.h"
#include "core/report.h"
#include "core/spec/results.h"

struct reported_values {
    bool has_first;
    double first;                           /* of the objective */
    struct agent_point points[RESULTS_MAX]; /* of the others; names are the spec's */
    size_t len;
    uint64_t told; /* bits of the results that these are */
};

/* The request's `value` as clients write it. null is what some make of a loss that is
 * not a number, and others of one that they do not have: NaN either way, never 0. */
enum err_code
reported_value(const json_t *request, double *value_out, struct err *err) MUST_USE;
/* The request's `values`, if it has any: each of a result that the sweep file names. */
enum err_code reported_values_read(const struct sweep_spec *spec,
                                   const json_t *request,
                                   struct reported_values *out,
                                   struct err *err) MUST_USE;

/* What a `report` request brings: `value` of `metric`, or `values`, or both. */
struct reported_metrics {
    /* The pruner's metric is last, so that its verdict knows the others. */
    struct agent_point points[RESULTS_MAX + 2];
    size_t len;
    bool has_step;
    int64_t step;
};

enum err_code reported_metrics_read(const struct sweep_spec *spec,
                                    const json_t *request,
                                    struct reported_metrics *out,
                                    struct err *err) MUST_USE;

/* Bits of the results, but the first, that a metric of that name is. */
uint64_t reported_bits(const struct sweep_spec *spec, const char *metric);
/* A finished trial needs all of them. */
enum err_code reported_check_complete(const struct sweep_spec *spec,
                                      uint64_t told,
                                      struct err *err) MUST_USE;

/* Appends `,"front":[3,1]` when the sweep has several objectives. */
void reported_print_pareto(const struct engine *engine,
                           uint32_t sweep,
                           struct strbuf *out);

#endif
