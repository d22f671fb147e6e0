/* SPDX-License-Identifier: Apache-2.0 */
/* models.h – declarations that the files of `winnow models` share.
 *
 *   cmd_models.c        the table of subcommands, and those that change the registry
 *   models_look.c       read-only subcommands, and output
 *   models_approvals.c  protections, requests and stages
 *
 * model_ref.c resolves a string to a model or version. */
#ifndef CLI_MLFLOW_MODELS_H
#define CLI_MLFLOW_MODELS_H

#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json_reader.h"
#include "base/strbuf.h"
#include "cli/io/io.h"
#include "cli/io/output.h"
#include "serving/registry/registry.h"

/* The state of a running subcommand. */
struct models {
    const struct opts *opts;
    const char *const *args; /* after the subcommand's name; borrowed */
    size_t args_len;
    struct where where;
    struct look *look;
    enum output_format format;
    struct strbuf out;
    int status; /* exit status if there is no error */
};

/* ---- models_look.c ---- */

enum err_code models_list(struct models *models, struct err *err);
enum err_code models_show(struct models *models, struct err *err);
enum err_code models_versions(struct models *models, struct err *err);
enum err_code models_log(struct models *models, struct err *err);
/* Sends one change, and discards the response. */
enum err_code models_change(struct models *models,
                            enum endpoint_id id,
                            json_t *request,
                            struct err *err);
/* Reports a change to a model or version: "digits/3 WHAT" for a table, and its complete
 * new state in other formats. */
enum err_code models_tell(struct models *models,
                          const struct model_ref *ref,
                          const char *what,
                          struct err *err);

/* Prints the result of `winnow models check` for the version, if there is one. */
enum err_code
models_tell_check(struct models *models, const struct model_ref *ref, struct err *err);

/* Tables have no lists: joins the strings of an array. */
void models_join(json_t *row, const char *name);

/* ---- models_approvals.c ---- */

enum err_code models_protect(struct models *models, struct err *err);
enum err_code models_unprotect(struct models *models, struct err *err);
enum err_code models_protections(struct models *models, struct err *err);
enum err_code models_requests(struct models *models, struct err *err);
/* Sends VERSION NAME to the endpoint for a stage, or to one for requests. */
enum err_code models_move(struct models *models, enum endpoint_id id, struct err *err);
/* `list` has registered models in MLflow's format. */
void models_print_protections(struct models *models, const json_t *list);
/* `rows` are of request_shape. `of_version`: leaves out the model and the version. */
void models_print_requests(struct models *models, json_t *rows, bool of_version);

/* ---- cli/serve/cmd_drift.c ---- */

enum err_code models_drift(struct models *models, struct err *err);

#endif
