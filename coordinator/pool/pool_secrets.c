/* SPDX-License-Identifier: Apache-2.0 */
/* pool_secrets.c – notices that a pool's jobs do not get a secret. Pure. */
#include "coordinator/pool/pool.h"

#include "core/spec/pool_spec.h"

static const struct pool_secret *find_secret(const struct pool *pool, const char *name)
{
    for (size_t i = 0; i < pool->secrets.len; i++) {
        if (strcmp(pool->secrets.ptr[i].name, name) == 0) {
            return &pool->secrets.ptr[i];
        }
    }
    return NULL;
}

void pool_add_secrets(struct pool *pool, char *const *names, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (find_secret(pool, names[i]) == NULL) {
            vec_push(&pool->secrets, ((struct pool_secret){ mem_strdup(names[i]), 0 }));
        }
    }
}

void pool_forget_secrets(struct pool *pool)
{
    for (size_t i = 0; i < pool->secrets.len; i++) {
        mem_free(pool->secrets.ptr[i].name);
    }
    vec_fini(&pool->secrets);
    for (size_t i = 0; i < pool->jobs.len; i++) {
        pool->jobs.ptr[i]->secrets_len = 0;
    }
}

void pool_see_variables(struct pool *pool,
                        const struct pool_job *job,
                        const char *variables)
{
    for (size_t i = 0; i < pool->secrets.len; i++) {
        struct pool_secret *secret = &pool->secrets.ptr[i];
        if (str_list_has(str_from(text_or(variables, "")), ',', secret->name)) {
            secret->misses = 0;
        } else if (!job->seen && i < job->secrets_len) {
            secret->misses++;
        }
    }
}

bool pool_lacks_secret(const struct pool *pool)
{
    bool lacks = false;
    for (size_t i = 0; i < pool->secrets.len; i++) {
        lacks |= pool->secrets.ptr[i].misses > 0;
    }
    return lacks;
}

/* Hosts may differ, so as many jobs get their chance as the pool may have. */
const char *pool_missing_secret(const struct pool *pool, char *const *names, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        const struct pool_secret *secret = find_secret(pool, names[i]);
        if (secret != NULL && secret->misses >= POOL_FAILS_FIRST
            && secret->misses >= pool->spec->max_jobs) {
            return names[i];
        }
    }
    return NULL;
}

char *pool_secret_advice(const struct pool *pool, const char *name)
{
    if (strcmp(pool->spec->kind, "kubernetes") == 0) {
        return mem_printf(
            "put %s in a Kubernetes Secret, and name that in the pool's key `secrets`",
            name);
    }
    if ((pool->features & POOL_SHARES_FILES) != 0
        || ((pool->features & POOL_SENDS_SECRETS) != 0 && pool->is_of_command)) {
        return mem_printf("export %s and restart the %s, or let the pool's `before` "
                          "read it from a file",
                          name, pool->is_of_command ? "command" : "coordinator");
    }
    return mem_printf("let the pool's `before` read %s from a file on its hosts", name);
}
