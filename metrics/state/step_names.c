/* SPDX-License-Identifier: Apache-2.0 */
/* step_names.c – the names under which programs print their step. */
#include "metrics/state/step_names.h"

#include "base/ascii.h"
#include "base/assert.h"
#include "base/compiler.h"
#include "base/text.h"

static const char *const step_names[] = { "step", "epoch", "iter", "iteration",
                                          "round" };
static_assert(ARRAY_LEN(step_names) == STEP_NAMES_LEN, "STEP_NONE is behind the last");

size_t metric_step_rank(struct str name)
{
    if (name.len < 4 || name.len > 9) {
        return STEP_NONE; /* most are neither */
    }
    char initial = ascii_lower(name.ptr[0]);
    size_t rank = 0;
    while (rank < STEP_NONE
           && (initial != step_names[rank][0]
               || !str_eq_nocase_c(name, step_names[rank]))) {
        rank++;
    }
    return rank;
}

bool metric_is_step(struct str name)
{
    return metric_step_rank(name) < STEP_NONE || str_eq_nocase_c(name, "global_step")
           || str_eq_nocase_c(name, "trainer/global_step")
           || str_eq_nocase_c(name, "training_iteration");
}
