/* SPDX-License-Identifier: Apache-2.0 */
/* matrix.h – a user who keeps editing and running a matrix, and its invariants. */
#ifndef TESTS_SIM_MATRIX_H
#define TESTS_SIM_MATRIX_H

#include "tests/sim/sim.h"
#include "tests/sim/storage.h"

#define MATRIX_TOKEN (UINT64_C(1) << 61)

/* Stores the parent run, so call it before there is an engine. Does nothing unless the
 * plan has a matrix. */
void sim_matrix_start(struct sim *sim, struct storage *storage);
void sim_matrix_reply(struct sim *sim, enum err_code code, const char *text);
/* After the faults: resumes the cells that need it. */
void sim_matrix_resume(struct sim *sim);
bool sim_matrix_at_rest(const struct sim *sim);

#endif
