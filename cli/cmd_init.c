/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_init.c – `winnow init` and `winnow init --from`, which draft sweep files. */
#include "cli/io/io.h"

#include <stdio.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "base/shell_word.h"
#include "base/sys/fsx.h"
#include "cli/init_files.h"
#include "cli/init_review.h"
#include "cli/init_run.h"
#include "cli/io/output.h"
#include "cli/io/prompt.h"
#include "cli/offer.h"
#include "cli/option_rules.h"
#include "client/follow_up/follow_up.h"
#include "client/init/init.h"
#include "client/plan/plan.h"

static enum err_code print_file(const char *text, struct err *err)
{
    (void)fputs(text, stdout);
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
                         && strcmp(*words, "--run") != 0 && strcmp(*words, "--yes") != 0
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
        } else if (strcmp(raw->raw_argv[i], "--yes") != 0) { /* it never asks */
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
    struct err err = {};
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
    struct infer_input input;
    bool force, yes, runs;
    struct init_run run;
    bool has_output;
    const char *limit; /* of the trial; NULL: none */
    struct infer_result draft;
    json_t *reports;
    bool is_answered; /* the user has accepted the draft */

    /* With --run: */
    char *file, *name; /* that were found or chosen */
    char *record_path;
    json_t *record; /* of a line with other ranges, whose file this one rewrites */
};

static void init_fini(struct init *init)
{
    infer_result_fini(&init->draft);
    json_decref(init->reports);
    mem_free(init->file);
    mem_free(init->name);
    mem_free(init->record_path);
    json_decref(init->record);
    init_run_fini(&init->run);
    json_decref(init->input.outputs);
    json_decref(init->input.writes);
    json_decref(init->input.refused_lists);
}

static enum err_code
read_option(struct init *init, struct str name, const char *value, struct err *err)
{
    bool is_goal = str_eq_c(name, "--minimize") || str_eq_c(name, "--maximize");
    if (!is_goal && !str_eq_c(name, "--timeout") && !str_eq_c(name, "--trials")
        && !str_eq_c(name, "--name") && !str_eq_c(name, "-o")
        && !str_eq_c(name, "--output") && !str_eq_c(name, "--fidelity")) {
        return err_set(err, ERR_USAGE,
                       "init: unknown option '%.*s', see winnow init --help",
                       STR_ARG(name));
    }
    if (value == NULL || value[0] == '\0') {
        return err_set(err, ERR_USAGE, "init: %.*s needs a value", STR_ARG(name));
    }
    if (is_goal && init->input.metric != NULL) {
        return err_set(err, ERR_USAGE,
                       "init: use --minimize or --maximize only once; for several "
                       "objectives, edit the file");
    }
    if (is_goal) {
        init->input.metric = value;
        init->input.has_goal = true;
        init->input.max = str_eq_c(name, "--maximize");
    } else if (str_eq_c(name, "--timeout")) {
        init->limit = value;
    } else if (str_eq_c(name, "--name")) {
        init->input.name = value;
    } else if (str_eq_c(name, "--fidelity")) {
        init->input.fidelity = value;
    } else if (str_eq_c(name, "--trials")) {
        struct opt_reader r = { .opts = &(struct opts){ .values[OPT_TRIALS] = value },
                                .err = err };
        opt_u32(&r, OPT_TRIALS, 1, &init->input.trials);
        return r.code;
    } else {
        if (init->has_output) {
            output_say("--output is given more than once; only the last value is used");
        }
        init->has_output = true;
        init->input.file = value;
    }
    return ERR_OK;
}

