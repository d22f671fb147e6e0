/* SPDX-License-Identifier: Apache-2.0 */
/* trial_env.c – builds a trial's payload for the helper.
 *
 * Owns: the names and values of a trial's environment.
 * Knows: the sweep's space and command.
 * Does not know: processes; folders are given by name. */
#include "agent/trial_env.h"

#include <math.h>
#include <string.h>
#include <sys/stat.h>

#include "agent/container.h"
#include "agent/helper/protocol.h"
#include "agent/helper/writes.h"
#include "agent/internal.h"
#include "agent/prepare/env_manager.h"
#include "agent/prepare/environment.h"
#include "agent/tracking.h"
#include "base/ascii.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "core/spec/input_spec.h"
#include "core/spec/point.h"
#include "core/spec/python_command.h"
#include "core/spec/shell_arguments.h"
#include "core/spec/spec_reproduce.h"
#include "core/spec/sweep_spec.h"
#include "core/value.h"

/* "pipe:[17] pipe:[18]", as the system names them; read by agent/helper/flush.c. */
#define OUTPUTS_NAME "WINNOW_OUTPUTS"

static const uint32_t PAYLOAD_MAX = HELPER_PAYLOAD_MAX;

/* What libraries ask when they decide how many threads to use. The first stands for the
 * others too, so who sets that one has said it all. */
static const char *const thread_variables[] = {
    "OMP_NUM_THREADS",     "OPENBLAS_NUM_THREADS", "MKL_NUM_THREADS",
    "NUMEXPR_NUM_THREADS", "LOKY_MAX_CPU_COUNT",
};

static void
env_add(struct strbuf *block, uint32_t *len, const char *name, const char *v)
{
    strbuf_adds(block, name);
    strbuf_addc(block, '=');
    strbuf_adds(block, v);
    strbuf_add(block, "", 1);
    (*len)++;
}

/* Variables of the agent that a trial must not inherit: those of a trial that the agent
 * itself may run in, and those that are set for each trial. */
static bool env_is_replaced(const char *entry, const struct gpus *gpus)
{
    static const char *const names[] = { "PATH",
                                         "WINNOW_EXE",
                                         "WINNOW_SWEEP",
                                         "WINNOW_TRIAL",
                                         "WINNOW_ATTEMPT",
                                         "WINNOW_RUN_ID",
                                         "WINNOW_SOCKET",
                                         "WINNOW_TMP",
                                         "WINNOW_PARAMS",
                                         "WINNOW_ARTIFACTS",
                                         "WINNOW_RESUME",
                                         "WINNOW_STOP_STEP",
                                         "PWD",
                                         "OLDPWD",
                                         "WINNOW_CHECKPOINT_DIR",
                                         "WINNOW_NODES",
                                         "WINNOW_NODELIST",
                                         "WINNOW_SEED",
                                         "WINNOW_REPEAT",
                                         "WINNOW_ACCESS",
                                         "WINNOW_CONFIG",
                                         "WINNOW_COPY",
                                         "WINNOW_ORIGINAL",
                                         "WINNOW_JOIN",
                                         PORT_VARIABLE,
                                         SWEEP_TIME_VARIABLE,
                                         IN_PLACE_VARIABLE,
                                         "WINNOW_PROJECT",
                                         "WINNOW_PROJECT_SENT",
                                         OUTPUTS_NAME };
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (text_has_head(entry, names[i], '=')) {
            return true;
        }
    }
    if (text_has_head(entry, "MLFLOW_RUN_ID",
                      '=')) { /* of the process that started the agent */
        return true;
    }
    if (gpus->len > 0 && gpus_is_variable(gpus, entry)) {
        return true;
    }
    return str_starts(str_from(entry), STR_LIT("WINNOW_PARAM_"));
}

/* Variables that describe the agent as one rank of a parallel launch. Lightning,
 * Accelerate, JAX and MPI libraries would take the trial for that rank, and start none
 * of their own. SLURM_NPROCS stays, because `srun -c1` would otherwise start a task on
 * every CPU; so does SLURM_TASKS_PER_NODE, which Open MPI's mpirun requires. */
