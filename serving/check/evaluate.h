/* SPDX-License-Identifier: Apache-2.0 */
/* evaluate.h – computes a model's metrics on labelled rows. Blocking. */
#ifndef SERVING_CHECK_EVALUATE_H
#define SERVING_CHECK_EVALUATE_H

#include "base/compiler.h"
#include "base/err.h"
#include "serving/check/held_out.h"
#include "serving/deploy/model_folder.h"
#include "serving/measure/measure.h"

typedef void (*evaluate_rejected_fn)(size_t line, const char *why);

/* Reads the file to its end. Rows that the model rejects are counted, and the first few
 * are passed to `rejected`. Any other failure of the model is an error. */
enum err_code evaluate(const struct model_folder *folder,
                       struct held_out *file,
                       evaluate_rejected_fn rejected,
                       struct metrics *out,
                       struct err *err) MUST_USE;

#endif
