/* SPDX-License-Identifier: Apache-2.0 */
/* place.c – combines a sweep's stored place with a command's options. */
#include "cli/run/place.h"

#include <unistd.h>

#include "agent/prepare/programs.h"
#include "base/json_reader.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/run/internal.h"
#include "core/spec/pool_spec.h"

#define LIMIT_OPTIONS OPT_SLOTS, OPT_CPUS, OPT_MEMORY, OPT_GPUS

/* They are stored among a machine's limits. */
static const char *const gpu_variables[] = { GPUS_BY_CUDA, GPUS_BY_HIP, GPUS_BY_ROCR };

static bool has_gpu_variable(void)
{
    for (size_t i = 0; i < ARRAY_LEN(gpu_variables); i++) {
        if (environ_or(gpu_variables[i], NULL) != NULL) {
            return true;
        }
    }
    return false;
}

static bool is_any_given(const struct opts *opts, const uint8_t *list)
{
    while (*list != OPT_NR && opts->values[*list] == NULL) {
        list++;
    }
    return *list != OPT_NR;
}

bool place_names_pool(const struct opts *opts)
{
    return is_any_given(opts, OPTS(OPT_POOL, POOL_KEY_OPTIONS));
}

void place_warn_unused(const struct opts *opts)
{
    offer_warn_unused(opts, OPT_HTTP);
    opt_warn_unused(opts, OPTS(OPT_POOL, POOL_KEY_OPTIONS, OPT_SET),
                    "because another process runs the trials");
}

enum err_code place_read_pool(const struct opts *opts, char **out, struct err *err)
{
    if (opt_given(opts, OPT_POOL)) {
        enum err_code code = pool_text(opts, opts->values[OPT_POOL], opts->args + 1,
                                       opts->args_len - 1, out, err);
        return code == ERR_OK ? pool_text_check_allocation(*out, err) : code;
    }
    return opts->args_len == 1
               ? ERR_OK
               : err_set(err, ERR_USAGE,
                         "unexpected argument '%s'; arguments after -- need --pool",
                         opts->args[1]);
}

enum err_code place_check_options(const struct opts *opts, struct err *err)
{
    for (size_t i = 0; i < opts->repeats_len; i++) {
        if (!pool_has_key(opts, opts->repeats[i].value)) {
            return err_set(err, ERR_USAGE,
                           "--set %s: here --set takes keys of the pool of --pool; "
                           "%schange the sweep with winnow edit",
                           opts->repeats[i].value,
                           opt_given(opts, OPT_POOL) ? "" : "add that option, or ");
        }
    }
    AUTO_FREE char *unused = NULL;
    return place_read_pool(opts, &unused, err);
}

/* ---- the stored place ---- */

/* The program that the launch's pool needs, if it is not there; owned. */
static char *missing_program(const struct launch *launch)
{
    AUTO_POOL_SPEC struct pool_spec *pool = NULL;
    if (pool_spec_parse(launch->first_pool, "pool", &pool, NULL) != ERR_OK) {
        return NULL;
    }
    AUTO_POOL_DESCRIPTION struct pool_description program =
        pool_describe(pool, launch->directory);
    return mem_take(&program.missing);
}

static bool
stays_in_pool(const struct opts *opts, const struct launch *launch, bool says_why)
{
    if (launch->first_pool == NULL || opt_given(opts, OPT_SLOTS)) {
        return false;
    }
    AUTO_FREE char *missing = missing_program(launch);
    if (missing != NULL && says_why) {
        output_say("the sweep's pool needs '%s', which this machine lacks; its trials "
                   "run here",
                   missing);
    }
    return missing == NULL;
}

bool place_is_pool(const struct opts *opts, const char *home, const char *sweep)
{
    AUTO_LAUNCH struct launch launch;
    place_read(home, sweep, &launch);
    return opt_given(opts, OPT_POOL) || stays_in_pool(opts, &launch, false);
}

