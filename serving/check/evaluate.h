/* SPDX-License-Identifier: Apache-2.0 */
/* evaluate.h – asks a model about rows whose right answers are known. Blocking. */
#ifndef SERVING_CHECK_EVALUATE_H
#define SERVING_CHECK_EVALUATE_H

#include "base/compiler.h"
#include "base/err.h"
#include "serving/check/held_out.h"
#include "serving/deploy/model_folder.h"
#include "serving/measure/measure.h"

/* Reads the file to its end. Rows that the model refuses are counted, and the first of
 * them told on standard error. Any other trouble of the model is an error. */
enum err_code evaluate(const struct model_folder *folder,
                       struct held_out *file,
                       struct metrics *out,
                       struct err *err) MUST_USE;

#endif
