/* SPDX-License-Identifier: Apache-2.0 */
/* main.c – the program `winnow`.
 * Owns the overview and the choice of the verb. Does not know what any of them does. */
#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/text.h"
#include "cli/commands.h"
#include "cli/io/output.h"
#include "cli/option_rules.h"
#include "store/store.h"

static const char overview_head[] =
    "usage: winnow COMMAND [OPTIONS] [ARGUMENTS]\n"
    "\n"
    "winnow runs hyperparameter sweeps on one machine or a cluster, tracks their\n"
    "results, and serves the trained models.\n"
    "\n";

static const char overview_tail[] =
    "\n"
    "A sweep is given by name, by id or as `last`; a trial as SWEEP/NUMBER:\n"
    "    winnow best digits               the best trial of the sweep digits\n"
    "    winnow explain last/17           why trial 17 was stopped\n"
    "    winnow logs last/17 --attempt 1  the output of its first attempt\n"
    "    winnow importance last           which parameters matter\n"
    "\n"
    "Data is stored in the home, ./.winnow by default. Use --home or WINNOW_HOME for\n"
    "another directory, or --connect or WINNOW_CONNECT for a remote coordinator.\n"
    "See `winnow COMMAND --help` for the options of a command.\n";

static const char *const group_titles[COMMANDS_HIDDEN] = {
    [COMMANDS_START] = "Start a sweep",
    [COMMANDS_RESULTS] = "Examine results",
    [COMMANDS_DEBUG] = "Inspect and debug trials",
    [COMMANDS_CONTROL] = "Control a sweep",
    [COMMANDS_CLUSTER] = "Run on a cluster",
    [COMMANDS_MODELS] = "Register and serve models",
    [COMMANDS_TEAM] = "Share with a team",
    [COMMANDS_PROGRAM] = "Call from your own program",
    [COMMANDS_HOME] = "Maintain a home",
};

static int overview(void)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    size_t len = 0;
    const struct command_row *rows = commands_list(&len);
    strbuf_adds(&out, overview_head);
    for (size_t i = 0; i < len; i++) {
        if (i == 0 || rows[i].group != rows[i - 1].group) {
            strbuf_addf(&out, "%s%s\n", i > 0 ? "\n" : "", group_titles[rows[i].group]);
        }
        strbuf_addf(&out, "  %-12s %s\n", rows[i].verb->name, rows[i].verb->summary);
    }
    strbuf_adds(&out, overview_tail);
    return output_flush(&out);
}

static int unknown_verb(const char *name)
{
    size_t len = 0;
    const struct command_row *rows = commands_list(&len);
    AUTO_FREE const char **names = mem_alloc_array(len, sizeof *names);
    for (size_t i = 0; i < len; i++) {
        names[i] = rows[i].verb->name;
    }
    const char *nearest = str_nearest(str_from(name), names, len);
    if (nearest != NULL) {
        output_say("unknown command '%s', did you mean '%s'?", name, nearest);
    } else {
        output_say("unknown command '%s', see winnow --help", name);
    }
    return err_exit_status(ERR_USAGE);
}

static int verb_help(const struct verb *verb)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    opt_help(verb, &out);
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
    struct err err = { 0 };
    if (asks_help(verb, argc, argv)) {
        return verb_help(verb);
    }
    if (!verb->raw && opt_parse(verb, argc, argv, &opts, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (opt_given(&opts, OPT_HELP)) {
        return verb_help(verb);
    }
    option_rules_warn(verb, &opts);
    return verb->fn(&opts);
}

int main(int argc, char **argv)
{
    const char *name = argc > 1 ? argv[1] : "--help";
    if (strcmp(name, "--version") == 0) {
        name = "version";
    }
    if (strcmp(name, "help") == 0 && argc > 2) {
        const struct verb *about = commands_find(argv[2]);
        return about == NULL ? unknown_verb(argv[2]) : verb_help(about);
    }
    if (strcmp(name, "--help") == 0 || strcmp(name, "-h") == 0
        || strcmp(name, "help") == 0) {
        return overview();
    }
    store_report_changes(output_say);
    const struct verb *verb = commands_find(name);
    return verb == NULL ? unknown_verb(name) : verb_run(verb, argc - 1, argv + 1);
}