void place_warn_of_earlier(const struct opts *opts, const char *home, const char *name)
{
    AUTO_LAUNCH struct launch earlier = { .json = NULL };
    if (is_any_given(opts, OPTS(LIMIT_OPTIONS))) {
        return;
    }
    place_read(home, name, &earlier);
    for (size_t i = 0; i < ARRAY_LEN(gpu_variables) && has_gpu_variable(); i++) {
        json_object_del(place_limits(&earlier), gpu_variables[i]);
    }
    if (earlier.first_pool != NULL || json_object_size(place_limits(&earlier)) > 0) {
        AUTO_FREE char *text = place_describe(&earlier);
        output_say("the last sweep named %s ran on %s; without these options, the new "
                   "one runs on all of this machine",
                   name, text);
    }
}

/* ---- changes ---- */

/* Stores the user's GPU variables, or else sets the stored ones and returns true. Those
 * of a batch job are valid only in that job, and --gpus overrides them all. */
static bool keep_gpu_variables(json_t *limits, const struct opts *opts)
{
    struct resources_found here;
    resources_find(&(struct resources_system){ .root = NULL }, &here);
    bool is_overridden = opts->values[OPT_GPUS] != NULL || here.job_id != NULL;
    bool is_replaced = is_overridden || has_gpu_variable();
    bool is_restored = false;
    for (size_t i = 0; i < ARRAY_LEN(gpu_variables); i++) {
        const char *name = gpu_variables[i];
        if (is_replaced) {
            json_object_del(limits, name);
            json_put_optional(limits, name,
                              is_overridden ? NULL : environ_nonempty(name));
        } else if (json_str(limits, name) != NULL) {
            /* No other thread is running. NOLINTNEXTLINE(concurrency-mt-unsafe) */
            is_restored = setenv(name, json_str(limits, name), 1) == 0;
        }
    }
    return is_restored;
}

/* Fills in the limits that the options leave open, and returns whether there were any.
 * The others are remembered. */
static bool use_this_machine(struct launch *place, struct opts *opts)
{
    json_t *all = place->limits != NULL ? json_deep_copy(place->limits) : json_object();
    place->machine = place_keep(place, "machine", place_this_machine());
    json_put(place->json, "limits", all);
    place->limits = all;
    AUTO_JSON json_t *own =
        place_limits(place) != NULL ? json_incref(place_limits(place)) : json_object();
    bool is_remembered = false;
    for (const uint8_t *id = OPTS(LIMIT_OPTIONS); *id != OPT_NR; id++) {
        struct opt_about about;
        IGNORE_ERR(opt_about(&cli_run, *id, &about), "run has them all");
        json_put_optional(own, about.name, opts->values[*id]);
        is_remembered =
            is_remembered
            || (opts->values[*id] == NULL && json_str(own, about.name) != NULL);
        opts->values[*id] = json_str(own, about.name);
    }
    is_remembered = keep_gpu_variables(own, opts) || is_remembered;
    if (json_object_size(own) > 0) {
        json_put(all, place->machine, json_incref(own));
    } else {
        json_object_del(all, place->machine);
    }
    place->first_pool = place->pool = place->job_pool = NULL;
    place->is_submitted = false;
    return is_remembered;
}

static enum err_code
change_pool(struct launch *place, const struct opts *opts, struct err *err)
{
    char *changed = NULL;
    if (place->pool == NULL) {
        opt_warn_unused(opts, OPTS(POOL_KEY_OPTIONS), "without --pool");
        return ERR_OK;
    }
    if (pool_text_change(opts, place->pool, &changed, err) != ERR_OK) {
        return err->code;
    }
    place->job_pool = strcmp(changed, place->pool) == 0 ? place->job_pool : NULL;
    place->first_pool = place->pool = place_keep(place, "changed_pool", changed);
    return ERR_OK;
}

