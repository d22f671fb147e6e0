/* SPDX-License-Identifier: Apache-2.0 */
/* meta.h – writes the files meta.yaml of MLflow: one `name: value` a line, texts always
 * in quotes, so that none is taken for something else. Pure. */
#ifndef CLIENT_MLFLOW_META_H
#define CLIENT_MLFLOW_META_H

#include <stdint.h>

#include "base/json.h"
#include "base/str.h"
#include "base/strbuf.h"

/* NULL: null. */
void meta_text(struct strbuf *out, const char *name, const char *text);
void meta_number(struct strbuf *out, const char *name, int64_t number);
/* The member of that name: a text, a number, or null when it is absent. */
void meta_member(struct strbuf *out, const json_t *object, const char *name);
/* [{key, value}, …] as a mapping. */
void meta_pairs(struct strbuf *out, const char *name, const json_t *pairs);
/* The same where the two have other names. */
void meta_pairs_of(struct strbuf *out,
                   const char *name,
                   const json_t *pairs,
                   const char *key,
                   const char *value);

#endif
