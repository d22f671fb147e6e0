/* SPDX-License-Identifier: Apache-2.0 */
/* result_files.h – the artifacts in which an evaluation passes its results to the
 * check:
 *
 *   predictions.jsonl   per row: {"line", "label", "prediction"}, or "error" instead
 *                       of "prediction"
 *   evaluation.json     {"runtime", "label", "warnings", "reference"}; written last.
 *                       The reference is that of serving/monitor/profile.h
 *
 * The check computes the metrics from them, because the rows and the task depend on
 * both versions. Blocking. */
#ifndef SERVING_CHECK_RESULT_FILES_H
#define SERVING_CHECK_RESULT_FILES_H

#include "client/connection/where.h"
#include "serving/measure/measure.h"

/* Appends the row's line of predictions.jsonl. */
void result_files_format_row(const struct measure_row *row, struct strbuf *out);
/* Creates predictions.jsonl. */
enum err_code
result_files_create(const char *dir, int *fd_out, struct err *err) MUST_USE;
enum err_code
result_files_finish(const char *dir, const json_t *summary, struct err *err) MUST_USE;

/* Whether both files of the run are stored. */
bool result_files_exist(struct look *look, const char *run);
/* Waits for the upload of an artifact that is one line of JSON, and parses it. */
enum err_code result_files_read_json(struct look *look,
                                     const char *run,
                                     const char *name,
                                     json_t **out,
                                     struct err *err) MUST_USE;
/* Waits for both files, adds the run's rows to a version of the measure, and returns
 * evaluation.json. */
enum err_code result_files_read(struct look *look,
                                const char *run,
                                struct measure *measure,
                                size_t version,
                                json_t **summary_out,
                                struct err *err) MUST_USE;

#endif
