/* SPDX-License-Identifier: Apache-2.0 */
/* levels.c – only a trial below the full fidelity has a `level`. */
#include "client/reports/levels.h"

const char *trial_missed_fidelity(const json_t *trial)
{
    return json_object_get(trial, "level") != NULL
               ? json_string_value(json_array_get(json_object_get(trial, "missed"), 0))
               : NULL;
}

bool trials_have_same_level(const json_t *a, const json_t *b)
{
    return json_number_value(json_object_get(a, "level"))
           == json_number_value(json_object_get(b, "level"));
}
