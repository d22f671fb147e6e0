/* SPDX-License-Identifier: Apache-2.0 */
/* pool_setup.c – warns about the settings of pools, such as those that waste GPUs. */
#include "client/launch/launch.h"

#include "core/spec/sweep_spec.h"

static void warn_of_pool(const struct pool_spec *pool, bool uses_gpus, warn_fn *warn)
{
    AUTO_POOL_DESCRIPTION struct pool_description program = pool_describe(pool, NULL);
    const char *request = program.gpu_request;
    if (program.warning != NULL) {
        warn("pool '%s': %s", pool->name, program.warning);
    }
    if (request != NULL && !uses_gpus) {
        AUTO_FREE char *why = pool_idle_gpus(1, 1, 0, 0);
        warn("pool '%s' requests GPUs with '%s', but %s", pool->name, request, why);
    }
}

void pool_warn_of_settings(const struct sweep_spec *sweep,
                           const char *text,
                           warn_fn *warn)
{
    AUTO_POOL_SPEC struct pool_spec *pool = NULL;
    bool uses_gpus = sweep != NULL && sweep->run.resources.gpus > 0;
    for (size_t i = 0; sweep != NULL && i < sweep->pools_len; i++) {
        warn_of_pool(sweep->pools[i], uses_gpus, warn);
    }
    if (text != NULL && pool_spec_parse(text, "pool", &pool, NULL) == ERR_OK) {
        warn_of_pool(pool, uses_gpus, warn);
    }
}