static bool env_describes_rank(const char *entry)
{
    static const char *const prefixes[] = {
        "SLURM_NTASKS=",    "SLURM_NTASKS_PER_NODE=",
        "SLURM_PROCID=",    "SLURM_LOCALID=",
        "SLURM_NODEID=",    "SLURM_STEP_ID=",
        "SLURM_STEPID=",    "SLURM_STEP_NUM_TASKS=",
        "PMI_RANK=",        "PMI_SIZE=",
        "PMI_FD=",          "PMIX_RANK=",
        "PMIX_NAMESPACE=",  "MPI_LOCALRANKID=",
        "MPI_LOCALNRANKS=", "OMPI_COMM_WORLD_",
        "MV2_COMM_WORLD_",  "JSM_NAMESPACE_",
    };
    for (size_t i = 0; i < ARRAY_LEN(prefixes); i++) {
        if (str_starts(str_from(entry), str_from(prefixes[i]))) {
            return true;
        }
    }
    return false;
}

/* Variables that make programs write line by line into a pipe; of each the agent's own
 * value, which stays. */
struct flushing {
    const char *preload;
    const char *perl;
    bool python;
    bool off; /* WINNOW_FLUSH=0 */
};

/* True for an entry that is written anew with something added. */
static bool flushing_read(struct flushing *said, const char *entry)
{
    said->python = said->python || text_has_head(entry, "PYTHONUNBUFFERED", '=');
    said->off = said->off || strcmp(entry, "WINNOW_FLUSH=0") == 0;
    if (text_has_head(entry, "LD_PRELOAD", '=')) {
        said->preload = entry + strlen("LD_PRELOAD=");
        return true;
    }
    if (text_has_head(entry, "PERL5OPT", '=')) {
        said->perl = entry + strlen("PERL5OPT=");
        return true;
    }
    return false;
}

static uint32_t threads_said_by(const char *entry)
{
    for (uint32_t i = 0; i < ARRAY_LEN(thread_variables); i++) {
        if (text_has_head(entry, thread_variables[i], '=')) {
            return i == 0 ? UINT32_MAX : (uint32_t)1 << i;
        }
    }
    return 0;
}

bool trial_env_is_threads(const char *entry)
{
    return threads_said_by(entry) != 0;
}

/* The batch system has set it to the size of the whole job, which trials share. */
static bool is_job_threads(const char *entry, uint32_t job_threads)
{
    AUTO_FREE char *end = mem_printf("=%u", job_threads);
    return job_threads > 0 && trial_env_is_threads(entry)
           && str_ends(str_from(entry), str_from(end));
}

/* What stands there already comes first. */
static void add_behind(struct trial_env *env,
                       const char *name,
                       const char *said,
                       const char *separator,
                       const char *more)
{
    bool both = said != NULL && said[0] != '\0' && more != NULL;
    AUTO_FREE char *value = both ? mem_printf("%s%s%s", said, separator, more) : NULL;
    const char *one = more != NULL ? more : said;
    if (both || one != NULL) {
        env_add(&env->block, &env->len, name, both ? value : one);
    }
}

static void
add_flushing(struct trial_env *env, const struct flushing *said, const char *library)
{
    /* perl has buffers of its own. A module whose import is not called changes nothing
     * in the program, and what stands behind it runs first. One-liners between two
     * other programs work on data, as those in agent/helper/flush.c. */
    static const char perl[] =
        "-Mstrict();$|=-p(STDOUT)&&($0ne\"-e\"||index($ENV{" OUTPUTS_NAME
        "}||\"\",readlink(\"/proc/self/fd/1\")||0)>=0)";
    add_behind(env, "LD_PRELOAD", said->preload, ":", said->off ? NULL : library);
    add_behind(env, "PERL5OPT", said->perl, " ", said->off ? NULL : perl);
    if (!said->python && !said->off) {
        env_add(&env->block, &env->len, "PYTHONUNBUFFERED", "1");
    }
}

