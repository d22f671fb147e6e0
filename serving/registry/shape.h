/* SPDX-License-Identifier: Apache-2.0 */
/* shape.h – the registry's objects in the form that `winnow models` prints. */
#ifndef SERVING_REGISTRY_SHAPE_H
#define SERVING_REGISTRY_SHAPE_H

#include "base/json.h"
#include "serving/registry/model_ref.h"

/* Copies a field under another name, unless it is absent or an empty string. */
void models_take(json_t *to, const char *as, const json_t *from, const char *name);
/* These convert objects of MLflow's interface, and return new objects. */
json_t *model_shape(const json_t *model);
json_t *version_shape(const json_t *version);
json_t *event_shape(const json_t *event);

/* Looks up a version; *out is a new object as from version_shape, and is what the other
 * functions below take. */
enum err_code version_get(struct look *look,
                          const struct model_ref *ref,
                          json_t **out,
                          struct err *err) MUST_USE;
/* The run that the version comes from, as `winnow runs` has it; NULL if it is not in
 * this home. */
enum err_code version_find_run(struct look *look,
                               const json_t *version,
                               json_t **out,
                               struct err *err) MUST_USE;
/* Its open requests for a stage transition; a new array, also after an error. */
enum err_code version_find_requests(struct look *look,
                                    const json_t *row,
                                    json_t **out,
                                    struct err *err) MUST_USE;
/* Adds the run's name as "run" and the requested stages as "requested". */
enum err_code
version_add_context(struct look *look, json_t *row, struct err *err) MUST_USE;

/* A request for an alias or stage, as winnow prints it; new. */
json_t *request_shape(const json_t *request);
/* Its stage, or "@" and its alias; owned. */
char *request_target(const json_t *row) MUST_USE;

#endif
