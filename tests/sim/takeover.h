/* SPDX-License-Identifier: Apache-2.0 */
/* takeover.h – a coordinator of a shared home that is frozen, replaced, and wakes up.
 */
#ifndef TESTS_SIM_TAKEOVER_H
#define TESTS_SIM_TAKEOVER_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/vec.h"
#include "store/store.h"

/* Zeroed: there is none. */
struct frozen {
    struct store *store;
    VEC(struct record *) batch; /* that it was about to commit */
};

/* Takes the open store, and its lease as another process does that has seen it expire.
 */
enum err_code frozen_replace(struct frozen *frozen,
                             const char *home,
                             struct store *store,
                             struct record *const *records,
                             size_t len,
                             struct err *err);
/* It tries to commit its batch and exits. An error if that was acknowledged. */
enum err_code frozen_wake(struct frozen *frozen, struct err *err);
void frozen_fini(struct frozen *frozen);

#endif
