/* SPDX-License-Identifier: Apache-2.0 */
/* removals.h – removes runs permanently while the coordinator is running, one removal
 * at a time. */
#ifndef COORDINATOR_REQUESTS_REMOVALS_H
#define COORDINATOR_REQUESTS_REMOVALS_H

#include "base/base.h"
#include "base/json_reader.h"

struct coordinator;
struct removal;

/* {"run": ID} or {"experiment": ID}, for a command line that has the home alone too.
 * Owned; NULL after an error of the reader. */
struct removal *removal_read(struct json_reader *r);
/* What the answer to it is; owned. */
char *removal_print(const struct removal *removal);

/* Takes the removal; the answer goes to the peer once it is done. ERR_AGAIN: another is
 * under way. */
enum err_code removals_add(struct coordinator *c,
                           struct removal *removal,
                           uint64_t peer,
                           uint64_t id,
                           struct err *err) MUST_USE;
/* What goes with the batch that is about to be written; NULL: nothing. */
struct removal *removals_seal(struct coordinator *c);
void removals_committed(struct coordinator *c);
/* NULL allowed. */
void removal_destroy(struct removal *removal);

#endif
