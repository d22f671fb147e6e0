/* SPDX-License-Identifier: Apache-2.0 */
/* container.c – the command line of `docker run` (or podman) or `apptainer exec` for a
 * trial.
 *
 * The container sees the project, its inputs, its scratch and checkpoint folders, the
 * agent's socket and `winnow log` at their usual paths, works as the agent's user on
 * the machine's network, and gets the trial's own variables, not those of the agent.
 *
 * Owns nothing. Knows the engines' options. Does not know how they are found, or how a
 * container is ended (agent/helper/container.c). */
#include "agent/container.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "agent/helper/protocol.h"
#include "agent/internal.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "base/sys/user.h"
#include "base/text.h"
#include "core/spec/sweep_spec.h"

struct wrap {
    struct strbuf words; /* each ended by a NUL */
    uint32_t len;
    const struct trial_launch *launch; /* that is wrapped */
    enum env_kind kind;
    struct env_texts variables; /* more for the client: NAME=VALUE */
    struct env_texts targets;   /* of mounts so far */
};

static void add(struct wrap *wrap, const char *word)
{
    strbuf_add(&wrap->words, word, strlen(word) + 1);
    wrap->len++;
}

static void add_pair(struct wrap *wrap, const char *option, const char *value)
{
    add(wrap, option);
    add(wrap, value);
}

/* Apptainer takes variables from its own environment, so secrets stay off the command
 * line. Singularity knows only the second prefix. */
static void add_prefixed(struct wrap *wrap, const char *entry)
{
    static const char *const prefixes[] = { "APPTAINERENV_", "SINGULARITYENV_" };
    for (size_t i = 0; i < ARRAY_LEN(prefixes); i++) {
        AUTO_FREE char *text = mem_printf("%s%s", prefixes[i], entry);
        env_texts_set(&wrap->variables, text);
    }
}

/* NAME=VALUE, or NAME for the value that the client has. The last one of a name wins.
 */
static void add_variable(struct wrap *wrap, const char *text)
{
    if (wrap->kind == ENV_DOCKER) {
        add_pair(wrap, "--env", text);
    } else if (strchr(text, '=') != NULL) {
        add_prefixed(wrap, text);
    } else {
        const char *value = trial_launch_variable(wrap->launch, str_from(text));
        if (value != NULL) {
            AUTO_FREE char *entry = mem_printf("%s=%s", text, value);
            add_prefixed(wrap, entry);
        }
    }
}

/* The value of --mount is a line of CSV. */
static void add_mount_field(struct strbuf *out, const char *key, const char *path)
{
    const char *quote = strpbrk(path, ",\"\n") != NULL ? "\"" : "";
    strbuf_addf(out, ",%s%s=", quote, key);
    for (const char *c = path; *c != '\0'; c++) {
        strbuf_add(out, *c == '"' ? "\"\"" : c, *c == '"' ? 2 : 1);
    }
    strbuf_adds(out, quote);
}

/* As --mount, which takes colons in paths. */
static void
add_mount_as(struct wrap *wrap, const char *from, const char *to, const char *options)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(wrap->words.max);
    env_texts_add(&wrap->targets, to);
    strbuf_adds(&text, "type=bind");
    add_mount_field(&text, "source", from);
    add_mount_field(&text, "target", to);
    strbuf_adds(&text, options);
    add_pair(wrap, "--mount", strbuf_cstr(&text));
}

/* At the same path, unless that is mounted already: engines refuse a second mount. */
static void add_mount(struct wrap *wrap, const char *path, const char *options)
{
    const char *const *targets = (const char *const *)wrap->targets.items;
    if (path != NULL && !text_is_one_of(path, targets, wrap->targets.len)) {
        add_mount_as(wrap, path, path, options);
    }
}

static void add_places(struct wrap *wrap,
                       const struct trial_env *env,
                       const struct trial_words *words)
{
    const struct env_docker *docker = &sweep_spec_env(words->spec)->docker;
    add_mount(wrap, words->project_root, "");
    add_mount(wrap, words->tmp_dir, "");
    add_mount(wrap, words->checkpoint_dir, "");
    add_mount(wrap, words->checkpoint_dir != NULL ? words->artifacts_dir : NULL, "");
    add_mount(wrap, env->socket_path, "");
    for (size_t i = 0; i < words->spec->inputs.len; i++) {
        add_mount(wrap, words->inputs[i], ",readonly");
    }
    for (size_t i = 0; i < docker->mounts_len; i++) {
        AUTO_FREE char *from = fsx_path_join(words->work_dir, docker->mounts[i].from);
        AUTO_FREE char *to = fsx_path_join(words->work_dir, docker->mounts[i].to);
        add_mount_as(wrap, from, to, docker->mounts[i].read_only ? ",readonly" : "");
    }
}

/* Set by the agent for the trial, and not what its program would find on this machine.
 */
