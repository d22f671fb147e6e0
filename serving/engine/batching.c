/* SPDX-License-Identifier: Apache-2.0 */
/* batching.c – parses --batch, and words the results of the independence check. */
#include "serving/engine/engine.h"

enum err_code batching_parse(const char *text, enum batching *out, struct err *err)
{
    if (text == NULL || strcmp(text, "auto") == 0) {
        *out = BATCHING_AUTO;
    } else if (strcmp(text, "off") == 0) {
        *out = BATCHING_OFF;
    } else if (strcmp(text, "on") == 0) {
        *out = BATCHING_ON;
    } else {
        return err_set(err, ERR_USAGE, "--batch must be auto, off or on, not '%s'",
                       text);
    }
    return ERR_OK;
}

const char *batch_verdict_text(enum batch_verdict verdict, enum batch_check_kind kind)
{
    if (kind != BATCH_CHECK_ROWS) {
        return "batching is now off, because the model's predictions depend on the "
               "other "
               "rows of a batch or are random";
    }
    if (verdict == BATCH_DEPENDENT) {
        return "the model's prediction for a row depends on the other rows of its "
               "batch: "
               "pass --batch off to predict each row alone, or --batch on to accept "
               "arbitrary batches";
    }
    return "cannot verify that batching leaves the predictions unchanged, because the "
           "model is not deterministic or rejects single rows; --batch off predicts "
           "each row alone";
}
