/* SPDX-License-Identifier: Apache-2.0 */
/* main.c – the program `winnow`.
 * Owns the overview and the choice of the verb. Does not know what any of them does. */
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/text.h"
#include "cli/cli.h"
#include "cli/io/io.h"
#include "cli/io/output.h"
#include "cli/option_rules.h"
#include "store/store.h"

static const char overview_head[] =
    "usage: winnow COMMAND [OPTIONS] [ARGUMENTS]\n"
    "\n"
    "winnow runs hyperparameter sweeps on one machine or a cluster.\n";

static const char overview_tail[] =
    "\n"
    "A sweep is given by name, by id or as `last`; a trial as SWEEP/NUMBER.\n"
    "Data is stored in ./.winnow, or where --home or --connect point.\n"
    "See `winnow COMMAND --help` for options, and `winnow help --all` for more.\n";

/* The overview describes these, and only names the others. */
static const struct verb *const everyday[] = { &cli_init,      &cli_plan,    &cli_run,
                                               &cli_resume,    &cli_stop,    &cli_ls,
                                               &cli_best,      &cli_trials,  &cli_logs,
                                               &cli_artifacts, &cli_explain, &cli_ui };

static const char *const group_titles[COMMANDS_HIDDEN] = {
    [COMMANDS_START] = "Starting",   [COMMANDS_RESULTS] = "Results",
    [COMMANDS_DEBUG] = "Debugging",  [COMMANDS_CONTROL] = "Control",
    [COMMANDS_CLUSTER] = "Clusters", [COMMANDS_MODELS] = "Models",
    [COMMANDS_TEAM] = "Teams",       [COMMANDS_PROGRAM] = "Programs",
    [COMMANDS_HOME] = "Homes",
};

static bool is_everyday(const struct verb *verb)
{
    bool found = false;
    for (size_t i = 0; i < ARRAY_LEN(everyday) && !found; i++) {
        found = everyday[i] == verb;
    }
    return found;
}

static void describe_verb(const struct verb *verb, struct strbuf *out)
{
    strbuf_addf(out, "\n  %-12s %s", verb->name, verb->summary);
}

static int overview(bool describes_all)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    size_t len = 0;
    const struct command_row *rows = commands_list(&len);
    strbuf_adds(&out, overview_head);
    for (size_t i = 0; i < ARRAY_LEN(everyday) && !describes_all; i++) {
        describe_verb(everyday[i], &out);
    }
    for (size_t i = 0; i < len; i++) {
        bool starts_group = i == 0 || rows[i].group != rows[i - 1].group;
        const char *title = group_titles[rows[i].group];
        if (starts_group && describes_all) {
            strbuf_addf(&out, "%s\n%s", i > 0 ? "\n" : "", title);
        } else if (starts_group) {
            strbuf_addf(&out, "%s\n  %-12s", i == 0 ? "\n" : "", title);
        }
        if (describes_all) {
            describe_verb(rows[i].verb, &out);
        } else if (!is_everyday(rows[i].verb)) {
            strbuf_addf(&out, " %s", rows[i].verb->name);
        }
    }
    strbuf_addf(&out, "\n%s", overview_tail);
    return output_flush(&out);
}

/* What other tools call a command. */
static const char *find_synonym(const char *name)
{
    static const char *const pairs[][2] = {
        { "status", "ls" },    { "list", "ls" },         { "ps", "ls" },
        { "cancel", "stop" },  { "kill", "stop" },       { "delete", "rm" },
        { "remove", "rm" },    { "start", "run" },       { "sweep", "init" },
        { "dashboard", "ui" }, { "continue", "resume" },
    };
    for (size_t i = 0; i < ARRAY_LEN(pairs); i++) {
        if (strcmp(pairs[i][0], name) == 0) {
            return pairs[i][1];
        }
    }
    return NULL;
}

static int unknown_verb(const char *name)
{
    size_t len = 0;
    const struct command_row *rows = commands_list(&len);
    AUTO_FREE const char **names = mem_alloc_array(len, sizeof *names);
    for (size_t i = 0; i < len; i++) {
        names[i] = rows[i].verb->name;
    }
    const char *nearest =
        text_or(find_synonym(name), str_nearest(str_from(name), names, len));
    if (nearest != NULL) {
        output_say("unknown command '%s', did you mean '%s'?", name, nearest);
    } else {
        output_say("unknown command '%s', see winnow --help", name);
    }
    return err_exit_status(ERR_USAGE);
}

static int verb_help(const struct verb *verb, const char *first_arg)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const struct verb *sub = subcommand_find(verb, first_arg);
    opt_help(sub != NULL ? sub : verb, &out);
    return output_flush(&out);
}

/* What a verb takes as it is may hold a --help for others. */
static bool asks_help(const struct verb *verb, int argc, char **argv)
{
    return verb->raw && verb->text != NULL && argc > 1
           && (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0);
}

static int verb_run(const struct verb *verb, int argc, char **argv)
{
    struct opts opts = { .raw_argc = argc - 1, .raw_argv = argv + 1 };
    struct err err = {};
    if (asks_help(verb, argc, argv)) {
        return verb_help(verb, NULL);
    }
    if (!verb->raw && opt_parse(verb, argc, argv, &opts, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (opt_given(&opts, OPT_HELP)) {
        return verb_help(verb, opts.args[0]);
    }
    if (where_refuse_url(&opts, &err) != ERR_OK) {
        return output_fail(&err);
    }
    option_rules_warn(verb, &opts);
    return verb->fn(&opts);
}

/* Otherwise other files would get their numbers, and libuv aborts on closing those. */
static void open_standard_files(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) < 0) {
            IGNORE_ERR(open("/dev/null", O_RDWR), "it gets the lowest free number");
        }
    }
}

int main(int argc, char **argv)
{
    open_standard_files();
    const char *name = argc > 1 ? argv[1] : "--help";
    if (strcmp(name, "--version") == 0) {
        name = "version";
    }
    bool all = argc > 2 && strcmp(argv[2], "--all") == 0;
    if (strcmp(name, "help") == 0 && argc > 2 && !all) {
        const struct verb *about = commands_find(argv[2]);
        return about == NULL ? unknown_verb(argv[2]) : verb_help(about, argv[3]);
    }
    if (strcmp(name, "--help") == 0 || strcmp(name, "-h") == 0
        || strcmp(name, "help") == 0) {
        return overview(all);
    }
    store_report_changes(output_say);
    const struct verb *verb = commands_find(name);
    return verb == NULL ? unknown_verb(name) : verb_run(verb, argc - 1, argv + 1);
}