static bool is_trials(const struct gpus *gpus, const char *entry)
{
    struct str s = str_from(entry);
    return (str_starts(s, STR_LIT("WINNOW_")) && !str_starts(s, STR_LIT("WINNOW_EXE=")))
           || str_starts(s, STR_LIT("MLFLOW_")) || gpus_is_variable(gpus, entry)
           || trial_env_is_threads(entry) || str_starts(s, STR_LIT("WANDB_SWEEP_"))
           || str_starts(s, STR_LIT("PYTHONUNBUFFERED="))
           || trial_env_is_no_proxy(entry) || gpus_is_sharing_variable(entry)
           || trial_port_is_variable(entry);
}

/* `--env NAME` takes the value from the client, which has all of them. */
static void add_variables(struct wrap *wrap,
                          const struct gpus *gpus,
                          const char *entries,
                          uint32_t len)
{
    for (uint32_t i = 0; i < len; i++) {
        if (is_trials(gpus, entries)) {
            AUTO_FREE char *name = mem_strndup(entries, strcspn(entries, "="));
            add_variable(wrap, name);
        }
        entries += strlen(entries) + 1;
    }
}

static enum err_code
add_asked(struct wrap *wrap, const struct env_docker *docker, struct err *err)
{
    for (size_t i = 0; i < docker->variables_len; i++) {
        const struct env_variable *variable = &docker->variables[i];
        if (variable->value == NULL
            && trial_launch_variable(wrap->launch, str_from(variable->name)) == NULL) {
            return err_set(err, ERR_NOTFOUND,
                           "%s passes the variable '%s' on, but the agent does "
                           "not have it",
                           env_kind_name(wrap->kind), variable->name);
        }
        AUTO_FREE char *text =
            variable->value != NULL
                ? mem_printf("%s=%s", variable->name, variable->value)
                : mem_strdup(variable->name);
        add_variable(wrap, text);
    }
    return ERR_OK;
}

/* After the user's variables, whose values these include, because the last one wins. */
static void add_wandb_variables(struct wrap *wrap,
                                const struct trial_env *env,
                                const struct trial_words *words)
{
    struct env_texts variables = {};
    trial_wandb_variables(env, words, &variables);
    for (size_t i = 0; i < variables.len; i++) {
        add_variable(wrap, variables.items[i]);
    }
    env_texts_fini(&variables);
}

static void add_user(struct wrap *wrap, enum container_user user)
{
    AUTO_FREE char *same = mem_printf("%u:%u", (unsigned)getuid(), (unsigned)getgid());
    switch (user) {
    case CONTAINER_USER_KEPT:
        add(wrap, "--userns=keep-id");
        return;
    case CONTAINER_USER_ROOT:
        add_pair(wrap, "--user", "0:0");
        return;
    case CONTAINER_USER_REMAPPED:
        add_pair(wrap, "--userns", "host");
        break;
    case CONTAINER_USER_SAME:
        break;
    }
    add_pair(wrap, "--user", same);
    /* The image has no account for this id, and PyTorch needs a name for its cache. */
    AUTO_FREE char *name = user_name(getuid());
    AUTO_FREE char *variable = mem_printf("USER=%s", name);
    add_variable(wrap, variable);
}

/* AMD's devices belong to groups that the user is in, here but not there. */
static void add_amd_gpus(struct wrap *wrap, enum container_user user)
{
    static const char *const devices[] = { "/dev/kfd", "/dev/dri" };
    static const char *const nodes[] = { "/dev/kfd", "/dev/dri/renderD128" };
    gid_t last = 0;
    for (size_t i = 0; i < ARRAY_LEN(devices); i++) {
        add_pair(wrap, "--device", devices[i]);
    }
    if (user == CONTAINER_USER_KEPT) {
        add_pair(wrap, "--group-add", "keep-groups");
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(nodes) && user != CONTAINER_USER_ROOT; i++) {
        struct stat node;
        if (stat(nodes[i], &node) == 0 && node.st_gid != last) {
            AUTO_FREE char *group = mem_printf("%u", (unsigned)node.st_gid);
            add_pair(wrap, "--group-add", group);
            last = node.st_gid;
        }
    }
}

static bool are_amd(const struct gpus *gpus)
{
    return gpus->variable != NULL && strcmp(gpus->variable, GPUS_BY_CUDA) != 0;
}

/* All of them: which ones the trial sees is said by a variable. */
static void add_gpus(struct wrap *wrap,
                     const struct gpus *gpus,
                     const struct environment *environment)
{
    if (are_amd(gpus)) {
        add_amd_gpus(wrap, environment->user);
    } else if (environment->podman) {
        add_pair(wrap, "--device", "nvidia.com/gpu=all");
    } else {
        add_pair(wrap, "--gpus", "all");
    }
}

/* As much swap comes on top unless it is said that both together are no more. */
static void add_memory(struct wrap *wrap, uint64_t bytes)
{
    AUTO_FREE char *memory = mem_printf("%llub", (unsigned long long)bytes);
    add_pair(wrap, "--memory", memory);
    add_pair(wrap, "--memory-swap", memory);
}

