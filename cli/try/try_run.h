/* SPDX-License-Identifier: Apache-2.0 */
/* try_run.h – runs one point of a sweep in a temporary home. */
#ifndef CLI_TRY_TRY_RUN_H
#define CLI_TRY_TRY_RUN_H

#include "client/connection/where.h"
#include "client/plan/plan.h"
#include "client/project/project.h"

struct try_sweep {
    struct where where;      /* the user's home, for earlier versions of inputs */
    const char *http;        /* --http; NULL: the default */
    struct spec_file file;   /* as the user wrote it */
    struct sweep_spec *spec; /* of that */
    struct try_options options;
    json_t *defaults;
    json_t *writes; /* borrowed, see outside_writes_create; NULL: not watched */
    double *x;      /* the point to try */
};

void try_sweep_fini(struct try_sweep *sweep);

/* Returns the exit status. *report_out is set, and owned, if the trial ran. */
int try_run_point(const struct try_sweep *sweep, const double *x, json_t **report_out);

#endif
