/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_ls.c – `winnow ls`: lists the sweeps, with what each is waiting for. */
#include "cli/io/io.h"

#include "base/json_reader.h"
#include "cli/io/interrupted.h"
#include "cli/io/listing.h"
#include "cli/io/output.h"
#include "cli/tables/tables.h"
#include "client/launch/launch.h"
#include "core/states.h"

static const struct table_column ls_columns[] = {
    { "id", "id", OUTPUT_ID, TABLE_KEY },
    { "name", "name", OUTPUT_TEXT, TABLE_KEY },
    { "best", "best", OUTPUT_TEXT, TABLE_KEY },
    { "state", "state", OUTPUT_TEXT, TABLE_PLAIN },
    { "cells", "cells", OUTPUT_TEXT, TABLE_PLAIN },
    { "owner", "owner", OUTPUT_TEXT, TABLE_PLAIN },
    { "experiment", "experiment", OUTPUT_TEXT, TABLE_PLAIN },
    { "cause", "cause", OUTPUT_TEXT, TABLE_LONG },
    { "failure.reason", "first failure", OUTPUT_TEXT, TABLE_LONG },
    { "trials.finished", "finished", OUTPUT_TEXT, TABLE_PLAIN },
    { "trials.pruned", "pruned", OUTPUT_RARE, TABLE_PLAIN },
    { "trials.running", "running", OUTPUT_RARE, TABLE_PLAIN },
    { "trials.interrupted", "interrupted", OUTPUT_RARE, TABLE_PLAIN },
    { "trials.queued", "queued", OUTPUT_RARE, TABLE_PLAIN },
    { "trials.failed", "failed", OUTPUT_RARE, TABLE_PLAIN },
    { "trials.cancelled", "cancelled", OUTPUT_RARE, TABLE_PLAIN },
    { "excluded", "excluded", OUTPUT_RARE, TABLE_PLAIN },
    { "goal", "goal", OUTPUT_TEXT, TABLE_PLAIN },
    { "metric", "metric", OUTPUT_TEXT, TABLE_PLAIN },
    { "start_time", "started", OUTPUT_TIME, TABLE_PLAIN },
    { "size", "size", OUTPUT_SIZE, TABLE_PLAIN },
    { "checkpoint_size", "checkpoints", OUTPUT_SIZE, TABLE_PLAIN },
};

static const struct output_column ls_members[] = {
    MEMBER("id"),
    MEMBER("name"),
    MEMBER("state"),
    MEMBER("goal"),
    MEMBER("best"),
    MEMBER("trials.finished"),
    MEMBER("trials.pruned"),
    MEMBER("trials.running"),
    MEMBER("trials.queued"),
    MEMBER("trials.failed"),
    MEMBER("trials.cancelled"),
    MEMBER("cause"),
    MEMBER("failure.reason"),
    MEMBER("experiment_id"),
    MEMBER("experiment"),
};

static const struct list ls_list = { .columns = ls_columns,
                                     .columns_len = ARRAY_LEN(ls_columns),
                                     .members = ls_members,
                                     .members_len = ARRAY_LEN(ls_members) };

/* Measuring visits every trial. Up to so many, nobody notices it. */
#define MEASURED_TRIALS_MAX 10000

static bool has_few_trials(const json_t *sweeps)
{
    int64_t trials = 0;
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *counts = json_object_get(json_array_get(sweeps, i), "trials");
        for (int state = 0; state < TRIAL_STATE_NR; state++) {
            trials += json_int(counts, trial_state_name((enum trial_state)state));
        }
    }
    return trials <= MEASURED_TRIALS_MAX;
}

static enum err_code add_sizes(struct look *look, json_t *sweeps, struct err *err)
{
    AUTO_STRBUF struct strbuf ids = STRBUF_INIT(JSON_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        strbuf_addf(&ids, "%s%s", i > 0 ? "," : "",
                    json_text(json_array_get(sweeps, i), "id"));
    }
    AUTO_JSON json_t *args = json_object_with("runs", strbuf_cstr(&ids));
    AUTO_JSON json_t *sizes = NULL;
    enum err_code code =
        ids.len > 0 ? look_query(look, "sizes", args, &sizes, err) : ERR_OK;
    for (size_t i = 0; i < json_array_size(sweeps) && code == ERR_OK; i++) {
        json_t *sweep = json_array_get(sweeps, i);
        const json_t *own = json_object_get(sizes, json_text(sweep, "id"));
        json_copy_member(own, "size", sweep, "size");
        if (json_int(own, "checkpoints") > 0) {
            json_copy_member(own, "checkpoints", sweep, "checkpoint_size");
        }
    }
    return code;
}

