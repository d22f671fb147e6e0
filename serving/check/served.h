/* SPDX-License-Identifier: Apache-2.0 */
/* served.h – the parts of a check that measures served predictions with late labels.
 * Whatever it stores of rows and ids stays in the monitoring experiment. Blocking. */
#ifndef SERVING_CHECK_SERVED_H
#define SERVING_CHECK_SERVED_H

#include "serving/measure/measure.h"
#include "serving/monitor/labels.h"

/* Of the version: the run of its newest such check. */
#define SERVED_TAG_RUN "winnow.served.run"

struct check;

/* All owned. */
struct served {
    struct labels labels;
    json_t
        *report; /* "served" of the JSON output; NULL: the check is not of this kind */
    char *experiment; /* the monitoring experiment's name */
    char *experiment_id;
    char *scratch;   /* a directory with the baseline's data */
    char *path;      /* of that data */
    json_t *options; /* for evaluating it */
};
void served_fini(struct served *served);

/* Joins the labels to the sampled rows, and sets the check's label and data. */
enum err_code served_prepare(struct check *check, struct err *err) MUST_USE;
/* Adds the labelled predictions as the first version. */
void served_measure(const struct served *served, struct measure *measure);
/* Stores the result as a run, or warns if the caller may not. Needs the coordinator of
 * the baseline's evaluation, which it removes. */
enum err_code served_record(struct check *check, struct err *err) MUST_USE;

#endif
