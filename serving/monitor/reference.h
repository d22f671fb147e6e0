/* SPDX-License-Identifier: Apache-2.0 */
/* reference.h – reads the reference profile that `models check` has left with a model
 * version. Blocking. */
#ifndef SERVING_MONITOR_REFERENCE_H
#define SERVING_MONITOR_REFERENCE_H

#include "client/connection/where.h"
#include "serving/registry/check_tags.h"

/* The run with the reference of the version's latest check. It stays when the
 * version is evaluated as a baseline, which is often on data that has drifted. */
#define CHECK_TAG_REFERENCE CHECK_TAG "reference"
/* The artifact of that run whose field "reference" is the profile. */
#define REFERENCE_FILE "evaluation.json"

/* A tag of the model: columns to leave out of its references, separated by commas. */
#define REFERENCE_TAG_IGNORE "drift.ignore"

/* ERR_NOTFOUND with the remedy: it has none. The field "id" changes with its content.
 */
enum err_code reference_read(struct look *look,
                             const char *model,
                             int64_t version,
                             json_t **out,
                             struct err *err) MUST_USE;

/* Parses a JSON artifact, such as a reference or a report. */
enum err_code reference_read_file(struct look *look,
                                  const char *run,
                                  const char *path,
                                  json_t **out,
                                  struct err *err) MUST_USE;

#endif
