/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_init.c – `winnow init` and `winnow init --from`, which draft sweep files. */
#include "cli/io/io.h"

#include <stdio.h>

#include "base/base.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/option_rules.h"
#include "client/follow_up/follow_up.h"
#include "client/init/init.h"

static enum err_code print_file(const struct strbuf *text, struct err *err)
{
    (void)fwrite(strbuf_cstr(text), 1, text->len, stdout);
    return fflush(stdout) == 0
               ? ERR_OK
               : err_set(err, ERR_IO, "cannot write the sweep file to standard output");
}

/* ---- init --from ---- */

static bool init_has_from(char *const *words)
{
    for (; *words != NULL && (*words)[0] == '-' && strcmp(*words, "--") != 0; words++) {
        if (strcmp(*words, "--from") == 0 || strncmp(*words, "--from=", 7) == 0) {
            return true;
        }
        bool has_value = strcmp(*words, "--force") != 0 && strcmp(*words, "--try") != 0
                         && strchr(*words, '=') == NULL;
        words += has_value && words[1] != NULL;
    }
    return false;
}

static enum err_code read_from_options(const struct opts *raw,
                                       struct opts *opts,
                                       bool *force,
                                       struct err *err)
{
    const struct verb verb = {
        .name = "init",
        .options = OPTS(OPT_FROM, OPT_OUTPUT, OPT_NAME, OPT_HOME, OPT_CONNECT, OPT_KEY),
    };
    char **AUTO_FREE words = mem_alloc_array((size_t)raw->raw_argc + 2, sizeof *words);
    int len = 0;
    for (int i = -1; i < raw->raw_argc; i++) { /* from the command's name on */
        if (strcmp(raw->raw_argv[i], "--force") == 0) {
            *force = true;
        } else {
            words[len++] = raw->raw_argv[i];
        }
    }
    enum err_code code = opt_parse(&verb, len, words, opts, err);
    if (code == ERR_OK) {
        option_rules_warn(&verb, opts);
    }
    return code;
}

