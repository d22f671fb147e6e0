/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_continue.c – `winnow continue`: writes a sweep file, and hands it to `winnow
 * run`.
 */
#include <errno.h>
#include <stdio.h>

#include "base/json_reader.h"
#include "base/printable.h"
#include "base/shell_word.h"
#include "base/sys/fsx.h"
#include "cli/init_run.h"
#include "cli/io/output.h"
#include "cli/offer.h"
#include "cli/pool/pool_options.h"
#include "cli/run/internal.h"
#include "client/follow_up/further.h"

#define FILE_OPTIONS                                                                   \
    OPT_TOP, OPT_ARGS, OPT_PROGRAM, OPT_MINIMIZE, OPT_MAXIMIZE, OPT_FROM_SCRATCH,      \
        OPT_NAME

/* The arguments before `--`; the others are for the pool. */
static size_t count_refs(const struct opts *opts)
{
    size_t len = opts->args_len;
    for (int i = 0; i < opts->raw_argc; i++) {
        if (strcmp(opts->raw_argv[i], "--") == 0) {
            size_t after = (size_t)(opts->raw_argc - i - 1);
            return after < len ? len - after : 1;
        }
    }
    return len;
}

/* The words that decide what the file says, on one line; owned. */
static char *title_of(const struct opts *opts, const struct further_config *config)
{
    AUTO_STRBUF struct strbuf words = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(YAML_BYTES_MAX);
    for (size_t i = 0; i < config->refs_len; i++) {
        strbuf_adds(&words, i > 0 ? " " : "");
        shell_word_add(config->refs[i], " ", &words);
    }
    for (const uint8_t *id = OPTS(FILE_OPTIONS); *id != OPT_NR; id++) {
        if (opt_given(opts, *id)) {
            strbuf_addf(&words, " %s%s", opt_name(*id),
                        *id == OPT_FROM_SCRATCH ? "" : " ");
        }
        if (opt_given(opts, *id) && *id != OPT_FROM_SCRATCH) {
            shell_word_add(opts->values[*id], " ", &words);
        }
    }
    for (size_t i = 0; i < config->settings_len; i++) {
        strbuf_adds(&words, " --set ");
        shell_word_add(config->settings[i], " ", &words);
    }
    printable_add(strbuf_str(&words), "", &line);
    return strbuf_take(&line);
}

static enum err_code
run_file(const struct opts *opts, size_t refs, const char *path, struct err *err)
{
    CLEANUP(init_run_fini) struct init_run run = { .options = {} };
    start_words words = {};
    init_run_init(&run);
    start_add_options(opts, OPTS(FILE_OPTIONS), &words);
    for (size_t i = 0; i < words.len; i++) {
        vec_push(&run.options, words.ptr[i]);
    }
    vec_push(&run.options, "--");
    for (size_t i = refs; i < opts->args_len; i++) {
        vec_push(&run.options, opts->args[i]);
    }
    enum err_code code = init_run_exec(&run, path, err);
    vec_destroy_all(&words, mem_free);
    return code;
}

/* In a script, `run` would start a new sweep instead. */
static bool is_stopped(const struct where *where, const char *name)
{
    AUTO_JSON json_t *sweep = NULL;
    return where_ask(where, "show", "ref", name, &sweep, NULL) == ERR_OK
           && strcmp(json_text(sweep, "state"), "stopped") == 0;
}

/* An earlier line's file may have been edited, so it is kept under another name. */
static enum err_code
write_file(const struct follow_up_file *file, bool is_quiet, struct err *err)
{
    AUTO_FREE char *backup = NULL;
    for (unsigned i = 1; fsx_exists(text_or(backup, file->path)); i++) {
        mem_free(backup);
        backup = mem_printf("%s.%u", file->path, i);
    }
    if (backup != NULL && rename(file->path, backup) != 0) {
        return err_set_errno(err, errno, "cannot rename '%s'", file->path);
    }
    if (fsx_write_output(file->path, file->text, strlen(file->text), err) != ERR_OK) {
        return err->code;
    }
    if (backup != NULL) {
        output_say("wrote %s; its previous version is %s", file->path, backup);
    } else if (!is_quiet) {
        output_say("wrote %s", file->path);
    }
    return ERR_OK;
}

