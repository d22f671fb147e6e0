/* SPDX-License-Identifier: Apache-2.0 */
/* pool_options.c – maps command-line options to the keys of a pool;
 * core/spec/pool_spec.c validates them. */
#include "cli/pool/pool_options.h"

#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/environ.h"
#include "cli/term/term.h"
#include "coordinator/pool_program.h"
#include "core/spec/command_internal.h"
#include "core/spec/pool_spec.h"

static const struct {
    enum opt_id id;
    const char *key;
} keys[] = { { OPT_PARTITION, "partition" }, { OPT_MAX_JOBS, "max_jobs" },
             { OPT_TIME, "time" },           { OPT_BEFORE, "before" },
             { OPT_IMAGE, "image" },         { OPT_HOSTS, "hosts" },
             { OPT_NAME, "name" },           { OPT_SLOTS, "slots" },
             { OPT_IDLE_EXIT, "idle" },      { OPT_MAX_WAITING, "max_waiting" } };

/* Numbers are numbers in a sweep file, too. */
static void put(json_t *pool, const char *key, const char *value)
{
    uint64_t number = 0;
    if (num_parse_u64(str_from(value), &number) == ERR_OK && number < UINT32_MAX) {
        json_put_i64(pool, key, (int64_t)number);
    } else {
        json_put_str(pool, key, value);
    }
}

bool pool_has_key(const struct opts *opts, const char *item)
{
    struct str key = str_from_n(item, strcspn(item, "="));
    const char *nearest = pool_spec_nearest_key(key);
    const char *kind = opts->values[OPT_POOL];
    /* Sweep files have `secrets` too. */
    return kind != NULL && nearest != NULL && str_eq_c(key, nearest)
           && (!str_eq_c(key, "secrets") || strcmp(kind, "kubernetes") == 0);
}

static void warn_of_overlap(const struct opts *opts, const char *key)
{
    AUTO_FREE char *why = mem_printf("with --set %s", key);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        if (strcmp(keys[i].key, key) == 0) {
            opt_warn_unused(opts, OPTS((uint8_t)keys[i].id), why);
        }
    }
    if (strcmp(key, "kind") == 0) {
        output_say("--set kind replaces the kind of pool that the command names");
    }
    if (strcmp(key, "name") == 0 && opt_given(opts, OPT_POOL)) {
        output_say("--set name names the pool; to name the sweep, use --set .name");
    }
    if (strcmp(key, "secrets") == 0 && opt_given(opts, OPT_POOL)) {
        output_say("--set secrets names Kubernetes Secrets; for the sweep's secret "
                   "variables, use --set .secrets");
    }
}

static enum err_code put_args(json_t *pool, const char *text, struct err *err)
{
    CLEANUP(split_words_fini) struct split_words words = { .list = {} };
    size_t at = 0;
    if (text[0] == '[') {
        return err_set(
            err, ERR_USAGE,
            "--set args is a list, expected one string such as '-A lab -q long'");
    }
    if (split_command(str_from(text), &words, &at, err) != ERR_OK) {
        return err_wrap(err, "--set args");
    }
    json_t *args = json_array();
    json_put(pool, "args", args);
    for (size_t i = 0; i < words.list.len; i++) {
        json_push(args, json_string(words.list.ptr[i].text));
    }
    return ERR_OK;
}

static enum err_code
put_set(json_t *pool, const struct opts *opts, const char *text, struct err *err)
{
    const char *equals = strchr(text, '=');
    if (equals == NULL || equals == text) {
        return err_set(err, ERR_USAGE, "--set is '%s', expected KEY=VALUE", text);
    }
    AUTO_FREE char *key = mem_strndup(text, (size_t)(equals - text));
    warn_of_overlap(opts, key);
    if (strcmp(key, "args") == 0) {
        return put_args(pool, equals + 1, err);
    }
    put(pool, key, equals + 1);
    return ERR_OK;
}

static void put_options(json_t *pool, const struct opts *opts)
{
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        if (opt_given(opts, keys[i].id)) {
            put(pool, keys[i].key, opts->values[keys[i].id]);
        }
    }
}

static enum err_code print_checked(const json_t *pool, char **out, struct err *err)
{
    AUTO_POOL_SPEC struct pool_spec *spec = NULL;
    AUTO_FREE char *text = json_dump_line(pool);
    enum err_code code = pool_spec_parse(text, "pool", &spec, err);
    if (code == ERR_OK) {
        *out = mem_take(&text);
    }
    return code;
}

enum err_code
pool_text_change(const struct opts *opts, const char *text, char **out, struct err *err)
{
    AUTO_JSON json_t *pool = NULL;
    /* That of a workflow's file is not JSON. */
    if (json_parse(text, strlen(text), &pool, NULL) != ERR_OK) {
        opt_warn_unused(opts, OPTS(POOL_KEY_OPTIONS), "without --pool");
        *out = mem_strdup(text);
        return ERR_OK;
    }
    put_options(pool, opts);
    return print_checked(pool, out, err);
}

/* The parser, which is pure, knows those of the built-in kinds only. */
static void put_program_defaults(json_t *pool, const char *path)
{
    AUTO_FREE char *kind = mem_strdup(path);
    AUTO_POOL_DESCRIPTION struct pool_description program =
        pool_describe(&(struct pool_spec){ .kind = kind }, NULL);
    if ((program.features & POOL_FILLS_NODES) != 0) {
        json_put_i64(pool, "slots", 0);
    }
    if ((program.features & POOL_RUNS_STEPS) != 0) {
        json_put_i64(pool, "max_jobs", POOL_JOBS_MAX);
    }
}

enum err_code pool_text(const struct opts *opts,
                        const char *kind,
                        const char *const *words,
                        size_t words_len,
                        char **out,
                        struct err *err)
{
    AUTO_JSON json_t *pool = json_object_with("kind", kind);
    enum err_code code = ERR_OK;
    if (strchr(kind, '/') != NULL) {
        put_program_defaults(pool, kind);
    }
    put_options(pool, opts);
    for (size_t i = 0; i < opts->repeats_len && code == ERR_OK; i++) {
        const char *item = opts->repeats[i].value;
        if (!opt_given(opts, OPT_POOL) || pool_has_key(opts, item)) {
            code = put_set(pool, opts, item, err);
        }
    }
    if (words_len > 0 && json_object_get(pool, "args") != NULL) {
        output_say("--set args has no effect with arguments after --");
    }
    if (words_len > 0) {
        json_t *args = json_array();
        json_put(pool, "args", args);
        for (size_t i = 0; i < words_len; i++) {
            json_push(args, json_string(words[i]));
        }
    }
    return code == ERR_OK ? print_checked(pool, out, err) : code;
}

bool pool_text_shares_files(const char *text)
{
    AUTO_POOL_SPEC struct pool_spec *spec = NULL;
    return text == NULL
           || (pool_spec_parse(text, "--pool", &spec, NULL) == ERR_OK
               && pool_program_has(spec, POOL_SHARES_FILES));
}

enum err_code pool_text_check_allocation(const char *text, struct err *err)
{
    if (!pool_text_runs_steps(text) || environ_nonempty("SLURM_JOB_ID") != NULL) {
        return ERR_OK;
    }
    return err_set(err, ERR_USAGE,
                   "the pool srun works only inside a Slurm job: run this command with "
                   "sbatch or salloc, or submit jobs with --pool slurm");
}
