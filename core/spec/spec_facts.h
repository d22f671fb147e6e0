/* SPDX-License-Identifier: Apache-2.0 */
/* spec_facts.h – what queries need of a sweep file that was accepted before. */
#ifndef CORE_SPEC_SPEC_FACTS_H
#define CORE_SPEC_SPEC_FACTS_H

#include <stdbool.h>
#include <stdint.h>

#include "core/reduce.h"

struct sweep_facts {
    bool has_objective;
    enum objective_read read; /* of the first objective */
    uint64_t seed;
    bool is_grid;
    uint32_t usual_runs; /* the most runs that `repeats` gives a trial */
    bool has_keep_rule;  /* `keep_files`, or `keep` in `artifacts` */
};
/* Validates nothing and needs no registry. NULL gives the defaults. */
struct sweep_facts sweep_facts_of(const char *text);

#endif
