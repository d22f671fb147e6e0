/* SPDX-License-Identifier: Apache-2.0 */
/* project_check.h – whether a project's folder has what its sweep needs, so that a
 * mistake is one line here and not a failed trial elsewhere. */
#ifndef CLIENT_PROJECT_PROJECT_CHECK_H
#define CLIENT_PROJECT_PROJECT_CHECK_H

#include "base/compiler.h"
#include "base/err.h"
#include "core/spec/sweep_spec.h"

/* `folder` holds the project; `source` names the sweep file in messages. */
enum err_code project_check(const struct sweep_spec *spec,
                            const char *folder,
                            const char *source,
                            struct err *err);

#endif