static void add_docker_head(struct wrap *wrap,
                            const struct trial_env *env,
                            const struct trial_words *words)
{
    const struct environment *environment = words->environment;
    AUTO_FREE char *name =
        mem_printf("winnow-%s-%u", words->run_id->hex, words->key.attempt);
    AUTO_FREE char *grace = mem_printf("%lld", (long long)words->spec->run.grace_ms);
    AUTO_FREE char *path = mem_printf("PATH=%s:%s", env->bin_dir, environment->path);
    AUTO_FREE char *home = mem_printf("HOME=%s", words->tmp_dir);
    AUTO_FREE char *link = fsx_path_join(env->bin_dir, "winnow");
    add(wrap, env->helper_path);
    add(wrap, HELPER_CONTAINER);
    add(wrap, grace);
    add(wrap, name);
    add(wrap, environment->program);
    add(wrap, "run");
    add(wrap, "--rm");
    add(wrap, "--init");
    add_pair(wrap, "--name", name);
    add_pair(wrap, "--network", "host");
    add_user(wrap, environment->user);
    if (words->gpu_mask != 0) {
        add_gpus(wrap, env->gpus, environment);
    }
    /* Data loaders pass batches through /dev/shm. This is Linux's default limit. */
    AUTO_FREE char *shared =
        mem_printf("%llub", (unsigned long long)uv_get_total_memory() / 2);
    add_pair(wrap, "--shm-size", shared);
    if (words->spec->run.resources.memory_bytes > 0) {
        add_memory(wrap, words->spec->run.resources.memory_bytes);
    }
    add_pair(wrap, "--env", path);
    add_pair(wrap, "--env", home);
    add_places(wrap, env, words);
    add_mount_as(wrap, env->helper_path, link, "");
    add_pair(wrap, "--workdir", words->work_dir);
}

/* The container's processes are in the attempt's own tree, so the helper's signals and
 * limits apply to them as to any others. */
static void add_apptainer_head(struct wrap *wrap,
                               const struct trial_env *env,
                               const struct trial_words *words)
{
    const struct environment *environment = words->environment;
    AUTO_FREE char *path = mem_printf("PREPEND_PATH=%s", env->bin_dir);
    add(wrap, environment->program);
    add(wrap, "--quiet");
    add(wrap, "exec");
    add(wrap, "--cleanenv");
    add(wrap, "--no-eval"); /* else $(…) in a parameter's value would be run */
    if (words->gpu_mask != 0) {
        add(wrap, are_amd(env->gpus) ? "--rocm" : "--nv");
    }
    add_variable(wrap, path);
    /* First, so that they do not hide a read-only input or a volume below them. */
    for (size_t i = 0; i < environment->link_targets.len; i++) {
        const char *target = environment->link_targets.items[i];
        if (!text_is_one_of(target, words->inputs, words->spec->inputs.len)) {
            add_mount(wrap, target, "");
        }
    }
    add_places(wrap, env, words);
    add_mount(wrap, env->bin_dir, ",readonly");
    add_mount(wrap, env->helper_path, ",readonly");
    add_pair(wrap, "--pwd", words->work_dir);
}

/* The n-th text after `at`. */
static const char *skip(const char *at, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++) {
        at += strlen(at) + 1;
    }
    return at;
}

enum err_code container_wrap(struct trial_launch *launch,
                             const struct trial_env *env,
                             const struct trial_words *words,
                             struct err *err)
{
    const struct env_docker *docker = &sweep_spec_env(words->spec)->docker;
    const char *argv = skip(launch->payload.ptr, 1);
    const char *entries = skip(argv, launch->argc);
    const char *end = launch->payload.ptr + launch->payload.len;
    struct wrap wrap = { .words = STRBUF_INIT(launch->payload.max),
                         .launch = launch,
                         .kind = words->environment->kind };
    strbuf_add(&wrap.words, launch->payload.ptr, (size_t)(argv - launch->payload.ptr));
    if (wrap.kind == ENV_DOCKER) {
        add_docker_head(&wrap, env, words);
    } else {
        add_apptainer_head(&wrap, env, words);
    }
    add_variables(&wrap, env->gpus, entries, launch->envc);
    for (size_t i = 0; i < words->spec->secrets_len; i++) {
        add_variable(&wrap, words->spec->secrets[i]);
    }
    enum err_code code = add_asked(&wrap, docker, err);
    add_wandb_variables(&wrap, env, words);
    add(&wrap, words->environment->image);
    if (wrap.kind == ENV_APPTAINER) {
        add_pair(&wrap, env->helper_path, HELPER_INIT);
    }
    strbuf_add(&wrap.words, argv, (size_t)(end - argv));
    for (size_t i = 0; i < wrap.variables.len; i++) {
        strbuf_add(&wrap.words, wrap.variables.items[i],
                   strlen(wrap.variables.items[i]) + 1);
    }
    strbuf_fini(&launch->payload);
    launch->payload = wrap.words;
    launch->argc += wrap.len;
    launch->envc += (uint32_t)wrap.variables.len;
    env_texts_fini(&wrap.variables);
    env_texts_fini(&wrap.targets);
    return code;
}
