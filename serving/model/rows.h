/* SPDX-License-Identifier: Apache-2.0 */
/* rows.h – one reader for each input format of a request. JSON values must have
 * passed json_view_check. */
#ifndef SERVING_MODEL_ROWS_H
#define SERVING_MODEL_ROWS_H

#include "serving/model/row_writer.h"

/* {"columns": ["sl", …], "data": [[5.1, …], …]} */
enum err_code rows_split(const struct request_context *context,
                         struct str value,
                         struct work *out,
                         struct err *err) MUST_USE;
/* [{"sl": 5.1, …}, …] */
enum err_code rows_records(const struct request_context *context,
                           struct str value,
                           struct work *out,
                           struct err *err) MUST_USE;
/* `inputs` and `instances`: records, {"sl": [5.1, …], …}, or a list of items. */
enum err_code rows_inputs(const struct request_context *context,
                          struct str value,
                          struct work *out,
                          struct err *err) MUST_USE;
/* A list whose items the model gets as they are; field: NULL: anything. */
enum err_code rows_values(const struct request_context *context,
                          const struct field *field,
                          struct str list,
                          struct work *out,
                          struct err *err) MUST_USE;
/* An object that is passed to the model unchanged, such as a chat. For Python,
 * parameters in it are passed separately. */
enum err_code rows_whole(const struct request_context *context,
                         struct str object,
                         struct work *out,
                         struct err *err) MUST_USE;
/* A table with commas, the first line its header. */
enum err_code rows_csv(const struct request_context *context,
                       struct str text,
                       struct work *out,
                       struct err *err) MUST_USE;
/* A file of Parquet, which only python reads, and the model checks. */
enum err_code rows_parquet(const struct request_context *context,
                           struct str file,
                           struct work *out,
                           struct err *err) MUST_USE;

#endif