/* The value of the first of these variables that is not empty; NULL: there is none. */
static const char *first_value(const char *const *entries, const char *names)
{
    struct str rest = str_from(names);
    for (struct str name; str_split_next(&rest, ' ', &name);) {
        for (size_t i = 0; entries[i] != NULL; i++) {
            const char *entry = entries[i];
            if (strncmp(entry, name.ptr, name.len) == 0 && entry[name.len] == '='
                && entry[name.len + 1] != '\0') {
                return entry + name.len + 1;
            }
        }
    }
    return NULL;
}

/* HTTP clients send even loopback requests to a proxy, which cannot reach the agent's
 * tracking server. They differ in the spelling that they prefer, so both keep the
 * user's hosts. "*" must stand alone. */
static void add_no_proxy(struct trial_env *env, const char *const *entries)
{
    const char *const names[] = { "no_proxy", "NO_PROXY" };
    const char *const hosts[] = { first_value(entries, "no_proxy NO_PROXY"),
                                  first_value(entries, "NO_PROXY no_proxy") };
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        bool has_all = strcmp(text_or(hosts[i], ""), "*") == 0;
        add_behind(env, names[i], hosts[i], ",", has_all ? NULL : TRACKING_HOST);
    }
}

bool trial_env_is_no_proxy(const char *entry)
{
    return text_has_head(entry, "no_proxy", '=')
           || text_has_head(entry, "NO_PROXY", '=');
}

void trial_env_init(struct trial_env *env, const struct trial_env_config *config)
{
    *env = (struct trial_env){ .gpus = config->gpus,
                               .has_tracking = config->tracking_url != NULL };
    env->gpu_sharing = gpus_sharing_unset(config->environ);
    env->is_in_slurm_job = first_value(config->environ, "SLURM_JOB_ID") != NULL;
    strbuf_init(&env->block, (size_t)PAYLOAD_MAX);
    const char *path = "/usr/local/bin:/usr/bin:/bin";
    /* Of a trial in which the agent runs, and so not the user's choice. */
    AUTO_FREE char *outer_port =
        mem_printf("=%s", text_or(first_value(config->environ, PORT_VARIABLE), ""));
    struct flushing flushing = { .preload = NULL };
    bool avoids_proxy =
        env->has_tracking && first_value(config->environ, "MLFLOW_TRACKING_URI") == NULL
        && first_value(config->environ, "http_proxy HTTP_PROXY all_proxy ALL_PROXY")
               != NULL;
    for (size_t i = 0; config->environ[i] != NULL; i++) {
        const char *entry = config->environ[i];
        if (is_job_threads(entry, config->job_threads)
            || (trial_port_is_variable(entry)
                && str_ends(str_from(entry), str_from(outer_port)))) {
            continue;
        }
        /* Who names a server of his own wants his trials to log there. */
        env->has_tracking =
            env->has_tracking && !text_has_head(entry, "MLFLOW_TRACKING_URI", '=');
        if (text_has_head(entry, "PATH", '=')) {
            path = entry + strlen("PATH=");
        }
        env->threads_said |= threads_said_by(entry);
        bool is_added_to = flushing_read(&flushing, entry)
                           || (avoids_proxy && trial_env_is_no_proxy(entry));
        if (env_describes_rank(entry)) {
            env_texts_add(&env->rank, entry);
        } else if (!is_added_to && !env_is_replaced(entry, config->gpus)) {
            strbuf_add(&env->block, entry, strlen(entry) + 1);
            env->len++;
        }
    }
    const char *last = config->last_dir;
    strbuf_init(&env->recorder, PATH_BYTES_MAX);
    if (config->recorder != NULL) {
        const char *const words[] = { config->exe_path, config->recorder, "--" };
        for (size_t i = 0; i < ARRAY_LEN(words); i++) {
            strbuf_add(&env->recorder, words[i], strlen(words[i]) + 1);
        }
        env->recorder_len = ARRAY_LEN(words);
    }
    env->bin_dir = mem_strdup(config->bin_dir);
    env->socket_path = mem_strdup(config->socket_path);
    env->helper_path = mem_strdup(config->helper_path);
    env->nodes = mem_strdup(config->nodes != NULL ? config->nodes : "localhost");
    env->path = last != NULL ? mem_printf("%s:%s", path, last) : mem_strdup(path);
    AUTO_FREE char *full = mem_printf("%s:%s", env->bin_dir, env->path);
    env_add(&env->block, &env->len, "PATH", full);
    env_add(&env->block, &env->len, HELPER_ENV_EXE, config->exe_path);
    env_add(&env->block, &env->len, HELPER_ENV_SOCKET, config->socket_path);
    if (env->has_tracking) {
        env_add(&env->block, &env->len, "MLFLOW_TRACKING_URI", config->tracking_url);
        env_add(&env->block, &env->len, "MLFLOW_EXPERIMENT_ID", "0");
    }
    if (avoids_proxy) {
        add_no_proxy(env, config->environ);
    }
    add_flushing(env, &flushing, config->flush_library);
}

