/* SPDX-License-Identifier: Apache-2.0 */
/* environ.h – reads environment variables. Safe in any thread, since nothing in this
 * program changes the environment after start. */
#ifndef BASE_SYS_ENVIRON_H
#define BASE_SYS_ENVIRON_H

#include <stdlib.h>

/* `otherwise` if it is not set. */
static inline const char *environ_or(const char *name, const char *otherwise)
{
    const char *text = getenv(name); /* NOLINT(concurrency-mt-unsafe) */
    return text != NULL ? text : otherwise;
}

/* NULL if it is not set or is empty. */
static inline const char *environ_nonempty(const char *name)
{
    const char *text = environ_or(name, "");
    return text[0] != '\0' ? text : NULL;
}

#endif
