/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_metrics.c – `winnow metrics`: the latest metrics of runs, or the history of one.
 */
#include "cli/tables/tables.h"

#include "base/json_reader.h"
#include "client/connection/sweep_list.h"

static const struct output_column metric_columns[] = {
    { "cell", "cell", OUTPUT_TEXT },       { "key", "metric", OUTPUT_TEXT },
    { "attempt", "attempt", OUTPUT_TEXT }, { "step", "step", OUTPUT_TEXT },
    { "value", "value", OUTPUT_TEXT },     { "min", "min", OUTPUT_TEXT },
    { "max", "max", OUTPUT_TEXT },         { "count", "points", OUTPUT_TEXT },
    { "timestamp", "time", OUTPUT_TIME },
};

/* "all" or a number from 1 on. */
static enum err_code put_attempt(const struct opts *opts, json_t *args, struct err *err)
{
    const char *text = opts->values[OPT_ATTEMPT];
    uint32_t attempt = 0;
    if (text != NULL && strcmp(text, "all") == 0) {
        json_put_str(args, "attempt", "all");
        return ERR_OK;
    }
    struct opt_reader r = { .opts = opts, .err = err };
    opt_u32(&r, OPT_ATTEMPT, 1, &attempt);
    if (attempt != 0) {
        json_put_i64(args, "attempt", attempt);
    }
    return r.code;
}

/* Points asked for at once: some ten MB as a tree. */
#define PAGE_POINTS 50000

struct reading {
    struct look *look;
    json_t *args;
    const json_t *runs; /* see sweep_list_runs */
    size_t run, offset; /* of the next page */
    size_t lacking;     /* runs without the metric */
};

static enum err_code read_run(const struct reading *self, json_t *rows, struct err *err)
{
    AUTO_JSON json_t *own = NULL;
    const json_t *run = json_array_get(self->runs, self->run);
    json_copy_member(run, "id", self->args, "run");
    enum err_code code = look_query(self->look, "metrics", self->args, &own, err);
    sweep_list_add_rows(run, own, rows);
    return code;
}

/* A metric may have millions of points. It is an error only if no run has it. */
static enum err_code
next_points(void *ctx, size_t from, json_t **rows_out, struct err *err)
{
    struct reading *self = ctx;
    size_t runs = json_array_size(self->runs);
    if (from == 0) {
        self->run = self->offset = self->lacking = 0;
    }
    *rows_out = json_array();
    json_put_i64(self->args, "limit", PAGE_POINTS);
    for (; self->run < runs; self->run++, self->offset = 0) {
        json_put_i64(self->args, "offset", (int64_t)self->offset);
        enum err_code code = read_run(self, *rows_out, err);
        bool is_skipped = code == ERR_NOTFOUND && ++self->lacking < runs;
        if (!is_skipped && (code != ERR_OK || json_array_size(*rows_out) > 0)) {
            self->offset += json_array_size(*rows_out);
            return code;
        }
    }
    return ERR_OK;
}

static int print_latest(struct reading *self, enum output_format format)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_JSON json_t *rows = json_array();
    struct err err = {};
    for (; self->run < json_array_size(self->runs); self->run++) {
        if (read_run(self, rows, &err) != ERR_OK) {
            return output_fail(&err);
        }
    }
    size_t first = json_array_size(rows) == 0; /* an empty list has no `cell` */
    output_rows(rows, metric_columns + first, ARRAY_LEN(metric_columns) - first, format,
                output_width(), &out);
    return output_flush_as(&out, format);
}

/* Cells have no metrics, so a matrix without any of its own means their best trials. */
static enum err_code
find_runs(struct look *look, const char *ref, json_t **runs_out, struct err *err)
{
    AUTO_JSON json_t *own = NULL;
    AUTO_JSON json_t *sweeps = sweep_list(look, ref);
    bool has_cells = json_str(json_array_get(sweeps, 0), "name") != NULL;
    if (has_cells && look_ask(look, "metrics", "run", ref, &own, NULL) == ERR_OK
        && json_array_size(own) > 0) {
        *runs_out = json_pack("[o]", json_object_with("id", ref));
        return ERR_OK;
    }
    AUTO_FREE char *best = mem_printf("%s/best", ref);
    return sweep_list_runs(look, has_cells ? best : ref, output_say, runs_out, err);
}

static int cmd_metrics(const struct opts *opts)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *runs = NULL;
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    if (put_attempt(opts, args, &err) != ERR_OK
        || list_open(opts, &format, &look, &err) != ERR_OK
        || find_runs(look, opts->args[0], &runs, &err) != ERR_OK) {
        return output_fail(&err);
    }
    struct reading reading = { .look = look, .args = args, .runs = runs };
    if (opts->args_len == 1) {
        return print_latest(&reading, format);
    }
    const struct output_pages pages = { .next = next_points,
                                        .ctx = &reading,
                                        .columns = metric_columns,
                                        .columns_len = ARRAY_LEN(metric_columns) };
    int status = 0;
    json_put_str(args, "key", opts->args[1]);
    if (output_pages(&pages, format, &status, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (reading.lacking > 0) {
        output_say("'%s' is missing in %zu of %zu cells", opts->args[1],
                   reading.lacking, json_array_size(runs));
    }
    return status;
}

/* clang-format off */
const struct verb cli_metrics = {
    .name = "metrics", .fn = cmd_metrics, .args = "RUN [KEY]", .args_min = 1,
    .args_max = 2, .options = OPTS(QUERY_OPTIONS, OPT_ATTEMPT),
    .summary = "Show the latest metrics of a run, or the history of one metric",
    .text = "A trial that resumed from a checkpoint has points from several attempts.\n"
            "--attempt N shows the points of one attempt, and --attempt all those of every\n"
            "attempt. For a matrix, this shows the best trial of each cell.\n\n"
            REF_TEXT,
    .example = "  winnow metrics last/17 val-mlogloss -o csv\n",
};
/* clang-format on */
