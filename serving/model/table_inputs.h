/* SPDX-License-Identifier: Apache-2.0 */
/* table_inputs.h – applies a model's signature to the columns of a table, for files and
 * request bodies alike. A signature may be NULL. */
#ifndef SERVING_MODEL_TABLE_INPUTS_H
#define SERVING_MODEL_TABLE_INPUTS_H

#include "core/table/table_reader.h"
#include "serving/model/signature.h"

/* Maps the name of each input to its `struct field`. */
void table_inputs_index(const struct signature *signature, struct map_str *out);

/* Declares the column's type. `position` counts the columns that the model gets, for
 * signatures without names. */
void table_inputs_declare(const struct signature *signature,
                          const struct map_str *index,
                          struct str name,
                          size_t position,
                          struct typed_column *column);

#endif
