/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_replay.c – `winnow replay`: prints the event log of a sweep, or the decisions
 * that differ when they are recomputed. */
#include "cli/io/io.h"

#include <string.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "cli/io/output.h"
#include "client/connection/sweep_list.h"
#include "client/reports/replay.h"
#include "store/store.h"

/* The log of a million trials. */
#define LOG_BYTES ((size_t)512 * 1024 * 1024)
/* ---- the log --------------------------------------------------------------------- */

static const struct output_column log_columns[] = {
    { "time", "time", OUTPUT_TIME },   { "kind", "what", OUTPUT_TEXT },
    { "trial", "trial", OUTPUT_TEXT }, { "attempt", "attempt", OUTPUT_TEXT },
    { "agent", "agent", OUTPUT_TEXT }, { "end", "end", OUTPUT_TEXT },
    { "state", "state", OUTPUT_TEXT }, { "cause", "cause", OUTPUT_TEXT },
};

static enum err_code print_log(struct store_reader *reader,
                               const char *run_id,
                               enum output_format format,
                               struct strbuf *out,
                               struct err *err)
{
    AUTO_JSON json_t *rows = json_array();
    enum err_code code = replay_list_events(reader, run_id, rows, err);
    if (code == ERR_OK) {
        output_rows(rows, log_columns, ARRAY_LEN(log_columns), format, output_width(),
                    out);
    }
    return code;
}

/* ---- the check ------------------------------------------------------------------- */

static const struct output_column difference_columns[] = {
    { "cell", "cell", OUTPUT_TEXT },           { "what", "what", OUTPUT_TEXT },
    { "trial", "trial", OUTPUT_TEXT },         { "attempt", "attempt", OUTPUT_TEXT },
    { "parameter", "parameter", OUTPUT_TEXT }, { "stored", "stored", OUTPUT_TEXT },
    { "derived", "derived", OUTPUT_TEXT },
};

static void add_text(const json_t *row, const char *name, struct strbuf *out)
{
    output_cell(json_object_get(row, name), out);
}

/* "trial 3, C: stored 2.5, derived 2" */
static void print_difference(const json_t *row, struct strbuf *out)
{
    const json_t *trial = json_object_get(row, "trial");
    const json_t *parameter = json_object_get(row, "parameter");
    bool is_record =
        strcmp(json_str(row, "what"), replay_subject_name(REPLAY_RECORD)) == 0;
    strbuf_adds(out, trial != NULL ? "trial " : "sweep");
    if (trial != NULL) {
        output_cell(trial, out);
    }
    strbuf_adds(out, ", ");
    add_text(row, parameter != NULL ? "parameter" : "what", out);
    strbuf_adds(out, is_record ? " " : ": stored ");
    add_text(row, "stored", out);
    strbuf_adds(out, is_record ? ": " : ", derived ");
    add_text(row, "derived", out);
    strbuf_addc(out, '\n');
}

static void print_table(const struct replay_summary *summary,
                        const json_t *rows,
                        struct strbuf *out)
{
    size_t shown = json_array_size(rows);
    strbuf_addf(out, "%llu suggestions", (unsigned long long)summary->derived);
    if (summary->stops > 0) {
        strbuf_addf(out, " and %llu stops", (unsigned long long)summary->stops);
    }
    strbuf_addf(out, " derived again, %llu differences\n",
                (unsigned long long)summary->differences);
    for (size_t i = 0; i < shown; i++) {
        print_difference(json_array_get(rows, i), out);
    }
    if (summary->differences > shown) {
        strbuf_addf(out, "and %llu more\n",
                    (unsigned long long)(summary->differences - shown));
    }
}

static json_t *
summary_json(const struct replay_summary *summary, const json_t *sweep, json_t *rows)
{
    json_t *answer = json_object_with("id", json_text(sweep, "id"));
    json_put_optional(answer, "cell", json_str(sweep, "name"));
    json_put_i64(answer, "derived", (int64_t)summary->derived);
    json_put_i64(answer, "stops", (int64_t)summary->stops);
    json_put_i64(answer, "differences", (int64_t)summary->differences);
    json_put(answer, "details", json_incref(rows));
    return answer;
}

