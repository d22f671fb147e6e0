/* SPDX-License-Identifier: Apache-2.0 */
/* internal_sweep.h – internal_sweep_matches (core/internal_sweep.h) as SQL. The
 * statements of sql.def can use these macros. */
#ifndef STORE_INTERNAL_SWEEP_H
#define STORE_INTERNAL_SWEEP_H

#include "core/internal_sweep.h"

/* A condition on the row `s` of `sweeps`; `s` is a string literal. */
#define SQL_SWEEP_IS_INTERNAL(s)                                                       \
    "((" s ".name = '" INTERNAL_CHECK_NAME "' AND instr(" s                            \
    ".text, '" INTERNAL_CHECK_COMMAND "') > 0) OR (" s                                 \
    ".name GLOB '" INTERNAL_SERVE_PREFIX "*' AND instr(" s                             \
    ".text, '" INTERNAL_SERVE_COMMAND "') > 0))"

/* Selects the run keys of all internal sweeps. */
#define SQL_INTERNAL_SWEEPS                                                            \
    "SELECT own.run FROM sweeps own WHERE " SQL_SWEEP_IS_INTERNAL("own")

#endif
