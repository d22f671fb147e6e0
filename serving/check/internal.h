/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of serving/check/ use. */
#ifndef SERVING_CHECK_INTERNAL_H
#define SERVING_CHECK_INTERNAL_H

#include "serving/check/check.h"
#include "serving/registry/registry.h"
#include "serving/score/score.h"

/* ---- alias.c: the alias that a check guards: its holder, its history, and moving it.
 * Blocking. */

/* Instead of a version: the alias moves whichever version has it. */
#define ALIAS_ANY_HOLDER INT64_C(-1)

/* ERR_INVALID if the registry would refuse the name. */
enum err_code alias_validate(const char *alias, struct err *err);
/* For an alias that no version has: ERR_NOTFOUND if the model has a similar one. */
enum err_code
alias_check_spelling(const struct model_ref *ref, const char *alias, struct err *err);

/* Sets *out (owned) to a description if the version, or another of the same model,
 * has had the alias, and something other than a check has moved or removed it since.
 * `version` is as model-versions/get returns it. */
enum err_code alias_find_rollback(const struct where *where,
                                  const json_t *version,
                                  const char *alias,
                                  char **out,
                                  struct err *err);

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
                         struct err *err);

/* ---- evaluations.c: runs the trials of a check's versions. Blocking. */

/* Fetches the version's files, unless it has them. Only such a version is evaluated. */
enum err_code
evaluations_open_model(struct check *check, struct side *side, struct err *err);
/* Borrows from both. */
struct check_trial_config
evaluations_config(const struct check *check, const struct side *side, bool is_remote);

/* Sets each version's `run`. */
enum err_code evaluations_run(struct check *check, bool is_remote, struct err *err);

/* ---- held_out.c: opens a file of labelled rows with the reader of `winnow score`, and
 * chooses its label column. Blocking. */

/* As a label that no column has: the rows only serve as the reference for drift. */
#define HELD_OUT_NO_LABEL "none"

struct held_out {
    struct reader *reader; /* leaves the label out of requests */
    const char *label;     /* the column; borrowed from the reader. NULL: none */
    bool may_lack_label;   /* set by the caller: HELD_OUT_NO_LABEL is allowed */
    atomic_bool stop;      /* never set */
};

/* label: NULL: the column that the model does not read. Errors name the file's columns.
 * Close `out` also after an error. */
enum err_code held_out_open(const char *path,
                            const struct signature *signature,
                            const struct table_options *options,
                            const char *label,
                            struct held_out *out,
                            struct err *err);
/* Zeroed structs are allowed. */
void held_out_close(struct held_out *file);
#define AUTO_HELD_OUT CLEANUP(held_out_close)

#endif