/* Reads the options; the first other argument begins the command. */
static enum err_code read_words(struct init *init, char **words, struct err *err)
{
    for (; *words != NULL && (*words)[0] == '-'; words++) {
        struct str word = str_from(*words);
        size_t equals = str_chr(word, '=');
        if (str_eq_c(word, "--")) {
            words++;
            break;
        }
        size_t taken = init_run_take_option(&init->run, words);
        if (taken > 0) {
            words += taken - 1;
        } else if (str_eq_c(word, "--run")) {
            init->runs = init->input.is_tried = true;
        } else if (str_eq_c(word, "--force")) {
            init->force = true;
        } else if (str_eq_c(word, "--yes")) {
            init->yes = true;
        } else if (str_eq_c(word, "--try")) {
            init->input.is_tried = true;
        } else if (read_option(init, str_sub(word, 0, equals),
                               equals < word.len ? *words + equals + 1 : words[1], err)
                   != ERR_OK) {
            return err->code;
        } else {
            words += equals == word.len;
        }
    }
    if (*words == NULL) {
        return err_set(
            err, ERR_USAGE,
            "init: expected the command that starts your program, as: winnow init "
            "python train.py");
    }
    if (init->limit != NULL && !init->input.is_tried) {
        return err_set(err, ERR_USAGE, "init: --timeout needs --try");
    }
    size_t last = 0;
    while (words[last + 1] != NULL) {
        last++;
    }
    if (last > 0 && strcmp(words[last], "--help") == 0) {
        words[last] = NULL; /* it is appended anyway */
    }
    init->input.command = words;
    if (!init->runs && init->run.options.len > 0) {
        return err_set(err, ERR_USAGE, "init: %s needs --run",
                       init->run.options.ptr[0]);
    }
    if (init->runs && strcmp(init->input.file, "-") == 0) {
        return err_set(err, ERR_USAGE, "init: --run needs a file, not -o -");
    }
    return ERR_OK;
}

/* By this comment, --run recognises its own file. Owned. */
static char *title_of(const struct infer_input *input)
{
    AUTO_STRBUF struct strbuf words = STRBUF_INIT(YAML_BYTES_MAX);
    if (input->name != NULL) {
        strbuf_adds(&words, " --name ");
        shell_word_add(input->name, " ", &words);
    }
    if (input->metric != NULL) {
        strbuf_adds(&words, input->max ? " --maximize " : " --minimize ");
        shell_word_add(input->metric, " ", &words);
    }
    if (input->fidelity != NULL) {
        strbuf_adds(&words, " --fidelity ");
        shell_word_add(input->fidelity, " ", &words);
    }
    for (char *const *word = input->command; *word != NULL; word++) {
        strbuf_addc(&words, ' ');
        shell_word_add(*word, " ", &words);
    }
    return mem_printf("Made by `winnow init%s`.", strbuf_cstr(&words));
}

static enum err_code run_existing(struct init *init, struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    const char *file = init->input.file;
    if (!init->runs || fsx_read_text(file, &text, NULL) != ERR_OK
        || !draft_has_title(strbuf_str(&text), init->input.title)) {
        return err_set(err, ERR_EXISTS,
                       "'%s' already exists%s: use -o FILE to write another file, or "
                       "--force to replace it",
                       file, init->runs ? ", and is not from this command" : "");
    }
    if (init->input.trials > 0
        && init_run_set_trials(&init->run, file, init->input.trials, err) != ERR_OK) {
        return err->code;
    }
    output_say("running %s, which this command wrote earlier%s", file,
               str_contains(strbuf_str(&text), DRAFT_CHECK)
                   ? "; it still has guesses that are marked CHECK"
                   : "");
    return init_run_exec(&init->run, file, err);
}

/* A line keeps to the file that it wrote earlier, perhaps with other ranges. */
static void find_own_file(struct init *init)
{
    struct infer_input *input = &init->input;
    init->record_path = init_record_path(input);
    AUTO_FREE char *file = init_file_with_title(input->file, input->title);
    AUTO_JSON json_t *record =
        file == NULL ? init_record_load(init->record_path, input->title) : NULL;
    file = file != NULL ? file : mem_strdup(json_str(record, "file"));
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    if (file != NULL && (!init->has_output || strcmp(file, input->file) == 0)
        && fsx_read_text(file, &text, NULL) == ERR_OK) {
        input->file = init->file = mem_take(&file);
        input->name = init->name = init_file_name(strbuf_cstr(&text));
        init->record = init->force ? NULL : mem_take(&record);
    }
}

