/* SPDX-License-Identifier: Apache-2.0 */
/* flow.h – submits all rows of a reader and writes their predictions in order. */
#ifndef SERVING_SCORE_FLOW_H
#define SERVING_SCORE_FLOW_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "serving/front.h"
#include "serving/model/mlmodel.h"
#include "serving/score/reader.h"
#include "serving/score/writer.h"

/* Borrowed until it is over. */
struct flow_config {
    struct uv_loop_s *loop;
    struct reader *reader;
    struct writer *writer;
    const struct mlmodel *model;
    enum model_kind kind; /* how the model is run */
    size_t workers;
    bool errors;       /* a refused row does not end the flow */
    atomic_bool *stop; /* set when it ends: the reader's */
    /* Once: the output is whole, or why it is not. */
    void (*ended)(void *ctx, enum err_code code, const char *why);
    void *ctx;
};

struct flow;
struct flow *flow_create(const struct flow_config *config) MUST_USE;
/* NULL allowed; after `ended` only. */
void flow_destroy(struct flow *flow);
/* Starts submitting requests. */
void flow_begin(struct flow *flow, struct front *front);
/* For front_callbacks; number: of the request. */
void flow_answered(struct flow *flow,
                   uint64_t number,
                   enum err_code code,
                   struct str text);
/* Ends it with this error, once nothing reads or writes any more. */
void flow_fail(struct flow *flow, enum err_code code, const char *why);

struct flow_figures {
    uint64_t rows;    /* written, by earlier processes too */
    uint64_t refused; /* by this one */
    uint64_t bytes;   /* of input that these rows took */
};
struct flow_figures flow_figures(const struct flow *flow);

#endif
