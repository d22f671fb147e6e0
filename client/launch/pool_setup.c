/* SPDX-License-Identifier: Apache-2.0 */
/* pool_setup.c – warns about pools that would waste GPUs. */
#include "client/launch/launch.h"

#include "core/spec/sweep_spec.h"

static void warn_of_pool(const struct pool_spec *pool, warn_fn *warn)
{
    AUTO_POOL_DESCRIPTION struct pool_description program = pool_describe(pool, NULL);
    const char *request = program.gpu_request;
    if (request != NULL) {
        AUTO_FREE char *why = pool_idle_gpus(1, 1, 0, 0);
        warn("pool '%s' requests GPUs with '%s', but %s", pool->name, request, why);
    }
}

void pool_warn_idle_gpus(const struct sweep_spec *sweep,
                         const char *text,
                         warn_fn *warn)
{
    AUTO_POOL_SPEC struct pool_spec *pool = NULL;
    if (sweep != NULL && sweep->run.resources.gpus > 0) {
        return;
    }
    for (size_t i = 0; sweep != NULL && i < sweep->pools_len; i++) {
        warn_of_pool(sweep->pools[i], warn);
    }
    if (text != NULL && pool_spec_parse(text, "pool", &pool, NULL) == ERR_OK) {
        warn_of_pool(pool, warn);
    }
}
