/* SPDX-License-Identifier: Apache-2.0 */
/* spec_reproduce.h – the sweep file that reproduces one trial of another sweep. */
#ifndef CORE_SPEC_SPEC_REPRODUCE_H
#define CORE_SPEC_SPEC_REPRODUCE_H

#include "base/base.h"

struct sweep_spec;

struct spec_reproduce {
    const char *text;   /* the file that the trial ran with */
    const char *name;   /* of its sweep */
    uint32_t number;    /* core/repeat.h: also of a further run */
    const char *run_id; /* of the trial */
    const char *seed;   /* its TAG_SEED; NULL: it has none */
    const char *point;  /* its parameters as one mapping of YAML */
    /* In a population: `stop.schedule` as YAML, which starts at the trial `origin`.
     * `point` is that trial's. NULL: the sweep has none. */
    const char *schedule;
    uint32_t origin;
    const struct sweep_spec *newest; /* file of its sweep; may be NULL */
};

/* The same file with only that point and its seed: no sampler, pruner or notifications,
 * and a tag that names the original. Free *text_out with mem_free. */
enum err_code
spec_reproduce_text(const struct spec_reproduce *of, char **text_out, struct err *err);

/* The run number behind {trial} and WINNOW_TRIAL. A reproduction is trial 0 of its own
 * sweep, but its program must see the number of the original. */
uint32_t spec_number_for_program(const struct sweep_spec *spec, uint32_t number);

#endif
