/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_optuna.c – `winnow optuna`: checks the options, and replaces this process with
 * the Python that runs python/winnow/optuna_runner, or detaches it. */

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/sys/clock.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/pool/pool_options.h"
#include "cli/run/internal.h"
#include "client/connection/connection.h"
#include "client/init/init.h"
#include "client/project/project.h"
#include "package/python_code.h"

/* The order of a set of strings must be the same in the script and in its trials. */
#define HASH_SEED "1"

/* Like getopt, it accepts abbreviations. The parser rejects ambiguous ones. */
static bool value_follows(const struct verb *run, const char *word)
{
    bool found = false;
    for (size_t id = 0; id < OPT_NR && word[1] == '-'; id++) {
        struct opt_about about;
        if (opt_about(run, (enum opt_id)id, &about)
            && str_starts(str_from(about.name), str_from(word))) {
            found = about.value != NULL;
            if (strcmp(about.name, word) == 0) {
                break;
            }
        }
    }
    return found;
}

/* Everything from the first word that is not an option belongs to the script. */
static int count_option_words(const struct verb *run, int argc, char **argv)
{
    int i = 0;
    while (i < argc && argv[i][0] == '-' && strcmp(argv[i], "--") != 0) {
        i += value_follows(run, argv[i]) && i + 1 < argc ? 2 : 1;
    }
    return i;
}

static bool is_python(const char *word)
{
    const char *slash = strrchr(word, '/');
    const char *name = slash != NULL ? slash + 1 : word;
    return str_starts(str_from(name), STR_LIT("python"))
           && strspn(name + strlen("python"), "0123456789.t")
                  == strlen(name + strlen("python"));
}

/* The words between `--` and the script, or its Python, are for the pool's submit
 * command. Returns the position of the first word after them. */
static int skip_submit_words(int argc, char **argv, int first)
{
    for (int i = first; i < argc; i++) {
        if (argv[i][0] != '-'
            && (is_python(argv[i]) || str_ends(str_from(argv[i]), STR_LIT(".py")))) {
            return i;
        }
    }
    return first;
}

static enum err_code
parse_options(const struct opts *raw, int *count, struct opts *out, struct err *err)
{
    const struct verb *run = &cli_run;
    struct verb verb = *run;
    verb.name = "optuna";
    verb.args_min = 0;
    verb.options = OPTS(RUN_OPTIONS, OPT_STUDY_ONLY, OPT_THREADS);
    *count = count_option_words(run, raw->raw_argc, raw->raw_argv);
    if (*count < raw->raw_argc && strcmp(raw->raw_argv[*count], "--") == 0) {
        *count = skip_submit_words(raw->raw_argc, raw->raw_argv, *count + 1);
    }
    enum err_code code = opt_parse(&verb, *count + 1, raw->raw_argv - 1, out, err);
    if (code != ERR_OK) {
        return code;
    }
    if (out->args_len > 0 && !opt_given(out, OPT_POOL)) {
        return err_set(err, ERR_USAGE, "optuna: '%s' after -- needs --pool",
                       out->args[0]);
    }
    return ERR_OK;
}

/* Returns only on failure, with an exit status. */
static int exec_runner(const struct start *start, const char *role)
{
    const struct opts *opts = start->opts;
    char **script = start->script;
    const char *python = is_python(*script)
                             ? *script++
                             : text_or(environ_nonempty("WINNOW_PYTHON"), "python3");
    start_words words = {};
    struct err err = {};
    vec_push(&words, mem_strdup(python));
    vec_push(&words, mem_strdup("-m"));
    vec_push(&words, mem_strdup("winnow.optuna_runner"));
    vec_push(&words, mem_strdup(role));
    start_add_options(opts, OPTS(START_OPTIONS), &words);
    if (opt_given(opts, OPT_STUDY_ONLY)) {
        vec_push(&words, mem_strdup("--study-only"));
    }
    if (opt_given(opts, OPT_THREADS)) {
        vec_push(&words, mem_strdup("--threads"));
    }
    for (size_t i = 0; i < opts->args_len; i++) {
        vec_push(&words, mem_printf("--submit=%s", opts->args[i]));
    }
    vec_push(&words, mem_strdup("--"));
    for (; *script != NULL; script++) {
        vec_push(&words, mem_strdup(*script));
    }
    vec_push(&words, NULL);
    const char *seed = environ_nonempty("PYTHONHASHSEED");
    if (seed == NULL || strcmp(seed, "random") == 0) {
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): the only thread */
        IGNORE_ERR(setenv("PYTHONHASHSEED", HASH_SEED, 1), "the name is valid");
    }
    if (python_code_exec(words.ptr, &err) == ERR_NOTFOUND) {
        (void)err_set(
            &err, ERR_USAGE,
            "optuna: cannot find '%s'; activate the environment that has Optuna, "
            "or name its Python: winnow optuna PATH/bin/python SCRIPT",
            python);
    }
    vec_destroy_all(&words, mem_free);
    return output_fail(&err);
}

