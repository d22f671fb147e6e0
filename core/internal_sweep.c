/* SPDX-License-Identifier: Apache-2.0 */
/* internal_sweep.c – tests the name and file of a sweep. */
#include "core/internal_sweep.h"

#include "base/base.h"

bool internal_sweep_matches(const char *name, const char *text)
{
    if (strcmp(name, INTERNAL_CHECK_NAME) == 0) {
        return strstr(text, INTERNAL_CHECK_COMMAND) != NULL;
    }
    return internal_sweep_has_workers(name, text);
}

bool internal_sweep_has_workers(const char *name, const char *text)
{
    return str_starts(str_from(name), STR_LIT(INTERNAL_SERVE_PREFIX))
           && strstr(text, INTERNAL_SERVE_COMMAND) != NULL;
}