/* Sweeps of one name would continue each other. */
static enum err_code choose_name_and_file(struct init *init, struct err *err)
{
    struct infer_input *input = &init->input;
    bool needs_file = !init->has_output && !init->force && fsx_exists(input->file);
    AUTO_FREE char *usual = init_file_name(init->draft.text);
    for (unsigned n = 1; usual != NULL; n++) {
        AUTO_FREE char *name =
            n == 1 ? mem_strdup(usual) : mem_printf("%s-%u", usual, n);
        AUTO_FREE char *file =
            needs_file ? mem_printf("%s.yaml", name) : mem_strdup(input->file);
        AUTO_FREE char *other = needs_file && fsx_exists(file)
                                    ? mem_strdup(file)
                                    : init_file_with_name(file, name);
        if (other == NULL) {
            input->name = init->name = mem_take(&name);
            input->file = init->file = mem_take(&file);
            break;
        }
        if (input->name != NULL) {
            return err_set(
                err, ERR_EXISTS,
                "'%s' has the name '%s', but is from another command: choose "
                "another name, or replace it with --force -o %s",
                other, name, other);
        }
    }
    return ERR_OK;
}

static void say_all(const json_t *sentences)
{
    for (size_t i = 0; i < json_array_size(sentences); i++) {
        output_say("%s", json_string_value(json_array_get(sentences, i)));
    }
}

static enum err_code redraft(struct init *init, struct err *err)
{
    return infer_sweep_file(init->input, NULL, &init->draft, err);
}

static const json_t *last_report(const struct init *init)
{
    return json_array_get(init->reports, json_array_size(init->reports) - 1);
}

static size_t count_writes(const struct init *init, const char *kind)
{
    return json_object_size(json_object_get(init->input.writes, kind));
}

/* Runs the draft, and again without a list or a link that made it fail. */
static enum err_code run_draft(struct init *init, struct err *err)
{
    for (;;) {
        AUTO_JSON json_t *report = NULL;
        size_t linked = count_writes(init, "linked");
        size_t refused = count_writes(init, "refused");
        if (try_draft(init->draft.flat_text, init->limit, init->input.writes, &report,
                      err)
            != ERR_OK) {
            return err->code;
        }
        if (strcmp(json_text(report, "end"), "failed") != 0) {
            json_push(init->reports, mem_take(&report));
            return ERR_OK;
        }
        const char *list = infer_refused_list(&init->draft, report);
        if (list != NULL) {
            output_say("the program fails on %s as one value, so each item is tried",
                       list);
            json_put_bool(init->input.refused_lists, list, true);
            if (redraft(init, err) != ERR_OK) {
                return err->code;
            }
            continue;
        }
        if (count_writes(init, "refused") == refused) {
            json_object_del(report, "objective"); /* it was only a guess */
            try_draft_show(report);
            say_all(init->draft.notes);
            return err_set(
                err, ERR_STATE,
                "the trial failed%s (%s); fix the error above and try again, or "
                "omit %s to write the file untested",
                init->draft.is_in_place ? "" : " in a copy of this directory",
                json_text(report, "cause"), init->runs ? "--run" : "--try");
        }
        if (count_writes(init, "linked") == linked) {
            init->input.isolation = ISOLATION_ALONE;
        }
        if (redraft(init, err) != ERR_OK) {
            return err->code;
        }
        output_say("the program removes a directory that was a link in its copy; "
                   "trying again%s",
                   init->draft.is_in_place ? " in place" : "");
    }
}

