/* SPDX-License-Identifier: Apache-2.0 */
/* cluster_thread.h – somebody who runs trials: the coordinator that holds the place,
 * or, when nobody does, a coordinator and an agent in this process, on a thread of
 * their own. */
#ifndef COORDINATOR_LOCAL_CLUSTER_CLUSTER_THREAD_H
#define COORDINATOR_LOCAL_CLUSTER_CLUSTER_THREAD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "cli/io/opt.h"
#include "cli/io/where_options.h"

struct lab;

/* opts: what an agent that is made here offers (cli/offer.h, CACHE_OPTIONS); slots: how
 * many it has, unless they say. Asked from then on through where.h. */
enum err_code lab_open(const struct opts *opts,
                       const struct where *where,
                       uint32_t slots,
                       struct lab **out,
                       struct err *err) MUST_USE;
/* Whether agents on other machines may have to reach this one. */
bool lab_is_remote(const struct lab *lab);
/* "HOST:PORT" of the page of a coordinator that was made here; NULL: none. Borrowed. */
const char *lab_http(const struct lab *lab);
/* Ends what was made here, in order. NULL allowed. */
void lab_close(struct lab *lab);

#endif
