/* SPDX-License-Identifier: Apache-2.0 */
/* spec_facts.h – facts of a sweep file that was accepted before. Pure. */
#ifndef CORE_SPEC_SPEC_FACTS_H
#define CORE_SPEC_SPEC_FACTS_H

#include "base/base.h"
#include "core/reduce.h"

/* ---- spec_experiment.c: the MLflow experiment that a sweep file names. */

/* sweep_spec.experiment of a file, without checking the rest of it. Owned; NULL for the
 * default experiment, and if the text is not YAML. */
char *spec_experiment_of(const char *text) MUST_USE;

/* ---- spec_facts.c: what queries need of a sweep file that was accepted before. */

struct sweep_facts {
    bool has_objective;
    enum objective_read read; /* of the first objective */
    uint64_t seed;
    bool is_grid;
    uint32_t usual_runs; /* the most runs that `repeats` gives a trial */
    bool uses_median;    /* of those runs, instead of their mean */
    bool has_keep_rule;  /* `keep_files`, or `keep` in `artifacts` */
};
/* Validates nothing and needs no registry. NULL gives the defaults. */
struct sweep_facts sweep_facts_of(const char *text);

#endif
