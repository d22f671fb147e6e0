/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_pool.c – `winnow pool`: lists, adds, starts, stops and removes pools. The JSON
 * comes from coordinator/pool_jobs.h. */
#include "cli/io/io.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/pool/pool_options.h"
#include "client/launch/launch.h"
#include "coordinator/pool/pool.h"
#include "core/spec/pool_spec.h"

static enum err_code request(const struct opts *opts,
                             const char *verb,
                             const json_t *args,
                             json_t **out,
                             struct err *err)
{
    struct where where;
    enum err_code code =
        where_ask_running(opts, verb, args,
                          "no pool is active: pools exist only while "
                          "`winnow run` or `winnow coordinator` is running",
                          out, err);
    where_resolve(opts, &where);
    AUTO_FREE char *job =
        code == ERR_CLOSED ? wait_reason_coordinator_job(&where) : NULL;
    return job != NULL ? err_set(
               err, code, "pools are available when the coordinator runs: %s", job)
                       : code;
}

/* ---- the list ---- */

/* Tables use the words of batch schedulers; JSON and CSV have stable values. */
static const char *word_for(const char *value, enum output_format format)
{
    static const char *const words[][2] = {
        { "asked", "submitting" }, { "waits", "pending" },
        { "runs", "running" },     { "leaving", "releasing" },
        { "in use", "active" },    { "given back", "released" },
    };
    for (size_t i = 0; i < ARRAY_LEN(words) && format == OUTPUT_TABLE; i++) {
        if (strcmp(value, words[i][0]) == 0) {
            return words[i][1];
        }
    }
    return value;
}

static json_t *row_of(const json_t *pool, const json_t *job, enum output_format format)
{
    json_t *row = json_object_with("pool", json_text(pool, "name"));
    json_put_str(row, "state",
                 word_for(json_text(job != NULL ? job : pool, "state"), format));
    json_put_str(row, "job", job != NULL ? json_text(job, "name") : "");
    json_put_str(row, "id", job != NULL ? json_text(job, "id") : "");
    const char *why = job != NULL ? json_text(job, "words") : json_text(pool, "cause");
    AUTO_FREE char *limit =
        mem_printf("has reached a submit limit: %s", json_text(pool, "limit"));
    if (job == NULL && json_str(pool, "limit") != NULL) {
        why = limit;
    } else if (job == NULL && why[0] == '\0') {
        why = word_for(json_text(pool, "last"), format);
    }
    json_put_str(row, "why", why);
    if (format == OUTPUT_TABLE && json_flag(job, "outdated")) {
        json_put_str(row, "state", "unknown");
        json_put_str(row, "why",
                     json_str(pool, "poll_error") != NULL
                         ? "polls fail"
                         : "not polled until its sweep is resumed");
    }
    return row;
}

static json_t *rows_of(const json_t *pools, enum output_format format)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(pools); i++) {
        const json_t *pool = json_array_get(pools, i);
        const json_t *jobs = json_object_get(pool, "jobs");
        json_push(rows, row_of(pool, NULL, format));
        for (size_t k = 0; k < json_array_size(jobs); k++) {
            json_push(rows, row_of(pool, json_array_get(jobs, k), format));
        }
    }
    return rows;
}

