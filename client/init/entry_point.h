/* SPDX-License-Identifier: Apache-2.0 */
/* entry_point.h – programs whose parameters are declared in a file: MLproject, and
 * the configuration of the `xgboost` program. */
#ifndef CLIENT_INIT_ENTRY_POINT_H
#define CLIENT_INIT_ENTRY_POINT_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "client/init/settings.h"
#include "client/init/source.h"

/* Reads the parameters of one entry point, and appends its command. */
enum err_code mlproject_read(struct str text,
                             const char *source,
                             const char *entry,
                             struct settings *out,
                             struct strbuf *command,
                             struct err *err) MUST_USE;

/* For `xgboost FILE name=value …`: reads the searchable parameters with the file's
 * values, and the evaluation metric. */
void xgboost_read(struct str config,
                  struct settings *out,
                  struct inferred_objective *objective);

#endif
