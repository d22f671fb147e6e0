/* SPDX-License-Identifier: Apache-2.0 */
/* held_out.h – opens a file of labelled rows with the reader of `winnow score`, and
 * chooses its label column. Blocking. */
#ifndef SERVING_CHECK_HELD_OUT_H
#define SERVING_CHECK_HELD_OUT_H

#include "serving/score/reader.h"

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
                            struct err *err) MUST_USE;
/* Zeroed structs are allowed. */
void held_out_close(struct held_out *file);
#define AUTO_HELD_OUT CLEANUP(held_out_close)

#endif