/* Runs the draft, and again if the trial pointed to another source of metrics. */
static enum err_code verify(struct init *init, struct err *err)
{
    if (init->draft.too_large != NULL) {
        init->input.isolation = ISOLATION_ALONE;
        if (redraft(init, err) != ERR_OK) {
            return err->code;
        }
    }
    init->input.reports = init->reports = json_array();
    do {
        if (run_draft(init, err) != ERR_OK || redraft(init, err) != ERR_OK) {
            return err->code;
        }
        if (init->draft.needs_trial) {
            output_say("checking another source of the objective");
        }
    } while (init->draft.needs_trial);
    if (infer_result_metric(&init->draft) != NULL || init->draft.is_cut_short) {
        return ERR_OK;
    }
    try_draft_show(last_report(init));
    return err_set(
        err, ERR_STATE,
        "found no objective in the trial's output and files, so no file was written: "
        "print it as NAME=VALUE with a single number, name one of its metrics with "
        "--minimize or --maximize, or use --minimize " RUN_TIME_METRIC
        " for its run time");
}

/* A script that was started from a terminal stops only for a doubtful objective. */
static enum err_code review(struct init *init, struct err *err)
{
    const struct infer_result *draft = &init->draft;
    size_t metrics = json_object_size(draft->metrics);
    bool is_doubtful =
        (metrics > 1 && !draft->is_metric_known)
        || (metrics > 0
            && (!draft->is_goal_known || (init->runs && draft->needs_answer)));
    if (init->input.is_reviewed || (is_doubtful && init->input.may_ask)) {
        init->is_answered = true;
        return init_review_ask(init->input, &init->draft, err);
    }
    init_review_show(init->input, &init->draft, init->runs);
    return ERR_OK;
}

/* The sweep will replace the same files as the trial did. */
static void back_up(const struct init *init)
{
    json_t *paths = json_object_get(init->input.writes, "replaced");
    AUTO_FREE char *dir = NULL;
    struct err err = {};
    if (json_object_size(paths) == 0
        || (init->draft.shared_file == NULL && !init->draft.is_in_place)) {
        return;
    }
    if (backup_save(paths, &dir, &err) == ERR_OK) {
        output_say("the files that the program replaces are backed up in '%s'", dir);
    } else {
        output_say("back up the files that the program replaces before the sweep: %s",
                   err.msg);
    }
}

static enum err_code write_draft(const struct init *init, struct err *err)
{
    const struct infer_result *draft = &init->draft;
    const char *file = init->input.file;
    if (strcmp(file, "-") == 0) {
        return print_file(draft->text, err);
    }
    if (fsx_write_output(file, draft->text, strlen(draft->text), err) != ERR_OK) {
        return err->code;
    }
    if (init->runs) {
        init_record_save(init->record_path, &init->input, draft,
                         init->is_answered || init->input.is_confirmed);
        output_say("%s %s", init->record != NULL ? "changed the ranges in" : "wrote",
                   file);
        say_all(draft->checks);
        return init->yes || json_array_size(draft->checks) == 0
                   ? init_run_exec(&init->run, file, err)
                   : err_set(
                       err, ERR_STATE,
                       "the sweep was not started: correct the guesses in %s, or leave "
                       "them to accept them, and repeat this command; to name the "
                       "objective, add --force -o %s and --minimize or --maximize",
                       file, file);
    }
    const json_t *objective = json_object_iter_value(json_object_iter(draft->metrics));
    bool is_seen = json_int(objective, "count") > 0;
    bool marked = strstr(draft->text, DRAFT_CHECK) != NULL;
    output_say("wrote %s, which searches %s. Next: %swinnow %s %s", file,
               draft->searched,
               marked ? "review the comments marked CHECK, then run " : "",
               is_seen ? "run" : "plan", file);
    return ERR_OK;
}

