/* SPDX-License-Identifier: Apache-2.0 */
/* visibility.h – readers that show only what their caller may read.
 *
 * On a restricted reader, a temporary view of the same name shadows each table, so
 * every query is filtered before it counts, sorts or pages. The views ask the policy
 * through SQL functions, so changing the caller prepares nothing again. Callers for
 * whom policy_reads_all holds use ordinary readers. */
#ifndef STORE_VISIBILITY_H
#define STORE_VISIBILITY_H

#include "core/access/access.h"

struct store_reader;

/* As store_reader_open. A restricted reader shows nothing until it has a caller. */
enum err_code store_reader_open_as(const char *home,
                                   bool restricted,
                                   struct store_reader **out,
                                   struct err *err);

/* Sets who asks the following queries; call it for each request. On any reader, names
 * and `last` then mean the caller's own sweeps first. */
void store_reader_set_caller(struct store_reader *reader,
                             struct policy *policy,
                             const struct principal *who);

/* Whether the reader sees an artifact, package or input with this SHA-256. */
enum err_code store_hash_is_visible(struct store_reader *reader,
                                    const char *hash,
                                    bool *visible_out,
                                    struct err *err);

/* Whether the caller must not get a package, even of a sweep that it may read. Private
 * files are for those who control the sweep, and its config file for editors too.
 * `name` is the package's SHA-256, or the id of a sweep or matrix for all its packages.
 */
enum err_code store_package_is_withheld(struct store_reader *reader,
                                        const char *name,
                                        bool *withheld_out,
                                        struct err *err);

/* The policy as it is stored now; for policy_unref. */
enum err_code
store_reader_policy(struct store_reader *reader, struct policy **out, struct err *err);

/* The id of the newest event, including hidden ones. It lets a stream skip them. */
enum err_code
store_newest_event(struct store_reader *reader, int64_t *id_out, struct err *err);

#endif
