/* SPDX-License-Identifier: Apache-2.0 */
/* alias.h – the alias that a check guards: its holder, its history, and moving it.
 * Blocking. */
#ifndef SERVING_CHECK_ALIAS_H
#define SERVING_CHECK_ALIAS_H

#include "serving/registry/model_ref.h"

/* Instead of a version: the alias moves whichever version has it. */
#define ALIAS_ANY_HOLDER INT64_C(-1)

/* ERR_INVALID if the registry would refuse the name. */
enum err_code alias_validate(const char *alias, struct err *err) MUST_USE;
/* For an alias that no version has: ERR_NOTFOUND if the model has a similar one. */
enum err_code alias_check_spelling(const struct model_ref *ref,
                                   const char *alias,
                                   struct err *err) MUST_USE;

/* Sets *out (owned) to a description if the version, or one with the same pinned files,
 * has had the alias, and something other than a check has moved or removed it since.
 * `version` is as model-versions/get returns it. */
enum err_code alias_find_rollback(const struct where *where,
                                  const json_t *version,
                                  const char *alias,
                                  char **out,
                                  struct err *err) MUST_USE;

/* All borrowed. */
struct alias_change {
    const struct model_ref *ref; /* the version that gets the alias */
    const char *alias;
    int64_t holder;    /* the version that must have it now; 0: none */
    const char *files; /* if the alias is protected, the digest of the checked files */
};

/* Moves the alias. ERR_STATE if a version other than `ref` and `holder` has it by now,
 * or the files have changed. If it is protected from the caller, opens a request
 * instead, unless one is open or was rejected, and sets *request_out (owned) to that
 * request as in request_shape. */
enum err_code alias_move(const struct where *where,
                         const struct alias_change *change,
                         json_t **request_out,
                         struct err *err) MUST_USE;

#endif
