/* SPDX-License-Identifier: Apache-2.0 */
/* quota.c – tracks the stored and reserved bytes of artifacts; see quota.h. */
#include "coordinator/files/files.h"

uint64_t quota_smaller(uint64_t a, uint64_t b)
{
    return a == 0 || (b != 0 && b < a) ? b : a;
}

void quota_reserve(struct quota *quota, const struct blob_hash *hash, uint64_t size)
{
    vec_push(&quota->reserved.items, *hash);
    quota->reserved_bytes += size;
}

void quota_release(struct quota *quota,
                   const struct blob_hash *hash,
                   uint64_t size,
                   bool stored)
{
    size_t at = blob_hashes_find(&quota->reserved, hash);
    ASSERT(at < quota->reserved.items.len);
    vec_remove_at(&quota->reserved.items, at);
    quota->reserved_bytes -= size;
    if (stored) {
        quota->stored_bytes += size;
        quota->completed_bytes += size;
    }
}

void quota_count_begin(const struct quota *quota, struct quota_count *out)
{
    *out = (struct quota_count){ .completed_bytes = quota->completed_bytes };
    for (size_t i = 0; i < quota->reserved.items.len; i++) {
        vec_push(&out->skip.items, quota->reserved.items.ptr[i]);
    }
}

void quota_count_end(struct quota *quota, struct quota_count *count, uint64_t bytes)
{
    quota->stored_bytes = bytes + (quota->completed_bytes - count->completed_bytes);
    vec_fini(&count->skip.items);
}

void quota_fini(struct quota *quota)
{
    vec_fini(&quota->reserved.items);
}
