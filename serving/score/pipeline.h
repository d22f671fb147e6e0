/* SPDX-License-Identifier: Apache-2.0 */
/* pipeline.h – submits all rows of a reader and writes their predictions in order. */
#ifndef SERVING_SCORE_PIPELINE_H
#define SERVING_SCORE_PIPELINE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "serving/dispatcher.h"
#include "serving/model/mlmodel.h"
#include "serving/monitor/sample.h"
#include "serving/score/reader.h"
#include "serving/score/writer.h"

/* Borrowed until it is over. */
struct pipeline_config {
    struct uv_loop_s *loop;
    struct reader *reader;
    struct writer *writer;
    const struct mlmodel *model;
    enum model_kind kind;  /* how the model is run */
    const char *params;    /* a JSON object; NULL: none */
    struct sample *sample; /* gets the predicted rows; may be NULL */
    size_t workers;
    bool is_unbatched; /* each row is a request of its own */
    bool errors;       /* a refused row does not end the pipeline */
    atomic_bool *stop; /* set when it ends: the reader's */
    /* Once: the output is whole, or why it is not. */
    void (*ended)(void *ctx, enum err_code code, const char *why);
    void *ctx;
};

struct pipeline;
struct pipeline *pipeline_create(const struct pipeline_config *config) MUST_USE;
/* NULL allowed; after `ended` only. */
void pipeline_destroy(struct pipeline *pipeline);
/* Starts submitting requests. */
void pipeline_begin(struct pipeline *pipeline, struct dispatcher *dispatcher);
/* For dispatcher_callbacks; number: of the request. */
void pipeline_completed(struct pipeline *pipeline,
                        uint64_t number,
                        enum err_code code,
                        struct str text);
/* For dispatcher_callbacks: the model's processes have exited without a surplus line.
 */
void pipeline_model_finished(struct pipeline *pipeline);
/* Ends it with this error, once nothing reads or writes any more. */
void pipeline_fail(struct pipeline *pipeline, enum err_code code, const char *why);

struct pipeline_stats {
    uint64_t rows;          /* written, by earlier processes too */
    uint64_t refused;       /* rows with an error among them */
    uint64_t bytes;         /* of input that these rows took */
    struct blob_hash input; /* of those bytes */
};
struct pipeline_stats pipeline_stats(const struct pipeline *pipeline);

#endif
