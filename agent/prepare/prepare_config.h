/* SPDX-License-Identifier: Apache-2.0 */
/* prepare_config.h – reads the base file of a sweep's `config`. */
#ifndef AGENT_PREPARE_PREPARE_CONFIG_H
#define AGENT_PREPARE_PREPARE_CONFIG_H

#include "base/base.h"
#include "package/blob.h"

/* `path` is relative to the directory `project`, or absolute. Initialises `bytes`, also
 * after an error. */
enum err_code config_base_read(const char *project,
                               const char *path,
                               struct strbuf *bytes,
                               struct blob_hash *hash_out,
                               struct err *err) MUST_USE;

/* Whether the file can be read and has that SHA-256. */
bool config_base_is(const char *project, const char *path, const char *sha256);

#endif
