/* SPDX-License-Identifier: Apache-2.0 */
/* offer.c – the options that say what an agent offers.
 * Knows their values. Does not know what is there. */
#include "cli/offer.h"

#include <string.h>

#include "agent/agent.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/sys/environ.h"
#include "cli/io/io.h"
#include "cli/io/output.h"
#include "core/gpu_share.h"
#include "core/spec/sweep_spec.h"

static enum err_code
read_memory(const struct opts *opts, uint64_t *bytes_out, struct err *err)
{
    const char *text = opts->values[OPT_MEMORY];
    if (text == NULL) {
        return ERR_OK;
    }
    if (num_parse_size_bytes(str_from(text), bytes_out) != ERR_OK || *bytes_out == 0) {
        return err_set(err, ERR_USAGE,
                       "--memory is '%s', expected a size with a unit, such as 16GiB",
                       text);
    }
    return ERR_OK;
}

/* Each measurement reads the page tables of all its processes. */
#define SAMPLE_MS_MIN 100

static enum err_code
read_sample(const struct opts *opts, int64_t *ms_out, struct err *err)
{
    const char *text = opts->values[OPT_SAMPLE];
    if (text != NULL && strcmp(text, "off") == 0) {
        *ms_out = -1;
        return ERR_OK;
    }
    if (text != NULL
        && (num_parse_duration_ms(str_from(text), ms_out) != ERR_OK
            || *ms_out < SAMPLE_MS_MIN)) {
        return err_set(err, ERR_USAGE,
                       "--sample is '%s', expected a duration of at least %dms, such "
                       "as 10s, or off",
                       text, SAMPLE_MS_MIN);
    }
    return ERR_OK;
}

enum err_code offer_read(const struct opts *opts, struct offer *out, struct err *err)
{
    *out = (struct offer){ .resources = { .gpus = opts->values[OPT_GPUS] },
                           .no_bind = opt_given(opts, OPT_NO_BIND) };
    struct opt_reader r = { .opts = opts, .err = err };
    opt_u32(&r, OPT_SLOTS, 1, &out->slots);
    opt_u32(&r, OPT_CPUS, 1, &out->resources.cpus);
    if (r.code != ERR_OK
        || read_memory(opts, &out->resources.memory_bytes, err) != ERR_OK
        || read_sample(opts, &out->usage_ms, err) != ERR_OK) {
        return err->code;
    }
    return out->resources.gpus != NULL ? resources_check_gpus(out->resources.gpus, err)
                                       : ERR_OK;
}

void offer_warn_unused(const struct opts *opts, enum opt_id web)
{
    opt_warn_unused(opts,
                    OPTS(OFFER_OPTIONS, CACHE_OPTIONS, (uint8_t)web, OPT_ARTIFACTS,
                         OPT_ARTIFACT_QUOTA, OPT_LOG_LIMIT, OPT_LOG_AGE, OPT_LISTEN,
                         OPT_COORDINATOR, OPT_COORDINATOR_ARGS),
                    "because another process runs the trials, and keeps its options");
}

/* It limits this machine, but looks like sbatch's option of that name. */
static void warn_of_request(const struct opts *opts, enum opt_id id)
{
    const char *value = text_or(opts->values[id], "");
    bool is_amount = value[0] >= '1' && value[0] <= '9' && strchr(value, ',') == NULL;
    AUTO_FREE char *why = mem_printf(
        "with a pool; to request that for each trial, use --set run.resources.%s=%s",
        opt_name(id) + strlen("--"), is_amount ? value : "N");
    opt_warn_unused(opts, OPTS((uint8_t)id), why);
}