void trial_env_fini(struct trial_env *env)
{
    strbuf_fini(&env->block);
    strbuf_fini(&env->recorder);
    env_texts_fini(&env->rank);
    mem_free(env->bin_dir);
    mem_free(env->path);
    mem_free(env->socket_path);
    mem_free(env->helper_path);
    mem_free(env->nodes);
}

/* A copy's files may be named after its first ancestor. */
static uint32_t program_number(const struct trial_words *words)
{
    return spec_number_for_program(words->spec, words->spec->population != NULL
                                                    ? words->member.origin
                                                    : words->key.trial);
}

static void add_number(struct trial_launch *launch, const char *name, uint32_t value)
{
    strbuf_addf(&launch->payload, "%s=%u", name, value);
    strbuf_add(&launch->payload, "", 1);
    launch->envc++;
}

/* WINNOW_PARAM_<NAME>=value for each active parameter. */
static void add_params(struct trial_launch *launch, const struct trial_words *words)
{
    const struct space *space = words->spec->space;
    for (size_t i = 0; i < space_len_all(space); i++) {
        double v = space_at(space, i, words->x);
        if (isnan(v)) {
            continue;
        }
        strbuf_adds(&launch->payload, "WINNOW_PARAM_");
        for (const char *c = space->params[i].name; *c != '\0'; c++) {
            strbuf_addc(&launch->payload, ascii_env_char(*c));
        }
        strbuf_addc(&launch->payload, '=');
        point_print_value(space, i, v, &launch->payload);
        strbuf_add(&launch->payload, "", 1);
        launch->envc++;
    }
}

static void add_threads(struct trial_launch *launch, uint32_t said, uint32_t cpus)
{
    for (uint32_t i = 0; i < ARRAY_LEN(thread_variables) && cpus > 0; i++) {
        if ((said >> i & 1) == 0) {
            add_number(launch, thread_variables[i], cpus);
        }
    }
}

static void add_port(struct trial_launch *launch, uint16_t port)
{
    add_number(launch, PORT_VARIABLE, port);
    for (const char *const *name = trial_port_variables; *name != nullptr; name++) {
        if (trial_launch_variable(launch, str_from(*name)) == nullptr) {
            add_number(launch, *name, port);
        }
    }
}

/* The first of the agent's machines, as many as the trial spans. */
static void add_nodes(struct trial_launch *launch, const char *names, uint32_t n)
{
    size_t len = 0;
    add_number(launch, "WINNOW_NODES", n);
    for (; n > 0 && names[len] != '\0'; n--) {
        len += len > 0 ? 1 : 0;
        len += strcspn(names + len, ",");
    }
    AUTO_FREE char *list = mem_strndup(names, len);
    env_add(&launch->payload, &launch->envc, "WINNOW_NODELIST", list);
}

