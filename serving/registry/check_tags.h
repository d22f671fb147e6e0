/* SPDX-License-Identifier: Apache-2.0 */
/* check_tags.h – the result of `winnow models check`, stored as tags of the version
 * so that MLflow clients see it too. */
#ifndef SERVING_REGISTRY_CHECK_TAGS_H
#define SERVING_REGISTRY_CHECK_TAGS_H

#include "base/json.h"

#define CHECK_TAG         "winnow.check."
#define CHECK_TAG_RUN     CHECK_TAG "run"     /* of the newest evaluation */
#define CHECK_TAG_DATA    CHECK_TAG "data"    /* the file's name */
#define CHECK_TAG_METRICS CHECK_TAG "metrics" /* "accuracy=0.973 f1=0.97 …" */
#define CHECK_TAG_RESULT  CHECK_TAG "result"  /* "passed: …" or "failed: …" */
#define CHECK_TAG_PASSED  CHECK_TAG "passed"  /* hash of the terms that a step passed */

/* A tag of a version in MLflow's format; "" if it is missing. Borrowed. */
const char *version_tag(const json_t *version, const char *key);

/* The tags as an object with run, data, result and metrics as numbers; new. NULL: the
 * version was never checked. */
json_t *check_shape(const json_t *version);

#endif