static int init_from(const struct opts *raw)
{
    struct follow_up_file CLEANUP(follow_up_file_fini) file = { .text = NULL };
    struct opts opts = { .args_len = 0 };
    struct where where;
    struct follow_up_config config = { .where = &where };
    struct err err = { 0 };
    if (read_from_options(raw, &opts, &config.force, &err) != ERR_OK) {
        return output_fail(&err);
    }
    where_resolve(&opts, &where);
    config.sweep = opts.values[OPT_FROM];
    config.name = opts.values[OPT_NAME];
    config.path = opts.values[OPT_OUTPUT];
    if (follow_up_draft(&config, &file, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (strcmp(file.path, "-") == 0) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
        strbuf_adds(&text, file.text);
        return output_flush(&text);
    }
    if (fsx_write_output(file.path, file.text, strlen(file.text), &err) != ERR_OK) {
        return output_fail(&err);
    }
    output_say("wrote %s for sweep %s: %s. Next: winnow plan %s", file.path, file.name,
               file.changes[0] != '\0' ? file.changes
                                       : "the results support no change of ranges",
               file.path);
    return 0;
}

/* ---- init COMMAND ---- */

struct init {
    const char *file; /* "-": standard output */
    bool force;
    bool tries;
    const char *limit; /* of the trial; NULL: none */
    char **command;
};

/* Reads the options; the first other argument begins the command. */
static enum err_code read_words(struct init *init, char **words, struct err *err)
{
    bool has_output = false;
    for (; *words != NULL && (*words)[0] == '-'; words++) {
        if (strcmp(*words, "--") == 0) {
            words++;
            break;
        }
        if (strcmp(*words, "--force") == 0) {
            init->force = true;
        } else if (strcmp(*words, "--try") == 0) {
            init->tries = true;
        } else if (strcmp(*words, "--timeout") == 0 && words[1] != NULL) {
            init->limit = *++words;
        } else if ((strcmp(*words, "-o") == 0 || strcmp(*words, "--output") == 0)
                   && words[1] != NULL) {
            if (has_output) {
                output_say(
                    "--output is given more than once; only the last value is used");
            }
            has_output = true;
            init->file = *++words;
        } else {
            return err_set(err, ERR_USAGE,
                           "init: unknown option '%s', see winnow init --help", *words);
        }
    }
    if (*words == NULL) {
        return err_set(
            err, ERR_USAGE,
            "init: expected the command that starts your program, as: winnow init "
            "python train.py");
    }
    if (init->limit != NULL && !init->tries) {
        return err_set(err, ERR_USAGE, "init: --timeout needs --try");
    }
    size_t last = 0;
    while (words[last + 1] != NULL) {
        last++;
    }
    if (last > 0 && strcmp(words[last], "--help") == 0) {
        words[last] = NULL; /* it is appended anyway */
    }
    init->command = words;
    if (strcmp(init->file, "-") != 0 && fsx_exists(init->file) && !init->force) {
        return err_set(err, ERR_EXISTS,
                       "'%s' already exists: use -o FILE to write another file, or "
                       "--force to replace it",
                       init->file);
    }
    return ERR_OK;
}

/* The first draft has printed the warnings. */
static void skip_warning(const char *format, ...)
{
    (void)format;
}

static enum err_code redraft(const struct init *init,
                             struct strbuf *text,
                             struct strbuf *names,
                             struct err *err)
{
    AUTO_JSON json_t *report = NULL;
    if (try_draft(strbuf_cstr(text), init->limit, &report, err) != ERR_OK) {
        return err->code;
    }
    if (report == NULL) {
        output_say("undecided: the trial was cut short, so the file is written as "
                   "without --try");
        return ERR_OK;
    }
    strbuf_truncate(text, 0);
    strbuf_truncate(names, 0);
    return infer_sweep_file((struct infer_input){ init->command, init->file, report },
                            skip_warning, text, names, err);
}

static enum err_code init_command(char **words, struct err *err)
{
    struct init init = { .file = "sweep.yaml" };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(YAML_BYTES_MAX);
    if (read_words(&init, words, err) != ERR_OK
        || infer_sweep_file((struct infer_input){ init.command, init.file, NULL },
                            output_say, &text, &names, err)
               != ERR_OK
        || (init.tries && redraft(&init, &text, &names, err) != ERR_OK)) {
        return err->code;
    }
    if (strcmp(init.file, "-") == 0) {
        return print_file(&text, err);
    }
    if (fsx_write_output(init.file, text.ptr, text.len, err) != ERR_OK) {
        return err->code;
    }
    bool marked = strstr(strbuf_cstr(&text), DRAFT_CHECK) != NULL;
    output_say("wrote %s, which searches %s. Next: %swinnow plan %s", init.file,
               strbuf_cstr(&names),
               marked ? "review the comments marked CHECK, then run " : "", init.file);
    return ERR_OK;
}

static int cmd_init(const struct opts *opts)
{
    struct err err = { 0 };
    if (init_has_from(opts->raw_argv)) {
        return init_from(opts);
    }
    return init_command(opts->raw_argv, &err) == ERR_OK ? 0 : output_fail(&err);
}

/* clang-format off */
const struct verb cli_init = {
    .name = "init", .fn = cmd_init, .raw = true, .args = "[-o FILE] [--force] COMMAND...",
    .summary = "Generate a sweep file from a program's --help",
    .text = "Runs COMMAND with --help (without a terminal, for at most 30 seconds) and writes\n"
            "sweep.yaml with the hyperparameters it finds and a range around each default.\n"
            "Values given in COMMAND replace the defaults. COMMAND can also be an MLproject\n"
            "file, or a directory that contains one, followed by an entry point.\n\n"
            "With --from instead of COMMAND, it writes a follow-up to SWEEP. Ranges are\n"
            "widened where the best value is on a bound and narrowed where the results allow.\n"
            "Parameters without effect are fixed, and the best trial becomes the initial\n"
            "guess. If sweep.yaml exists, the file is named after the new sweep.\n\n"
            "  -o, --output FILE      write FILE instead of sweep.yaml; - is stdout\n"
            "  --force                overwrite an existing file\n"
            "  --try                  run the program once in a copy, and use what it shows\n"
            "  --timeout TIME         with --try: time limit of that run\n"
            "  --from SWEEP           follow up on SWEEP; accepts --home, --connect and --key\n"
            "  --name NAME            with --from: name of the new sweep (default SWEEP-2)\n",
    .example = "  winnow init python train.py --data digits\n"
               "  winnow init -o lab.yaml ./train\n"
               "  winnow init --from last -o next.yaml\n",
};
/* clang-format on */