void offer_warn_of_pool(const struct opts *opts, bool has_pool)
{
    if (!has_pool) {
        opt_warn_unused(opts, OPTS(OPT_LISTEN),
                        "without a pool; to accept agents, use winnow coordinator");
        return;
    }
    warn_of_request(opts, OPT_CPUS);
    warn_of_request(opts, OPT_MEMORY);
    warn_of_request(opts, OPT_GPUS);
    opt_warn_unused(opts, OPTS(OPT_NO_BIND, OPT_SAMPLE, CACHE_OPTIONS),
                    "with a pool: no trial runs in this process");
    if (!opt_given(opts, OPT_POOL)) {
        opt_warn_unused(opts, OPTS(OPT_SLOTS),
                        "on the pools of the sweep file, which have the key 'slots'");
    }
}

void offer_say_shortage(const struct offer *offer,
                        const struct agent_status *status,
                        const struct resources *need)
{
    static const struct resources one = { .cpus = 1, .gpus = 1 };
    const struct resources *each = need != NULL ? need : &one;
    size_t gpus = status->resources->gpus.len;
    size_t by_gpus =
        each->gpus > 0 ? gpu_trials_on(gpus, each->gpus, each->gpu_share) : 0;
    size_t wanted = MAX_OF(offer->slots, by_gpus);
    if (offer->slots > 0 && by_gpus > 0 && by_gpus < wanted) {
        wanted = by_gpus;
    }
    size_t can = each->cpus > 0 ? status->resources->cpus / each->cpus : wanted;
    if (can == 0 || can >= wanted) { /* 0: explain says that it never fits */
        return;
    }
    AUTO_STRBUF struct strbuf cpus = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    resources_print_cpus(status->resources, &cpus);
    output_say("only %zu trial%s at a time instead of %zu: each needs %u cpu%s, and "
               "there %s %s; pass --cpus %zu to oversubscribe",
               can, can == 1 ? " runs" : "s run", wanted, each->cpus,
               each->cpus == 1 ? "" : "s", status->resources->cpus == 1 ? "is" : "are",
               strbuf_cstr(&cpus), wanted * each->cpus);
}

size_t offer_count_gpus(void)
{
    struct resources_found found;
    resources_find(&(struct resources_system){ .root = NULL }, &found);
    return found.gpus.len;
}

void offer_warn_idle_nodes(const struct sweep_spec *spec,
                           const struct agent_status *status)
{
    /* If winnow runs in a step, other steps may use the other nodes. */
    if (status->nodes != NULL && spec->run.resources.nodes <= 1
        && environ_nonempty("SLURM_JOB_ID") != NULL
        && environ_nonempty("SLURM_STEP_NUM_TASKS") == NULL) {
        output_say("trials run on this machine only, so the Slurm job's other nodes "
                   "stay idle; pass --pool srun to use them all");
    }
}

uint64_t offer_capacity(const struct agent_status *status, const struct resources *need)
{
    const struct resources_found *has = status->resources;
    uint64_t trials = need->nodes > 1 ? 1 : status->slots;
    if (need->cpus > 0) {
        trials = MIN_OF(trials, has->cpus / need->cpus);
    }
    if (need->gpus > 0) {
        trials =
            MIN_OF(trials, gpu_trials_on(has->gpus.len, need->gpus, need->gpu_share));
    }
    if (need->memory_bytes > 0 && has->memory_bytes > 0) {
        trials = MIN_OF(trials, has->memory_bytes / need->memory_bytes);
    }
    return trials;
}

uint64_t offer_capacity_here(const struct resources *need)
{
    struct resources_found found;
    resources_find(&(struct resources_system){ .root = NULL }, &found);
    const struct agent_status status = { .slots = found.cpus, .resources = &found };
    return offer_capacity(&status, need);
}

enum err_code offer_check_secrets(const struct sweep_spec *spec, struct err *err)
{
    for (size_t i = 0; spec != NULL && i < spec->secrets_len; i++) {
        if (environ_nonempty(spec->secrets[i]) == NULL) {
            return err_set(err, ERR_USAGE,
                           "the sweep needs the secret %s: export it, and run again",
                           spec->secrets[i]);
        }
    }
    return ERR_OK;
}
