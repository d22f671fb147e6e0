/* SPDX-License-Identifier: Apache-2.0 */
/* cmd.h – the commands of commands.def, and the options and help texts that several of
 * them share. A command's function returns the exit status: 0 done, 1 failed, 2 wrong
 * usage or file, 130 interrupted. */
#ifndef CLI_IO_CMD_H
#define CLI_IO_CMD_H

#include "cli/io/opt.h"

#define COMMAND(name, group) extern const struct verb cli_##name;
#include "cli/io/commands.def"
#undef COMMAND

/* Modes of `plan`, `import` and `models` that have a file of their own. */
int cmd_try(const struct opts *opts);
int cmd_import_mlflow(const struct opts *opts);
int cmd_import_study(const struct opts *opts);
int cmd_check(const struct opts *opts);
int cmd_image(const struct opts *opts);
int cmd_feature_importance(const struct opts *opts);

/* clang-format off */
#define START_OPTIONS OPT_DETACH, OPT_COORDINATOR, OPT_COORDINATOR_ARGS
#define PERMUTATION_OPTIONS OPT_METRIC, OPT_REPEATS, OPT_SEED, OPT_GROUP, OPT_MAX_ROWS
#define TARGET_OPTIONS OPT_HOME, OPT_CONNECT, OPT_KEY
#define QUERY_OPTIONS  TARGET_OPTIONS, OPT_OUTPUT
#define SEARCH_OPTIONS OPT_FILTER, OPT_ORDER_BY, OPT_LIMIT, OPT_PAGE
#define FILTER_TEXT \
    "Filters use MLflow's search syntax. Conditions are joined by AND, and compare\n" \
    "metrics.NAME, params.NAME, tags.NAME or an attribute (status, start_time, state,\n" \
    "value, …) with = != > >= < <= LIKE ILIKE IN or IS NULL. Put strings in quotes,\n" \
    "and names with special characters in backticks. See docs/reference/search.md.\n\n"

#define TABLE_TEXT \
    "Values that are the same in all rows are printed above the table, and columns\n" \
    "that do not fit are listed below it. On a terminal, long tables are shown in\n" \
    "$PAGER or less.\n\n"

#define INTERNAL_TEXT \
    "The table hides the sweeps that serve, score and models check start, unless\n" \
    "--internal is given. JSON, CSV and TSV have them, marked as `internal`.\n"

#define REF_TEXT \
    "A sweep is specified by its name (the newest with that name), its id, a unique\n" \
    "id prefix of 6 or more digits, or `last`. A run is specified by its id, an id\n" \
    "prefix, its name, or PARENT/NUMBER, such as last/17.\n"

#define LOGGED_TEXT \
    "SWEEP can also be a logged run with children, or experiment:NAME. Its runs are\n" \
    "ranked by the last value of --metric, with --goal as the direction. Both are\n" \
    "remembered, and otherwise guessed from the names of the metrics.\n\n"

#define WORKFLOW_OUTPUT_HELP { OPT_OUTPUT, "for a workflow: table (default), json (one line), csv or tsv" }
#define GOAL_HELP { OPT_GOAL, "min or max: whether low or high values are better" }
#define EVALUATE_OPTIONS                                                               \
    OPT_TASK, OPT_POS_LABEL, OPT_CLASSES, OPT_PARAMS, OPT_BATCH, TABLE_OPTIONS

#define ALERT_OPTIONS OPT_REQUIRE, OPT_NOTIFY_URL, OPT_NOTIFY_COMMAND, OPT_ON_DRIFT
#define ALERT_REQUIRE_HELP \
    { OPT_REQUIRE, "report drift for columns that fail EXPR, such as 'missing < 0.01'" }
/* clang-format on */

#endif