/* True when the entry NAME=VALUE is set or unset by one of the changes. */
static bool is_changed(const char *entry, const struct env_texts *changes)
{
    size_t len = strcspn(entry, "=");
    for (size_t i = 0; i < changes->len; i++) {
        if (strcspn(changes->items[i], "=") == len
            && strncmp(changes->items[i], entry, len) == 0) {
            return true;
        }
    }
    return false;
}

/* The agent's variables, with the changes applied. */
static void add_changed(struct trial_launch *launch,
                        const struct trial_env *env,
                        const struct env_texts *changes)
{
    for (size_t at = 0; at < env->block.len; at += strlen(env->block.ptr + at) + 1) {
        const char *entry = env->block.ptr + at;
        if (!is_changed(entry, changes)) {
            strbuf_add(&launch->payload, entry, strlen(entry) + 1);
            launch->envc++;
        }
    }
    for (size_t i = 0; i < changes->len; i++) {
        if (strchr(changes->items[i], '=') != NULL) {
            strbuf_add(&launch->payload, changes->items[i],
                       strlen(changes->items[i]) + 1);
            launch->envc++;
        }
    }
}

/* MLflow's clients fail if the two variables disagree, so only one is set. The id
 * survives a rename, but means nothing to an external server. */
static void change_experiment(const struct trial_env *env,
                              const struct trial_words *words,
                              struct env_texts *changes)
{
    static const char id[] = "MLFLOW_EXPERIMENT_ID";
    static const char name[] = "MLFLOW_EXPERIMENT_NAME";
    AUTO_FREE char *entry = env->has_tracking
                                ? mem_printf("%s=%s", id, words->experiment_id)
                                : mem_printf("%s=%s", name, words->experiment);
    env_texts_add(changes, entry);
    env_texts_add(changes, env->has_tracking ? name : id);
}

/* A file of the working directory, whose copy may not have been made yet. */
static char *original_path(const struct trial_words *words, const char *name)
{
    return words->original_root == NULL
               ? fsx_path_join(words->work_dir, name)
               : mem_printf("%s%s/%s", words->original_root,
                            words->work_dir + strlen(words->project_root), name);
}

static void add_import_hook(const struct trial_env *env,
                            const struct trial_words *words,
                            struct env_texts *changes)
{
    AUTO_FREE char *hook = mem_printf("%s/" IMPORT_HOOK_DIR, env->bin_dir);
    AUTO_FREE char *project = mem_printf("WINNOW_PROJECT=%s", words->project_root);
    trial_add_python_hook(env, words, hook, changes);
    env_texts_add(changes, project);
    if (words->is_sent) {
        env_texts_add(changes, "WINNOW_PROJECT_SENT=1");
    }
    if (words->original_root != NULL) {
        AUTO_FREE char *dir = original_path(words, ".");
        env_managers_protect(dir, changes);
        env_managers_protect(words->original_root, changes);
    }
}

/* Lightning saves on a signal, and resumes from that, only as a task of srun. A trial
 * with several devices has to start its ranks itself, which a task does not. */
static void describe_single_task(const struct trial_words *words,
                                 struct env_texts *changes)
{
    static const char *const entries[] = { "SLURM_NTASKS=1",  "SLURM_NTASKS_PER_NODE=1",
                                           "SLURM_NNODES=1",  "SLURM_PROCID=0",
                                           "SLURM_LOCALID=0", "SLURM_NODEID=0" };
    bool is_single = words->spec->run.resources.nodes == 1
                     && (words->gpu_mask & (words->gpu_mask - 1)) == 0;
    for (size_t i = 0; is_single && i < ARRAY_LEN(entries); i++) {
        env_texts_add(changes, entries[i]);
    }
}

