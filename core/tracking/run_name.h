/* SPDX-License-Identifier: Apache-2.0 */
/* run_name.h – names for runs whose clients gave none. Pure. */
#ifndef CORE_TRACKING_RUN_NAME_H
#define CORE_TRACKING_RUN_NAME_H

#include "base/compiler.h"
#include "core/ids.h"

/* "amber-otter-417", from the run's id (mem_free). */
char *run_name_invent(const struct run_id *id) MUST_USE;

/* Whether a tool has chosen it: a name like that, a time, or the number of a trial. */
bool run_name_is_automatic(const char *name);

#endif
