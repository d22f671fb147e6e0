/* SPDX-License-Identifier: Apache-2.0 */
/* takeover.c – see takeover.h. */
#include "tests/sim/takeover.h"

#include "base/limits.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "store/journal/journal.h"

enum err_code frozen_replace(struct frozen *frozen,
                             const char *home,
                             struct store *store,
                             struct record *const *records,
                             size_t len,
                             struct err *err)
{
    AUTO_FREE char *journal = fsx_path_join(home, HOME_JOURNAL);
    struct lease *lease = NULL;
    enum err_code code = ERR_AGAIN;
    frozen->store = store;
    for (size_t i = 0; i < len; i++) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&frozen->batch, record_clone(records[i]));
    }
    while (code == ERR_AGAIN) { /* its renewals follow the real clock */
        struct lease_state seen;
        code = lease_read(journal, &seen, err);
        code = code == ERR_OK
                   ? lease_take(journal, &seen, 1, HOME_LEASE_MS, &lease, err)
                   : code;
    }
    lease_release(lease);
    return code;
}

enum err_code frozen_wake(struct frozen *frozen, struct err *err)
{
    bool acknowledged =
        frozen->batch.len > 0
        && store_apply(frozen->store, frozen->batch.ptr, frozen->batch.len, NULL)
               == ERR_OK;
    frozen_fini(frozen);
    return acknowledged ? err_set(err, ERR_INTERNAL,
                                  "takeover: a replaced coordinator committed a batch")
                        : ERR_OK;
}

void frozen_fini(struct frozen *frozen)
{
    store_close(mem_take(&frozen->store));
    for (size_t i = 0; i < frozen->batch.len; i++) {
        record_destroy(frozen->batch.ptr[i]);
    }
    vec_fini(&frozen->batch);
}