/* A home without experiments needs no mention of them. */
static void hide_default_experiment(json_t *sweeps)
{
    size_t len = json_array_size(sweeps);
    for (size_t i = 0; i < len; i++) {
        if (strcmp(json_text(json_array_get(sweeps, i), "experiment_id"), "0") != 0) {
            return;
        }
    }
    for (size_t i = 0; i < len; i++) {
        IGNORE_ERR(json_object_del(json_array_get(sweeps, i), "experiment"),
                   "it is there");
    }
}

/* The table cuts longer causes. */
#define CAUSE_CELLS 60

/* Prints in full what holds sweeps up. */
static void warn_of_obstacles(const struct where *where, const json_t *sweeps)
{
    AUTO_JSON json_t *pools = NULL;
    bool any_runs = false;
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        if (json_str(sweep, "halted") != NULL) {
            output_say("%s: %s", json_text(sweep, "name"), json_text(sweep, "halted"));
        }
        if (strlen(json_text(sweep, "waiting")) > CAUSE_CELLS) {
            output_say("%s is waiting: %s", json_text(sweep, "name"),
                       json_text(sweep, "waiting"));
        }
        any_runs |= strcmp(json_text(sweep, "state"), "running") == 0
                    && !json_flag(sweep, "interrupted")
                    && json_str(sweep, "waiting") == NULL;
    }
    if (any_runs && where_request(where, "pools", NULL, &pools, NULL) == ERR_OK) {
        wait_reasons_warn(pools, output_say);
    }
}

static int print_sweep_table(const struct opts *opts, json_t *sweeps)
{
    struct where where;
    size_t hidden =
        opt_given(opts, OPT_INTERNAL) ? 0 : internal_rows_hide(sweeps, NULL);
    where_resolve(opts, &where);
    wait_reasons_add(NULL, &where, sweeps);
    warn_of_obstacles(&where, sweeps);
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        json_t *sweep = json_array_get(sweeps, i);
        if (json_str(sweep, "next") != NULL) {
            AUTO_FREE char *next = interrupted_next(&where, sweep);
            json_put_str(sweep, "next", next);
        }
    }
    interrupted_show(sweeps);
    if (!opt_given(opts, OPT_COLUMNS)) {
        hide_default_experiment(sweeps);
    }
    int status = list_print_rows(opts, sweeps, ls_columns, ARRAY_LEN(ls_columns));
    internal_rows_hint(hidden);
    return status;
}

static int cmd_ls(const struct opts *opts)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *args = json_pack("{si}", "matrices", 1);
    AUTO_JSON json_t *sweeps = NULL;
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    if (list_open(opts, &format, &look, &err) != ERR_OK) {
        return output_fail(&err);
    }
    enum err_code code =
        look_query(look, "ls", format == OUTPUT_TABLE ? args : nullptr, &sweeps, &err);
    if (code == ERR_OK && opt_given(opts, OPT_SIZE)) {
        code = add_sizes(look, sweeps, &err);
    } else if (code == ERR_OK && format == OUTPUT_TABLE && has_few_trials(sweeps)) {
        IGNORE_ERR(add_sizes(look, sweeps, &err), "nobody asked for them");
    }
    if (code != ERR_OK) {
        return output_fail(&err);
    }
    return format == OUTPUT_TABLE ? print_sweep_table(opts, sweeps)
                                  : list_export(&ls_list, opts, sweeps, format);
}

/* clang-format off */
const struct verb cli_ls = {
    .name = "ls", .fn = cmd_ls, .options = OPTS(QUERY_OPTIONS, OPT_INTERNAL, OPT_SIZE, LIST_OPTIONS),
    .says = { { OPT_QUIET, LIST_QUIET } },
    .summary = "List sweeps, newest first",
    .text = "A sweep's size is that of its logs and stored artifacts, with identical files\n"
            "counted once. The column `checkpoints` has the disk use of unfinished trials'\n"
            "checkpoints. With more than 10,000 trials in the home, both need --size.\n\n"
            INTERNAL_TEXT,
    .example = "  winnow ls -o json\n",
};
/* clang-format on */