static int list_pools(const struct opts *opts)
{
    static const struct output_column columns[] = {
        { "pool", "pool", OUTPUT_TEXT }, { "state", "state", OUTPUT_TEXT },
        { "job", "job", OUTPUT_TEXT },   { "id", "id", OUTPUT_TEXT },
        { "why", "why", OUTPUT_TEXT },
    };
    AUTO_JSON json_t *pools = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    if (output_format_get(opts, &format, &err) != ERR_OK
        || request(opts, "pools", NULL, &pools, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (format == OUTPUT_TABLE) {
        wait_reasons_warn(pools, output_say);
    }
    AUTO_JSON json_t *rows =
        format == OUTPUT_JSON ? json_incref(pools) : rows_of(pools, format);
    output_rows(rows, columns, ARRAY_LEN(columns), format, output_width(), &out);
    return output_flush_as(&out, format);
}

/* ---- add ---- */

/* Has the pool program print what it would submit for a first job with one CPU. */
static int dry_run(const char *text)
{
    struct err err = {};
    AUTO_POOL_SPEC struct pool_spec *spec = NULL;
    AUTO_FREE char *programs = pool_programs();
    AUTO_FREE char *exe = NULL;
    if (pool_spec_parse(text, "pool", &spec, &err) != ERR_OK
        || fsx_real_path("/proc/self/exe", &exe, &err) != ERR_OK) {
        return output_fail(&err);
    }
    struct pool pool = { .spec = spec };
    struct pool_job job = { .number = 1, .size = { .slots = spec->slots, .cpus = 1 } };
    struct pool_call *call = pool_call_make(&pool, POOL_ASK, &job, "00000000");
    AUTO_FREE char *program =
        strchr(spec->kind, '/') != NULL
            ? mem_strdup(spec->kind)
            : fsx_path_join(programs != NULL ? programs : ".", spec->kind);
    vec_push(&call->env, mem_printf("WINNOW_PROGRAM=%s", exe));
    vec_push(&call->env, mem_strdup("WINNOW_DRY_RUN=1"));
    for (size_t i = 0; i < call->env.len; i++) {
        char *equals = strchr(call->env.ptr[i], '=');
        *equals = '\0';
        /* No other thread exists yet, and exec passes the variables on. */
        /* NOLINTNEXTLINE(concurrency-mt-unsafe) */
        setenv(call->env.ptr[i], equals + 1, 1);
    }
    AUTO_VEC VEC(char *) args = {};
    vec_push(&args, program);
    for (size_t i = 0; i < call->words.len; i++) {
        vec_push(&args, call->words.ptr[i]);
    }
    vec_push(&args, NULL);
    execv(program, args.ptr);
    IGNORE_ERR(err_set_errno(&err, errno, "cannot run '%s'", program), "told below");
    return output_fail(&err);
}

static int add(const struct opts *opts)
{
    struct err err = {};
    AUTO_FREE char *text = NULL;
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *response = NULL;
    if (opts->args_len < 2) {
        output_say("pool add: expected a kind: slurm, srun, kubernetes, ssh, ray, pbs, "
                   "lsf, sge, htcondor, or the path of a program");
        return err_exit_status(ERR_USAGE);
    }
    if (pool_text(opts, opts->args[1], opts->args + 2, opts->args_len - 2, &text, &err)
        != ERR_OK) {
        return output_fail(&err);
    }
    if (opt_given(opts, OPT_DRY_RUN)) {
        return dry_run(text);
    }
    json_put_str(args, "do", "add");
    json_put_str(args, "text", text);
    if (request(opts, "pool", args, &response, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (json_str(response, "replaced") != NULL) {
        output_say(
            "this replaces the pool %s; to have both, add it again with another --name",
            json_str(response, "replaced"));
    }
    pool_warn_of_settings(NULL, text, output_say);
    output_say("jobs are submitted when trials are waiting; `winnow pool` lists them");
    return 0;
}

static int change(const struct opts *opts)
{
    struct err err = {};
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *response = NULL;
    if (opts->args_len != 2) {
        output_say("pool %s: expected the name of a pool, as `winnow pool` shows it",
                   opts->args[0]);
        return err_exit_status(ERR_USAGE);
    }
    if (opt_given(opts, OPT_DRY_RUN)) {
        output_say("pool %s: --dry-run applies only to `pool add`; nothing was changed",
                   opts->args[0]);
        return err_exit_status(ERR_USAGE);
    }
    json_put_str(args, "do", opts->args[0]);
    json_put_str(args, "pool", opts->args[1]);
    return request(opts, "pool", args, &response, &err) == ERR_OK ? 0
                                                                  : output_fail(&err);
}

/* Options of other subcommands are not rejected; option_rules.c warns of them. */
static int cmd_pool(const struct opts *opts)
{
    struct err err = {};
    if (opts->args_len == 0) {
        return list_pools(opts);
    }
    const struct verb *sub = subcommand_find(&cli_pool, opts->args[0]);
    if (sub == NULL) {
        (void)subcommand_unknown(&cli_pool, opts->args[0], &err);
        return output_fail(&err);
    }
    return sub->fn(opts);
}

/* clang-format off */
static const struct verb subcommands[] = {
    { "pool add", add, .args = "KIND [-- ARG...]",
      .options = OPTS(TARGET_OPTIONS, POOL_ADD_OPTIONS, OPT_DRY_RUN),
      .says = { { OPT_SLOTS, "concurrent trials per job (default 1; with ssh, what the host fits)" },
                { OPT_SET, "set any other pool key, such as queue=short (repeatable)" },
                { OPT_DRY_RUN, "print how a job would be submitted, and add nothing" },
                { OPT_IDLE_EXIT, "end a job that has been idle this long (default 30s)" } },
      .summary = "Add a pool",
      .text = "KIND is slurm, srun, kubernetes, ssh, ray, pbs, lsf, sge, htcondor, or the path\n"
              "of a program.\n"
              "Arguments after -- are passed to the submit command, such as sbatch.\n",
      .example = "  winnow pool add slurm --partition short --time 1h --max-jobs 20 -- --account=lab\n"
                 "  winnow pool add slurm --dry-run\n" },
    { "pool stop", change, .args = "NAME", .options = OPTS(TARGET_OPTIONS),
      .summary = "Stop submitting jobs" },
    { "pool start", change, .args = "NAME", .options = OPTS(TARGET_OPTIONS),
      .summary = "Start submitting jobs again" },
    { "pool remove", change, .args = "NAME", .options = OPTS(TARGET_OPTIONS),
      .summary = "Remove a pool and cancel its jobs",
      .text = "The trials of those jobs can save a checkpoint and are requeued.\n" },
};

const struct verb cli_pool = {
    .name = "pool", .fn = cmd_pool, .args = "[SUBCOMMAND …]", .args_max = OPT_ARGS_MAX,
    .options = OPTS(QUERY_OPTIONS), SUBCOMMANDS(subcommands),
    .summary = "Manage pools, which start agents as batch jobs on demand",
    .text = "A pool submits jobs while trials are waiting, and releases them when they are\n"
            "idle. Without SUBCOMMAND, lists the pools and their jobs, and what each is\n"
            "waiting for.\n",
    .example = "  winnow pool add slurm --partition short\n"
               "  winnow pool\n",
};
/* clang-format on */
