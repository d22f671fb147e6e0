/* SPDX-License-Identifier: Apache-2.0 */
/* convert.h – converts the sweeps of W&B, Hydra and NNI to sweep files. */
#ifndef CLIENT_CONVERT_CONVERT_H
#define CLIENT_CONVERT_CONVERT_H

#include "base/base.h"
#include "base/warn.h"

#define CONVERT_OBJECTIVES_MAX 8

/* A file, a command, or both. */
struct convert_request {
    const char *path; /* "-": standard input; NULL: the command is a Hydra multirun */
    char *const *command;                        /* ends in NULL; NULL: none */
    const char *metrics[CONVERT_OBJECTIVES_MAX]; /* replace the objectives' metrics */
    size_t metrics_len;
    const char *goals[CONVERT_OBJECTIVES_MAX]; /* "min" or "max"; likewise */
    size_t goals_len;
    size_t gpus; /* of this machine */
};

/* Describes a file of another tool, as "a W&B sweep configuration"; NULL if the text is
 * in no such format. */
const char *config_format_name(struct str text);

/* Appends the sweep file, which is meant for the current directory. `warn` gets each
 * setting that has no exact equivalent. The result may need edits; see sweep_check. */
enum err_code convert_sweep(const struct convert_request *request,
                            warn_fn *warn,
                            struct strbuf *out,
                            struct err *err);

#endif
