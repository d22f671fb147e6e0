/* SPDX-License-Identifier: Apache-2.0 */
/* model_ref.h – resolves a reference to a registered model or one of its versions. */
#ifndef SERVING_REGISTRY_MODEL_REF_H
#define SERVING_REGISTRY_MODEL_REF_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "client/connection/where.h"

/* A model, or one version of it. */
struct model_ref {
    json_t *model;    /* as registered-models/get gives it; owned */
    const char *name; /* borrowed from it */
    int64_t version;  /* 0: the model as a whole */
};
void model_ref_fini(struct model_ref *ref);
#define AUTO_MODEL CLEANUP(model_ref_fini)

/* The path, if the text is explicitly one (/model, ./model, .. or file:…); else
 * NULL. Borrowed from `text`. */
const char *model_path(const char *text);

/* NAME, NAME/3, NAME/latest, NAME/STAGE (its highest version there) or NAME@ALIAS, each
 * also behind "models:/". ERR_NOTFOUND proposes the nearest name. */
enum err_code model_find(struct look *look,
                         const char *text,
                         struct model_ref *out,
                         struct err *err) MUST_USE;
/* As model_find; ERR_USAGE when it is not one version. */
enum err_code model_find_version(struct look *look,
                                 const char *text,
                                 struct model_ref *out,
                                 struct err *err) MUST_USE;
/* ERR_USAGE if it has an alias or is in Staging or Production. `text` names it in the
 * message. */
enum err_code model_check_unused(struct look *look,
                                 const struct model_ref *ref,
                                 const char *text,
                                 struct err *err) MUST_USE;
/* A request's fields `name`, and `version` if there is one; a new object. */
json_t *model_ref_args(const struct model_ref *ref);

/* The version that had the alias when the model was read; 0: none. */
int64_t alias_holder(const struct model_ref *ref, const char *alias);
/* An alias or stage as its protection spells it; NULL: it is not protected. Borrowed.
 */
const char *model_protected_name(const struct model_ref *ref, const char *name);

#endif