/* Inspects the program, and tries it unless an earlier line has. */
static enum err_code make_draft(struct init *init, struct err *err)
{
    struct infer_input *input = &init->input;
    input->outputs = json_object();
    input->gpus = offer_count_gpus();
    input->is_reviewed = !init->yes && !init->runs && prompt_is_typed();
    input->may_ask = !init->yes && prompt_can_ask();
    if (!input->is_tried) {
        return infer_sweep_file(*input, output_say, &init->draft, err);
    }
    input->writes = outside_writes_create();
    input->refused_lists = json_object();
    if (init->record != NULL) {
        return init_record_apply(init->record, input, err) == ERR_OK
                   ? redraft(init, err)
                   : err->code;
    }
    /* Only a trial in a copy shows what copies would share. */
    input->isolation = ISOLATION_COPIES;
    if (infer_sweep_file(*input, output_say, &init->draft, err) != ERR_OK
        || (init->runs && init->file == NULL
            && choose_name_and_file(init, err) != ERR_OK)
        || verify(init, err) != ERR_OK) {
        return err->code;
    }
    input->isolation = ISOLATION_AUTO;
    return redraft(init, err);
}

static enum err_code init_command(char **words, struct err *err)
{
    CLEANUP(init_fini) struct init init = { .input = { .file = "sweep.yaml" } };
    init_run_init(&init.run);
    if (read_words(&init, words, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *title = title_of(&init.input);
    init.input.title = title;
    if (init.runs) {
        find_own_file(&init);
    }
    bool may_choose_file = init.runs && !init.has_output && init.file == NULL;
    if (strcmp(init.input.file, "-") != 0 && fsx_exists(init.input.file) && !init.force
        && init.record == NULL && !may_choose_file) {
        return run_existing(&init, err);
    }
    if (make_draft(&init, err) != ERR_OK || review(&init, err) != ERR_OK) {
        return err->code;
    }
    if (init.record == NULL) {
        back_up(&init);
    }
    return write_draft(&init, err);
}

static int cmd_init(const struct opts *opts)
{
    struct err err = {};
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
            "file, or a directory that contains one, followed by an entry point. Typed at\n"
            "a prompt, it shows the objective and the settings for you to confirm or change.\n\n"
            "If COMMAND has ranges (1e-4..1e-2) or lists (adam,sgd), only those are searched.\n"
            "Write 'choice(a,b)' for a list where the program could take a,b as one value.\n"
            "With --run, other ranges edit the sweep, and other arguments make another one.\n"
            "To minimise the program's run time, use --minimize " RUN_TIME_METRIC ".\n\n"
            "With --from instead of COMMAND, it writes a follow-up to SWEEP. Ranges are\n"
            "widened where the best value is on a bound and narrowed where the results allow.\n"
            "Parameters without effect are fixed, and the best trial becomes the initial\n"
            "guess. If sweep.yaml exists, the file is named after the new sweep.\n\n"
            "  -o, --output FILE      write FILE instead of sweep.yaml; - is stdout\n"
            "  --force                overwrite an existing file\n"
            "  --yes                  do not ask; guesses are marked\n"
            "  --minimize METRIC      the objective, if lower is better\n"
            "  --maximize METRIC      the objective, if higher is better\n"
            "  --try                  run the program in a copy, to see what it reports\n"
            "  --run                  try the program, write the file and run it, or resume it;\n"
            "                         takes the options of `winnow run`, and arguments for\n"
            "                         sbatch as --set args='--account=lab --qos=long'\n"
            "  --trials N             number of trials (default 60, or a whole grid)\n"
            "  --fidelity NAME        a range, such as epochs, whose low values make cheap trials\n"
            "  --timeout TIME         with --try: time limit of the first run\n"
            "  --from SWEEP           follow up on SWEEP; accepts --home, --connect and --key\n"
            "  --name NAME            name of the sweep (default: the program's, or SWEEP-2)\n",
    .example = "  winnow init python train.py --data digits\n"
               "  winnow init --run python train.py --lr 1e-4..1e-2 --seed 1,2,3\n"
               "  winnow init --run --fidelity epochs python train.py --lr 0.01..1 --epochs 2..50\n"
               "  winnow init --try --minimize 'CV score' python train.py\n"
               "  winnow init -o lab.yaml ./train\n"
               "  winnow init --from last -o next.yaml\n",
};
/* clang-format on */
