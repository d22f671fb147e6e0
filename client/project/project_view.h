/* SPDX-License-Identifier: Apache-2.0 */
/* project_view.h – lists, compares and copies the stored project of a sweep. Blocking;
 * `err` must not be NULL. */
#ifndef CLIENT_PROJECT_PROJECT_VIEW_H
#define CLIENT_PROJECT_PROJECT_VIEW_H

#include "client/connection/where.h"

/* Appends a row for each file. With `other`, a directory or a sweep, appends a row for
 * each file that differs instead. */
enum err_code project_view(const struct where *where,
                           const char *sweep,
                           const char *other,
                           json_t *rows,
                           struct err *err) MUST_USE;

/* Makes a writable copy in `dir`. */
enum err_code project_copy(const struct where *where,
                           const char *sweep,
                           const char *dir,
                           struct err *err) MUST_USE;

#endif