static void add_inherited(struct trial_launch *launch,
                          const struct trial_env *env,
                          const struct trial_words *words)
{
    struct env_texts changes = {};
    bool in_container =
        words->environment != NULL && env_is_container(words->environment->kind);
    bool may_requeue =
        env->is_in_slurm_job && words->spec->run.save_signal != 0 && !in_container;
    AUTO_FREE char *bin =
        may_requeue ? mem_printf("%s/" NO_REQUEUE_DIR ":%s", env->bin_dir, env->bin_dir)
                    : NULL;
    if (words->environment != NULL && !in_container) {
        environment_variables(words->environment, text_or(bin, env->bin_dir), env->path,
                              &changes);
    } else if (may_requeue) {
        AUTO_FREE char *path = mem_printf("PATH=%s:%s", bin, env->path);
        env_texts_add(&changes, path);
    }
    if (may_requeue) {
        describe_single_task(words, &changes);
    }
    /* A container gets only the variables that its sweep file lists. */
    if (words->spec->run.resources.nodes > 1 || in_container) {
        for (size_t i = 0; i < env->rank.len; i++) {
            env_texts_add(&changes, env->rank.items[i]);
        }
    }
    if (words->experiment != NULL) {
        change_experiment(env, words, &changes);
    }
    if (!in_container) {
        add_import_hook(env, words, &changes);
    }
    trial_wandb_variables(env, words, &changes);
    if (words->wandb_path != NULL) {
        AUTO_FREE char *entry =
            mem_printf("WANDB_SWEEP_PARAM_PATH=%s", words->wandb_path);
        env_texts_add(&changes, entry);
    }
    for (size_t i = 0; i < words->spec->inputs.len; i++) {
        AUTO_STRBUF struct strbuf entry = STRBUF_INIT((size_t)PAYLOAD_MAX);
        input_env_name(words->spec->inputs.ptr[i].name, &entry);
        strbuf_addf(&entry, "=%s", words->inputs[i]);
        env_texts_add(&changes, strbuf_cstr(&entry));
    }
    add_changed(launch, env, &changes);
    env_texts_fini(&changes);
}

static void add_env(struct trial_launch *launch,
                    const struct trial_env *env,
                    const struct trial_words *words)
{
    struct strbuf *payload = &launch->payload;
    add_inherited(launch, env, words);
    env_add(payload, &launch->envc, "PWD", words->work_dir);
    env_add(payload, &launch->envc, "WINNOW_SWEEP", words->sweep_id);
    env_add(payload, &launch->envc, HELPER_ENV_RUN_ID, words->run_id->hex);
    env_add(payload, &launch->envc, "WINNOW_TMP", words->tmp_dir);
    env_add(payload, &launch->envc, "WINNOW_PARAMS", words->params_path);
    env_add(payload, &launch->envc, "WINNOW_ARTIFACTS", words->artifacts_dir);
    if (words->in_place_root != nullptr) {
        env_add(payload, &launch->envc, IN_PLACE_VARIABLE, words->in_place_root);
    }
    /* A single command is meant to replace its earlier outputs. */
    if (words->original_root != NULL
        || (words->in_place_root != nullptr && !words->spec->once)) {
        AUTO_FREE char *created =
            mem_printf("%lld", (long long)words->sweep_created_ms);
        env_add(payload, &launch->envc, SWEEP_TIME_VARIABLE, created);
    }
    if (words->original_root != NULL) {
        env_add(payload, &launch->envc, "WINNOW_COPY", words->project_root);
        env_add(payload, &launch->envc, "WINNOW_ORIGINAL", words->original_root);
    }
    if (words->config_path != NULL) {
        env_add(payload, &launch->envc, "WINNOW_CONFIG", words->config_path);
    }
    if (words->checkpoint_dir != NULL) {
        env_add(payload, &launch->envc, "WINNOW_CHECKPOINT_DIR", words->checkpoint_dir);
        env_add(payload, &launch->envc, "WINNOW_RESUME", words->resume ? "1" : "0");
    }
    if (words->member.stop_step > 0) {
        add_number(launch, "WINNOW_STOP_STEP", (uint32_t)words->member.stop_step);
    }
    if (env->has_tracking) {
        env_add(payload, &launch->envc, "MLFLOW_RUN_ID", words->run_id->hex);
        env_add(payload, &launch->envc, "MLFLOW_TRACKING_TOKEN", words->tracking_token);
    }
    struct run_of of = run_of_number(program_number(words));
    add_number(launch, "WINNOW_TRIAL", of.trial);
    add_number(launch, "WINNOW_REPEAT", of.run);
    add_number(launch, "WINNOW_SEED", words->seed);
    add_number(launch, HELPER_ENV_ATTEMPT, words->key.attempt);
    add_nodes(launch, env->nodes, words->spec->run.resources.nodes);
    if (words->port > 0) {
        add_port(launch, words->port);
    }
    add_threads(launch, env->threads_said, words->cpus);
    if (env->gpus->len > 0) {
        launch->envc += gpus_print_env(env->gpus, words->gpu_mask, payload);
    }
    if (words->spec->run.resources.gpu_share > 0) {
        launch->envc += gpus_print_sharing(env->gpu_sharing, payload);
    }
    add_params(launch, words);
}

