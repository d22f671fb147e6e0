/* SPDX-License-Identifier: Apache-2.0 */
/* pool_call.c – builds the arguments and environment of a pool program, and names jobs.
 */
#include "coordinator/pool/pool.h"

#include <inttypes.h>
#include <stdio.h>

#include "coordinator/pool/pool_before.h"
#include "core/gpu_share.h"
#include "core/spec/pool_spec.h"

/* Digits of the home's id that distinguish its jobs from others of the same user. */
#define HOME_DIGITS 8

void pool_job_name(const char *home_id, uint32_t number, char out[POOL_JOB_NAME_SIZE])
{
    (void)snprintf(out, POOL_JOB_NAME_SIZE, "winnow-%.*s-%u", HOME_DIGITS, home_id,
                   number);
}

uint32_t pool_job_number(const char *name, const char *home_id)
{
    uint64_t number = 0;
    char expected[POOL_JOB_NAME_SIZE];
    const char *dash = name != NULL ? strrchr(name, '-') : NULL;
    if (dash == NULL || num_parse_u64(str_from(dash + 1), &number) != ERR_OK
        || number > UINT32_MAX) {
        return 0;
    }
    pool_job_name(home_id, (uint32_t)number, expected);
    return strcmp(name, expected) == 0 ? (uint32_t)number : 0;
}

static void put(struct pool_call *call, const char *name, uint64_t value)
{
    vec_push(&call->env, mem_printf("WINNOW_%s=%" PRIu64, name, value));
}

static void put_pool(struct pool_call *call, const struct pool_spec *spec)
{
    for (size_t i = 0; i < spec->options_len; i++) {
        vec_push(&call->env, pool_option_variable(&spec->options[i]));
    }
}

static void put_job(struct pool_call *call,
                    const struct pool_spec *spec,
                    const struct pool_job *job,
                    const char *home_id)
{
    char name[POOL_JOB_NAME_SIZE];
    const struct job_size *size = &job->size;
    uint64_t nodes = size->nodes > 0 ? size->nodes : 1; /* each has what is asked for */
    uint64_t slots = (size->slots > 0 ? size->slots : 1) * nodes;
    pool_job_name(home_id, job->number, name);
    vec_push(&call->env, mem_printf("WINNOW_JOB=%s", name));
    AUTO_FREE char *before = pool_before_script(spec->before);
    vec_push(&call->env, mem_printf("WINNOW_BEFORE=%s", before));
    put(call, "SLOTS", size->slots);
    put(call, "CPUS", slots * size->cpus);
    put(call, "GPUS",
        nodes * gpu_devices_for(slots / nodes, size->gpus, size->gpu_share));
    put(call, "MEMORY_MB", (slots * size->memory_bytes + (1u << 20) - 1) >> 20);
    put(call, "NODES", nodes);
    put(call, "TIME_S", (uint64_t)(spec->time_ms + MS_PER_S - 1) / MS_PER_S);
    if (spec->lead_ms > 0) {
        put(call, "LEAD_TIME_S", (uint64_t)(spec->lead_ms + MS_PER_S - 1) / MS_PER_S);
    }
    put(call, "IDLE_S", (uint64_t)(spec->idle_ms + MS_PER_S - 1) / MS_PER_S);
    vec_push(&call->jobs, job->number);
    for (size_t i = 0; i < spec->args_len; i++) {
        vec_push(&call->words, mem_strdup(spec->args[i]));
    }
}

static void put_excluded(struct pool_call *call, const struct pool *pool)
{
    AUTO_STRBUF struct strbuf nodes = STRBUF_INIT(POOL_OPTION_BYTES_MAX);
    for (size_t i = 0; i < pool->excluded.len; i++) {
        strbuf_addf(&nodes, "%s%s", i > 0 ? "," : "", pool->excluded.ptr[i]);
    }
    for (size_t i = 0; i < pool->suspected.len; i++) {
        strbuf_addf(&nodes, "%s%s", nodes.len > 0 ? "," : "", pool->suspected.ptr[i]);
    }
    if (nodes.len > 0) {
        vec_push(&call->env, mem_printf("WINNOW_EXCLUDE=%s", strbuf_cstr(&nodes)));
    }
}

/* Only the names. The variables of `winnow coordinator` are not for its users. */
static void put_secrets(struct pool_call *call, const struct pool *pool)
{
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(POOL_OPTION_BYTES_MAX);
    for (size_t i = 0; pool->is_of_command && i < pool->secrets.len; i++) {
        strbuf_addf(&names, "%s%s", i > 0 ? "," : "", pool->secrets.ptr[i].name);
    }
    if (names.len > 0) {
        vec_push(&call->env, mem_printf("WINNOW_SECRETS=%s", strbuf_cstr(&names)));
    }
}

static void put_names(struct pool_call *call, struct pool *pool, const char *home_id)
{
    char name[POOL_JOB_NAME_SIZE];
    for (size_t i = 0; i < pool->jobs.len; i++) {
        struct pool_job *job = pool->jobs.ptr[i];
        if (call->call == POOL_BACK && (!job->leaving || job->told)) {
            continue;
        }
        job->told = job->told || call->call == POOL_BACK;
        pool_job_name(home_id, job->number, name);
        vec_push(&call->words, mem_strdup(name));
        if (job->id
            != NULL) { /* one variable for all could exceed the kernel's limit */
            vec_push(&call->env, mem_printf("WINNOW_ID_%u=%s", job->number, job->id));
        }
        if (job->spoke) {
            vec_push(&call->env, mem_printf("WINNOW_AGENT_%u=%s", job->number,
                                            job->connected ? "connected" : "lost"));
        }
        vec_push(&call->jobs, job->number);
    }
}

/* A command's pool is made anew when its sweep resumes, and its key changes. */
static void
put_identity(struct pool_call *call, const struct pool *pool, const char *home_id)
{
    int kind = pool->sweep != 0 ? 's' : pool->holder != 0 ? 'c' : 'p';
    uint64_t owner = pool->sweep != 0    ? pool->sweep
                     : pool->holder != 0 ? pool->holder
                                         : pool->key;
    vec_push(&call->env, mem_printf("WINNOW_OWNER=%.*s-%c%" PRIx64 "-%s", HOME_DIGITS,
                                    home_id, kind, owner, pool->spec->name));
}

struct pool_call *pool_call_make(struct pool *pool,
                                 enum pool_act_kind call,
                                 const struct pool_job *job,
                                 const char *home_id)
{
    static const char *const verbs[POOL_ACT_NR] = {
        [POOL_ASK] = "ask", [POOL_LOOK] = "look", [POOL_BACK] = "back"
    };
    struct pool_call *made = mem_alloc(sizeof *made);
    made->pool = pool->key;
    made->call = call;
    made->program = mem_strdup(pool->spec->kind);
    vec_push(&made->words, mem_strdup(verbs[call]));
    put_pool(made, pool->spec);
    put_identity(made, pool, home_id);
    if (job != NULL) {
        put_job(made, pool->spec, job, home_id);
        put_excluded(made, pool);
        put_secrets(made, pool);
    } else {
        put_names(made, pool, home_id);
    }
    return made;
}

void pool_call_destroy(struct pool_call *call)
{
    if (call == NULL) {
        return;
    }
    vec_destroy_all(&call->words, mem_free);
    vec_destroy_all(&call->env, mem_free);
    vec_fini(&call->jobs);
    mem_free(call->program);
    mem_free(call);
}