/* A pool with the same name is replaced instead, and keeps its running jobs. */
static void cancel_former_pool(const struct launch *former,
                               const struct local_run_config *config)
{
    const struct where where = { .home = config->home };
    AUTO_POOL_SPEC struct pool_spec *before = NULL;
    AUTO_POOL_SPEC struct pool_spec *now = NULL;
    if (former->pool != NULL && config->workers.pool != NULL
        && config->request.wish != WISH_NEW
        && pool_spec_parse(former->pool, "pool", &before, NULL) == ERR_OK
        && pool_spec_parse(config->workers.pool, "pool", &now, NULL) == ERR_OK
        && strcmp(before->name, now->name) != 0
        && where_needs_workers(&where, former->sweep_id)) {
        IGNORE_ERR(command_workers_cancel_jobs(config->home, former->sweep_id),
                   "it has told the user");
    }
}

static void use_given_pool(struct launch *place, const struct local_run_config *config)
{
    cancel_former_pool(place, config);
    *place =
        (struct launch){ .json = place->json,
                         .limits = place->limits,
                         .pool = config->workers.pool,
                         .directory =
                             config->request.sweep != NULL ? place->directory : NULL };
    place->first_pool =
        config->workers.pool != NULL
            ? config->workers.pool
            : place_keep(place, "first_pool", place_pool_of_file(config->request.spec));
}

enum err_code place_enter(const char *home,
                          const struct launch *launch,
                          char **home_out,
                          struct err *err)
{
    enum err_code code = fsx_real_path(home, home_out, err);
    if (code == ERR_OK && chdir(launch->directory) != 0) {
        return err_set(
            err, ERR_STATE,
            "cannot enter '%s', where the sweep's jobs were submitted: continue "
            "with winnow run FILE --pool KIND",
            launch->directory);
    }
    return code;
}

static int start_in_directory(const struct opts *opts, struct local_run_config *config)
{
    const struct launch *place = config->request.place;
    AUTO_FREE char *home = NULL;
    AUTO_FREE char *here = NULL;
    struct err err = {};
    if (fsx_real_path(".", &here, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (place->first_pool == NULL || place->directory == NULL
        || strcmp(here, place->directory) == 0) {
        return start_sweep(opts, config);
    }
    if (place_enter(config->home, place, &home, &err) != ERR_OK) {
        return output_fail(&err);
    }
    config->home = home;
    int status = start_sweep(opts, config);
    return chdir(here) == 0 ? status : 1; /* the caller's paths may be relative */
}

enum err_code place_choose(const struct opts *opts,
                           struct launch *place,
                           struct local_run_config *config,
                           struct err *err)
{
    struct opts effective = *opts;
    bool keeps_options = place->first_pool != NULL || place->detached;
    bool is_remembered = false;
    if (config->workers.pool != NULL || config->workers.attachment.has_pool) {
        use_given_pool(place, config);
    } else {
        is_remembered =
            stays_in_pool(opts, place, true) || use_this_machine(place, &effective);
    }
    if (config->workers.pool == NULL && change_pool(place, opts, err) != ERR_OK) {
        return err->code;
    }
    if (is_remembered && !config->quiet) {
        AUTO_FREE char *text = place_describe(place);
        char *note = mem_printf(place->first_pool != NULL
                                    ? "continuing in the sweep's %s; with --slots N "
                                      "trials run on this machine"
                                    : "continuing on %s",
                                text);
        config->place_note = place_keep(place, "note", note);
    }
    config->request.place = place;
    config->workers.attachment.listen = opts->values[OPT_LISTEN];
    if (keeps_options || place->first_pool != NULL) {
        start_config_from(place, config);
    }
    return offer_read(&effective, &config->workers.offer, err);
}

int place_start(const struct opts *opts,
                const char *sweep,
                const struct local_run_config *config)
{
    AUTO_LAUNCH struct launch place;
    struct local_run_config placed = *config;
    struct err err = {};
    place_read(config->home, sweep, &place);
    return place_choose(opts, &place, &placed, &err) == ERR_OK
               ? start_in_directory(opts, &placed)
               : output_fail(&err);
}