/* Behind the working directory; also before the client of a container, so that the
 * recorder is a program of this machine whatever the trial runs in. */
static void add_recorder(struct trial_launch *launch, const struct trial_env *env)
{
    struct strbuf whole = STRBUF_INIT(launch->payload.max);
    size_t first = strlen(launch->payload.ptr) + 1;
    strbuf_add(&whole, launch->payload.ptr, first);
    strbuf_add(&whole, env->recorder.ptr, env->recorder.len);
    strbuf_add(&whole, launch->payload.ptr + first, launch->payload.len - first);
    strbuf_fini(&launch->payload);
    launch->payload = whole;
    launch->argc += env->recorder_len;
}

struct command_setting trial_words_setting(const struct trial_words *words)
{
    return (struct command_setting){
        .folder = words->work_dir,
        .seed = words->seed,
        .number = program_number(words),
        .attempt = words->key.attempt,
        .port = words->port,
        .run_id = words->run_id->hex,
        .artifacts = words->artifacts_dir,
        .checkpoint_dir = text_or(words->checkpoint_dir, words->scratch_checkpoint_dir),
        .latest_checkpoint = words->latest_checkpoint,
        .model_file = words->model_file,
        .config = words->config_path,
        .args_json_file = words->args_json_path,
        .inputs = words->inputs,
    };
}

static void add_word(struct trial_launch *launch, const char *word)
{
    strbuf_add(&launch->payload, word, strlen(word) + 1);
    launch->argc++;
}

/* uv reads a script's inline metadata (PEP 723) only if no interpreter precedes it. */
static bool uv_needs_script(const struct python_command *python,
                            const char *target,
                            const struct trial_words *words)
{
    if (!python->uses_uv || python->has_interpreter || !script_is_file(target)) {
        return false;
    }
    AUTO_FREE char *path = original_path(words, target);
    return script_may_have_metadata(target[0] == '/' ? target : path);
}

static void add_command(struct trial_launch *launch,
                        const struct argv *argv,
                        const struct trial_words *words)
{
    struct python_command python = {};
    launch->has_launcher =
        words->launcher != NULL
        && python_command_parse((const char *const *)argv->words, argv->len, &python)
        && !uv_needs_script(&python, argv->words[python.target], words);
    for (size_t i = 0; i < argv->len; i++) {
        if (launch->has_launcher && i == python.target) {
            if (!python.has_interpreter) {
                add_word(launch, python.uses_uv ? "python" : "python3");
            }
            add_word(launch, words->launcher);
        }
        add_word(launch, argv->words[i]);
        const char *option = words->port > 0 ? trial_port_option(argv, i) : nullptr;
        if (option != nullptr) {
            AUTO_FREE char *word = mem_printf("%s=%u", option, words->port);
            add_word(launch, word);
        }
    }
}

