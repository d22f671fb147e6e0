/* SPDX-License-Identifier: Apache-2.0 */
/* batching.h – when rows may share a call of the model: the --batch option, and the
 * results of the independence check (serving/worker/batch_check.h). */
#ifndef SERVING_ENGINE_BATCHING_H
#define SERVING_ENGINE_BATCHING_H

#include "base/compiler.h"
#include "base/err.h"

enum batching {
    BATCHING_AUTO, /* unless the check finds that it changes predictions */
    BATCHING_OFF,
    BATCHING_ON /* without the check */
};

/* The parts of a batch that must get the same predictions as they would alone. */
enum batch_check_kind {
    BATCH_CHECK_NONE,
    BATCH_CHECK_REQUESTS,
    BATCH_CHECK_ROWS /* winnow, not a client, decided which rows go together */
};

/* In ascending severity. */
enum batch_verdict {
    BATCH_INDEPENDENT, /* as far as it has been checked */
    BATCH_UNVERIFIABLE,
    BATCH_DEPENDENT
};

/* The value of --batch; NULL: auto. Otherwise ERR_USAGE. */
enum err_code
batching_parse(const char *text, enum batching *out, struct err *err) MUST_USE;
/* The message for a verdict other than BATCH_INDEPENDENT; static. */
const char *batch_verdict_text(enum batch_verdict verdict, enum batch_check_kind kind);

#endif