static int cmd_continue(const struct opts *typed)
{
    CLEANUP(follow_up_file_fini) struct follow_up_file file = { .name = NULL };
    struct opts opts = *typed;
    const char *settings[OPT_REPEATS_MAX];
    struct where where;
    struct err err = {};
    struct opt_reader reader = { .opts = typed, .err = &err };
    where_resolve_home(typed, &where);
    struct further_config config = { &where,
                                     .refs = typed->args,
                                     .refs_len = count_refs(typed),
                                     .name = typed->values[OPT_NAME],
                                     .args = typed->values[OPT_ARGS],
                                     .command = typed->values[OPT_PROGRAM],
                                     .metric = text_or(typed->values[OPT_MAXIMIZE],
                                                       typed->values[OPT_MINIMIZE]),
                                     .maximizes = opt_given(typed, OPT_MAXIMIZE),
                                     .from_scratch = opt_given(typed, OPT_FROM_SCRATCH),
                                     .settings = settings };
    opt_u32(&reader, OPT_TOP, 1, &config.best);
    if (opt_given(typed, OPT_MINIMIZE) && config.maximizes) {
        (void)err_set(&err, ERR_USAGE,
                      "continue: give --minimize or --maximize, not both");
    }
    opts.repeats_len = 0;
    opts.values[OPT_SET] = NULL;
    for (size_t i = 0; i < typed->repeats_len; i++) {
        if (typed->repeats[i].id == OPT_SET
            && !pool_has_key(typed, typed->repeats[i].value)) {
            settings[config.settings_len++] = typed->repeats[i].value;
        } else {
            opts.repeats[opts.repeats_len++] = typed->repeats[i];
            opts.values[typed->repeats[i].id] = typed->repeats[i].value;
        }
    }
    AUTO_FREE char *title = title_of(typed, &config);
    config.title = title;
    if (err.code != ERR_OK || further_draft(&config, &file, &err) != ERR_OK
        || (file.text != NULL
            && write_file(&file, opt_given(typed, OPT_QUIET), &err) != ERR_OK)) {
        return output_fail(&err);
    }
    if (file.text == NULL && !opt_given(typed, OPT_NEW)
        && is_stopped(&where, file.name)) {
        opts.values[OPT_CONTINUE] = "";
    }
    IGNORE_ERR(run_file(&opts, config.refs_len, file.path, &err),
               "it returns only errors");
    return output_fail(&err);
}

/* clang-format off */
const struct verb cli_continue = {
    .name = "continue", .fn = cmd_continue, .args = "SWEEP|TRIAL... [-- ARG...]", .args_min = 1,
    .args_max = OPT_ARGS_MAX,
    .options = OPTS(FILE_OPTIONS, RUN_OPTIONS),
    .groups = { { "background options", OPTS(START_OPTIONS) },
                { "resource options", OPTS(RESOURCE_OPTIONS) },
                { "pool options", OPTS(OPT_POOL, OPT_LISTEN, POOL_KEY_OPTIONS) },
                { "storage options", OPTS(CACHE_OPTIONS, OPT_ARTIFACTS, OPT_ARTIFACT_QUOTA,
                                          OPT_LOG_LIMIT, OPT_LOG_AGE) } },
    .says = { { OPT_TOP, "number of best trials to continue (default 1)" },
              { OPT_NAME, "name of the new sweep and its file (default: SWEEP-2)" },
              { OPT_SET, "change a parameter, as lr=0.1 or lr=0.1,0.01, or another key" },
              { OPT_LISTEN, "with --pool, the address for its agents" } },
    .summary = "Train the best trials for longer, or evaluate or fine-tune their models",
    .text = "Starts a sweep whose trials get the parameters and copies of the files of earlier\n"
            "trials, which do not change. The program resumes as after an interruption. A list\n"
            "in --set gives each earlier trial a branch for every value. Every seed of a trial\n"
            "is continued, and of a matrix the best trials of every cell.\n\n"
            "The command writes NAME.yaml beside the earlier sweep's file, and runs it as\n"
            "`winnow run` does. The same line again resumes it. Without --pool or --slots,\n"
            "the trials run where the earlier sweep did.\n\n"
            REF_TEXT,
    .example = "  winnow continue train -k 3 --args '--epochs 100' --name longer\n"
               "  winnow continue longer -k 3 --command 'python evaluate.py' --maximize test_acc\n"
               "  winnow continue train/7 --set lr=1e-4,1e-5 --args '--epochs 20'\n",
};
/* clang-format on */
