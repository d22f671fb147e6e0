/* SPDX-License-Identifier: Apache-2.0 */
/* source_path.h – evaluates a Python expression for a path, as far as the source
 * allows. */
#ifndef CLIENT_INIT_SOURCE_PATH_H
#define CLIENT_INIT_SOURCE_PATH_H

#include "base/str.h"
#include "client/init/settings.h"

/* Returns the path, with the values that trials get for settings, and `*` for each part
 * that is not known. Owned. */
char *source_path(struct str source,
                  const struct settings *settings,
                  struct str expression) MUST_USE;

#endif
