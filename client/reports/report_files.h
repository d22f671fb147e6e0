/* SPDX-License-Identifier: Apache-2.0 */
/* report_files.h – the files of a run, as a saved report embeds them. */
#ifndef CLIENT_REPORTS_REPORT_FILES_H
#define CLIENT_REPORTS_REPORT_FILES_H

#include "base/json.h"

struct look;

/* [{path, size, base64?}]. Images have their content while `*bytes_left` lasts, the
 * newest first. New reference. */
json_t *
report_files_read(struct look *look, const char *run, uint64_t *bytes_left) MUST_USE;

#endif