/* Checks and prints; adds the number of differences to *differences_out. */
static enum err_code print_check(struct store_reader *reader,
                                 const json_t *sweeps,
                                 enum output_format format,
                                 struct strbuf *out,
                                 uint64_t *differences_out,
                                 struct err *err)
{
    AUTO_JSON json_t *summaries = json_array();
    AUTO_JSON json_t *all = json_array();
    bool has_cells = json_str(json_array_get(sweeps, 0), "name") != NULL;
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        AUTO_JSON json_t *rows = json_array();
        struct replay_summary summary = {};
        if (replay_find_differences(reader, json_text(sweep, "id"), rows, &summary, err)
            != ERR_OK) {
            return err->code;
        }
        *differences_out += summary.differences;
        json_push(summaries, summary_json(&summary, sweep, rows));
        sweep_list_add_rows(sweep, rows, all);
        if (format == OUTPUT_TABLE) {
            strbuf_addf(out, "%s%s", json_text(sweep, "name"), has_cells ? ": " : "");
            print_table(&summary, rows, out);
        }
    }
    if (format == OUTPUT_JSON) {
        json_emit(has_cells ? summaries : json_array_get(summaries, 0), out, true);
        strbuf_addc(out, '\n');
    } else if (format != OUTPUT_TABLE) {
        size_t first = has_cells ? 0 : 1;
        output_rows(all, difference_columns + first,
                    ARRAY_LEN(difference_columns) - first, format, 0, out);
    }
    return ERR_OK;
}

/* ---- the verb -------------------------------------------------------------------- */

/* As sweep_list, with run ids. Only --check takes a matrix. */
static enum err_code find_sweeps(const struct where *where,
                                 const struct opts *opts,
                                 json_t **out,
                                 struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *found = NULL;
    const char *text = opts->args_len > 0 ? opts->args[0] : "last";
    if (look_open(where, &look, err) != ERR_OK
        || look_ask(look, "resolve", "ref", text, &found, err) != ERR_OK) {
        return err->code;
    }
    const char *kind = json_text(found, "kind");
    if (strcmp(kind, "sweep") != 0
        && !(strcmp(kind, "matrix") == 0 && opt_given(opts, OPT_CHECK))) {
        return err_set(err, ERR_INVALID, "'%s' is a %s, expected a sweep", text, kind);
    }
    *out = sweep_list(look, json_text(found, "run_id"));
    return ERR_OK;
}

static enum err_code replay(const struct opts *opts,
                            enum output_format format,
                            struct strbuf *out,
                            uint64_t *differences_out,
                            struct err *err)
{
    struct store_reader *reader = NULL;
    AUTO_JSON json_t *sweeps = NULL;
    struct where where;
    where_resolve_home(opts, &where);
    if (where_check_home(&where, err) != ERR_OK
        || store_reader_open(where.home, &reader, err) != ERR_OK) {
        return err->code;
    }
    enum err_code code = find_sweeps(&where, opts, &sweeps, err);
    if (code == ERR_OK && opt_given(opts, OPT_CHECK)) {
        code = print_check(reader, sweeps, format, out, differences_out, err);
    } else if (code == ERR_OK) {
        code = print_log(reader, json_text(json_array_get(sweeps, 0), "id"), format,
                         out, err);
    }
    store_reader_close(reader);
    return code;
}

static int cmd_replay(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(LOG_BYTES);
    enum output_format format = OUTPUT_TABLE;
    uint64_t differences = 0;
    struct err err = {};
    if (output_format_get(opts, &format, &err) != ERR_OK
        || replay(opts, format, &out, &differences, &err) != ERR_OK) {
        return output_fail(&err);
    }
    int status = output_flush_as(&out, format);
    return differences > 0 ? 1 : status;
}

/* clang-format off */
const struct verb cli_replay = {
    .name = "replay", .fn = cmd_replay, .args = "[SWEEP]", .args_max = 1,
    .options = OPTS(OPT_HOME, OPT_OUTPUT, OPT_CHECK),
    .summary = "List the events of a sweep, or verify its decisions",
    .text = "--check recomputes every sampler suggestion and pruner decision from the data\n"
            "stored before it, compares them bit for bit, and replays all events in a new\n"
            "scheduler. It only reads the home, so it is safe while sweeps are running.\n\n"
            "Exit status: 0 if there are no differences, 1 if any are listed.\n\n"
            REF_TEXT,
    .example = "  winnow replay last --check\n",
};
/* clang-format on */
