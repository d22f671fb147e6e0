/* SPDX-License-Identifier: Apache-2.0 */
/* step_names.c – the names under which programs print their step. */
#include "agent/metrics/state/step_names.h"

#include "base/ascii.h"
#include "base/assert.h"
#include "base/compiler.h"

static const char *const step_names[] = { "step", "epoch", "iter", "iteration",
                                          "round" };
static_assert(ARRAY_LEN(step_names) == STEP_NAMES_LEN, "STEP_NONE is behind the last");

static bool eq_nocase(struct str text, const char *word)
{
    size_t i = 0;
    for (; i < text.len && word[i] != '\0'; i++) {
        char c = text.ptr[i];
        if (c >= 'A' && c <= 'Z') {
            c = (char)(c - 'A' + 'a');
        }
        if (c != word[i]) {
            return false;
        }
    }
    return i == text.len && word[i] == '\0';
}

size_t metric_step_rank(struct str name)
{
    if (name.len < 4 || name.len > 9) {
        return STEP_NONE; /* most are neither */
    }
    char initial = ascii_lower(name.ptr[0]);
    size_t rank = 0;
    while (rank < STEP_NONE
           && (initial != step_names[rank][0] || !eq_nocase(name, step_names[rank]))) {
        rank++;
    }
    return rank;
}