static int detach_script(struct start *start)
{
    const char *home = start->config->home;
    struct err err = {};
    int status = 0;
    /* Finds the errors that need no trial while there is a terminal, and applies --new,
     * which must happen only once. */
    if (background_fork(&start->background, &status)) {
        _exit(exec_runner(start, "prepare"));
    }
    if (status == 0 && start->job_pool != NULL) {
        uint64_t random = 0;
        clock_entropy(&random, sizeof random);
        start->id = mem_printf("%016" PRIx64, random);
        return start_share_home(home, &err) == ERR_OK ? start_submit_job(start)
                                                      : output_fail(&err);
    }
    if (status != 0 || !background_fork(&start->background, &status)) {
        return status;
    }
    return fsx_mkdirs(home, 0700, &err) == ERR_OK
                   && start_leave_terminal(start, &err) == ERR_OK
               ? exec_runner(start, "driver")
               : output_fail(&err);
}

/* `words` are the script's Python if the user has named it, `file` and its arguments.
 */
static int start_script(const struct opts *opts, char **words, struct str file)
{
    /* The runner's default, which has to be the same. */
    const char *home = text_or(environ_nonempty("WINNOW_HOME"), DEFAULT_HOME);
    struct local_run_config config = { .home = text_or(opts->values[OPT_HOME], home) };
    CLEANUP(start_fini)
    struct start start = { .opts = opts, .config = &config, .script = words };
    struct err err = {};
    bool detach = opt_given(opts, OPT_DETACH);
    size_t suffix_len = str_ends(file, STR_LIT(".py")) ? strlen(".py") : 0;
    start.name = mem_strndup(file.ptr, file.len - suffix_len);
    if (detach && opt_given(opts, OPT_POOL)
        && pool_text(opts, opts->values[OPT_POOL], opts->args, opts->args_len,
                     &start.first_pool, &err)
               != ERR_OK) {
        return output_fail(&err);
    }
    config.workers.pool = start.first_pool;
    if (start_place_command(&start, &err) != ERR_OK) {
        return output_fail(&err);
    }
    return start.is_running ? 0
           : detach         ? detach_script(&start)
                            : exec_runner(&start, "driver");
}

static int cmd_optuna(const struct opts *opts)
{
    struct opts parsed = { .args_len = 0 };
    struct err err = {};
    int count = 0;
    if (parse_options(opts, &count, &parsed, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (opt_given(&parsed, OPT_HELP)) {
        AUTO_STRBUF struct strbuf help = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        opt_help(&cli_optuna, &help);
        return output_flush(&help);
    }
    char **words = opts->raw_argv + count;
    char **script = *words != NULL && is_python(*words) ? words + 1 : words;
    script += script != words && *script != NULL && strcmp(*script, "-m") == 0;
    if (*script == NULL) {
        (void)err_set(&err, ERR_USAGE,
                      "optuna: expected SCRIPT, see winnow optuna --help");
    } else if (**script == '-') {
        (void)err_set(
            &err, ERR_USAGE,
            "optuna: expected a script file instead of '%s'; set Python's options "
            "with its environment variables",
            *script);
    } else {
        return start_script(&parsed, words, str_from(text_base_name(*script)));
    }
    return output_fail(&err);
}

/* clang-format off */
const struct verb cli_optuna = {
    .name = "optuna", .fn = cmd_optuna, .raw = true,
    .args = "[OPTIONS] [PYTHON] SCRIPT [ARG...]",
    .summary = "Run an unchanged Optuna script, with its trials on agents",
    .text = "Runs SCRIPT, in which study.optimize starts a sweep and copies the results into\n"
               "the script's own study. Trials run in the script's process, as under Optuna,\n"
               "unless you pass --slots, a pool or resources. `winnow logs` prints their\n"
               "output. If the script is interrupted or killed, the same command resumes it\n"
               "exactly, or stops and says why.\n\n"
               "OPTIONS are those of `winnow run`, and must precede SCRIPT:\n\n"
               "  --slots N              run N trials at a time, in worker processes if N > 1\n"
               "  --threads              run the script's n_jobs trials at once, even if they use\n"
               "                         variables that other trials change\n"
               "  --pool KIND            run the trials in batch jobs, such as slurm\n"
               "  --set KEY=VALUE        set a key of the sweep or the pool (repeatable), such as\n"
               "                         run.resources.gpus=1 or search.sampler=gp\n"
               "  --detach               return once it has started; with a batch system the\n"
               "                         script runs in a job, otherwise in the background\n"
               "  --new                  start again instead of resuming\n"
               "  --study-only           resume only the study's trials, as Optuna with a storage\n"
               "                         would, and not the script's variables and files\n"
               "  -- WORD...             arguments for sbatch or the like, up to PYTHON or a .py file\n\n"
               "PYTHON needs Optuna 3.1 or later (default: $WINNOW_PYTHON, or python3 in PATH).\n"
               "After it, SCRIPT may be `-m MODULE`.\n"
               "See `winnow docs reference/optuna` for the supported samplers and the limits.\n\n"
               "Exit status: that of the script; 2 unsupported script or options; 130\n"
               "interrupted.\n",
    .example = "  winnow optuna tune.py --data digits\n"
               "  winnow optuna --pool slurm -- --account=lab .venv/bin/python tune.py\n",
};
/* clang-format on */