static void add_words(struct trial_launch *launch,
                      struct argv *argv,
                      const struct argv *resume,
                      const struct trial_words *words)
{
    struct shell_forward forward = {};
    IGNORE_ERR(resume->len > 0
                   && shell_forward_find((const char *const *)argv->words, argv->len,
                                         &forward, nullptr),
               "only stored sweeps can have such a command");
    if (forward.text != nullptr) {
        argv->words[forward.at] = forward.text;
    }
    add_command(launch, argv, words);
    if (forward.needs_name) {
        add_word(launch, SHELL_FORWARD_NAME);
    }
    for (size_t i = 0; i < resume->len; i++) {
        add_word(launch, resume->words[i]);
    }
    mem_free(forward.text);
}

enum err_code trial_launch_init(struct trial_launch *launch,
                                const struct trial_env *env,
                                const struct trial_words *words,
                                struct err *err)
{
    *launch = (struct trial_launch){};
    CLEANUP(argv_fini) struct argv argv = {};
    CLEANUP(argv_fini) struct argv resume = {};
    const struct command_setting setting = trial_words_setting(words);
    enum err_code code = command_expand(words->spec->command, words->spec->space,
                                        words->x, &setting, &argv, err);
    if (code == ERR_OK && words->adds_resume_args && words->spec->run.resume != NULL) {
        code = command_expand(words->spec->run.resume, words->spec->space, words->x,
                              &setting, &resume, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    strbuf_init(&launch->payload, (size_t)PAYLOAD_MAX);
    strbuf_add(&launch->payload, words->work_dir, strlen(words->work_dir) + 1);
    add_words(launch, &argv, &resume, words);
    launch->program = mem_strdup(argv.len > 0 ? argv.words[0] : "");
    launch->work_dir = mem_strdup(words->work_dir);
    add_env(launch, env, words);
    if (launch->payload.toobig || launch->argc == 0 || launch->argc > HELPER_STRINGS_MAX
        || launch->envc > HELPER_STRINGS_MAX) {
        trial_launch_fini(launch);
        return err_set(err, ERR_TOOBIG, "command and environment are too long");
    }
    if (words->environment != NULL && env_is_container(words->environment->kind)) {
        code = container_wrap(launch, env, words, err);
    }
    if (code == ERR_OK && env->recorder_len > 0) {
        add_recorder(launch, env);
    }
    if (code != ERR_OK) {
        trial_launch_fini(launch);
    }
    return code;
}

char *trial_env_outputs(int out_fd, int err_fd)
{
    struct stat out;
    struct stat err;
    if (fstat(out_fd, &out) != 0 || fstat(err_fd, &err) != 0) {
        return NULL;
    }
    return mem_printf(OUTPUTS_NAME "=pipe:[%llu] pipe:[%llu]",
                      (unsigned long long)out.st_ino, (unsigned long long)err.st_ino);
}

void trial_launch_name_outputs(struct trial_launch *launch, int out_fd, int err_fd)
{
    struct strbuf *payload = &launch->payload;
    AUTO_FREE char *entry = trial_env_outputs(out_fd, err_fd);
    size_t len = entry != NULL ? strlen(entry) + 1 : 0;
    /* It is good to have. */
    if (len > 0 && payload->len + len <= payload->max
        && launch->envc < HELPER_STRINGS_MAX) {
        strbuf_add(payload, entry, len);
        launch->envc++;
    }
}

const char *trial_launch_variable(const struct trial_launch *launch, struct str name)
{
    const char *at = launch->payload.ptr;
    const char *end = at + launch->payload.len;
    for (uint32_t i = 0; at < end; i++, at += strlen(at) + 1) {
        bool variable = i > launch->argc; /* behind the working directory and argv */
        if (variable && strncmp(at, name.ptr, name.len) == 0 && at[name.len] == '=') {
            return at + name.len + 1;
        }
    }
    return NULL;
}

void trial_launch_fini(struct trial_launch *launch)
{
    strbuf_fini(&launch->payload);
    mem_free(launch->program);
    mem_free(launch->work_dir);
    *launch = (struct trial_launch){};
}
