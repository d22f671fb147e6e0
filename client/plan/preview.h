/* SPDX-License-Identifier: Apache-2.0 */
/* preview.h – computes the size, budget and first trials of a sweep without running it.
 * Returned JSON is owned. */
#ifndef CLIENT_PLAN_PREVIEW_H
#define CLIENT_PLAN_PREVIEW_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/json.h"
#include "core/spec/sweep_spec.h"

struct spec_file;

struct point_count {
    uint64_t len;
    bool
        exact; /* false: too many to enumerate, so `len` is the product of the ranges */
};

/* Counts the distinct, allowed points of a space. */
struct point_count preview_count_points(const struct space *space);
/* 0 if the number of trials is not bounded. */
uint64_t preview_count_trials(const struct sweep_spec *spec, struct point_count points);

/* Appends {number, params, argv} for each of the first three trials. `imports` is as in
 * struct ev_submit. */
enum err_code preview_samples(const char *imports,
                              const struct sweep_spec *spec,
                              json_t *samples,
                              struct err *err) MUST_USE;

/* {params, drawn}, where `drawn` names the parameters without a guess. */
json_t *preview_guess(const struct sweep_spec *spec);

/* The package that agents would receive: {files, bytes} or {problem}. Empty if the
 * project is not packaged or not on this machine. */
json_t *preview_project(const struct spec_file *file, const struct sweep_spec *spec);

/* The output of `winnow plan -o json`. Takes `samples`. */
json_t *
preview_json(const struct sweep_spec *spec, json_t *samples, const json_t *project);

#endif
