/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_score.c – `winnow score MODEL FILE`: batch inference with a progress line. */

#include <signal.h>

#include <uv.h>

#include "cli/cli.h"
#include "cli/io/output.h"
#include "cli/offer.h"
#include "cli/serve/internal.h"

#define EXIT_INTERRUPTED 130

struct score {
    const struct opts *opts;
    struct where where;
    uv_loop_t loop;
    struct end_signals signals;
    struct score_progress progress;
    struct cluster cluster;
    struct scorer *scorer;
    struct recorder_config watch;
    bool interrupted;
    struct err err;
};

static void on_progress(void *ctx, struct pipeline_stats done)
{
    struct score *score = ctx;
    score_progress_show(&score->progress, done);
}

static void on_worker_error(void *ctx, const char *why)
{
    struct score *score = ctx;
    progress_clear(&score->progress.line);
    output_say("%s: %s", scorer_status(score->scorer).model, why);
}

static void on_runtime(void *ctx, const char *text)
{
    const struct score *score = ctx;
    if (!opt_given(score->opts, OPT_QUIET)) {
        output_say("runtime: %s", text);
    }
}

static void on_warning(void *ctx, const char *text)
{
    struct score *score = ctx;
    progress_clear(&score->progress.line);
    output_say("warning: %s", text);
}

static void on_finished(void *ctx, const struct err *err)
{
    struct score *score = ctx;
    score->err = *err;
    progress_clear(&score->progress.line);
    end_signals_close(&score->signals);
}

static void on_signal(void *ctx, enum end_level)
{
    struct score *score = ctx;
    score->interrupted = true;
    scorer_interrupt(score->scorer);
}

static enum err_code
read_options(struct score *score, struct scorer_config *out, struct err *err)
{
    const struct opts *opts = score->opts;
    struct opt_reader r = { .opts = opts, .err = err };
    where_resolve(opts, &score->where);
    score->watch = (struct recorder_config){ .where = &score->where,
                                             .id_column = opts->values[OPT_ID] };
    *out = (struct scorer_config){
        .loop = &score->loop,
        .where = &score->where,
        .model = opts->args[0],
        .input = opts->args_len > 1 ? opts->args[1] : "-",
        .output = opts->values[OPT_OUTPUT],
        .params = opts->values[OPT_PARAMS],
        .keep_going = opt_given(opts, OPT_KEEP_GOING),
        .watch = opt_given(opts, OPT_WATCH_FILE) ? &score->watch : NULL,
        .env = opts->values[OPT_ENV],
        .address = opts->values[OPT_ADDRESS],
        .cb = { .runtime = on_runtime,
                .progress = on_progress,
                .worker_error = on_worker_error,
                .warning = on_warning,
                .finished = on_finished },
        .ctx = score,
    };
    opt_u32(&r, OPT_REPLICAS, 1, &out->replicas);
    opt_duration_ms(&r, OPT_TIMEOUT, &out->time_limit_ms);
    enum err_code code = r.code;
    code = code == ERR_OK
               ? recorder_set_keep(&score->watch, opts->values[OPT_KEEP], err)
               : code;
    code = code == ERR_OK ? alert_options_open(opts, &score->watch, err) : code;
    code = code == ERR_OK ? table_options_from_args(opts, &out->table, err) : code;
    code = code == ERR_OK ? batching_parse(opts->values[OPT_BATCH], &out->batching, err)
                          : code;
    return code == ERR_OK ? output_name_format(out->output, opts->values[OPT_FORMAT],
                                               &out->format, err)
                          : code;
}

static void print_start(const char *why, unsigned long long rows)
{
    if (why != NULL && rows == 0) {
        output_say("%s; scoring all rows again", why);
    } else if (rows > 0) {
        output_say("%s%sresuming after row %llu", why != NULL ? why : "",
                   why != NULL ? ": " : "", rows);
    }
}

static int print_result(const struct score *score)
{
    const char *path = score->opts->values[OPT_OUTPUT];
    struct pipeline_stats stats = scorer_status(score->scorer).done;
    bool resumes = path != NULL && strcmp(path, "-") != 0 && stats.rows > 0;
    const char *next = resumes && !opt_given(score->opts, OPT_WATCH_FILE)
                           ? "; run the same command to resume"
                           : "";
    unsigned long long rows = stats.rows;
    if (score->err.code != ERR_OK) {
        int status = score->interrupted ? EXIT_INTERRUPTED : output_fail(&score->err);
        if (scorer_status(score->scorer).is_untrusted && rows > 0) {
            output_say("the %llu rows scored so far may be wrong%s", rows,
                       resumes ? ", and were discarded" : "; do not use them");
        } else if (rows > 0) {
            output_say("%llu rows were scored%s", rows, next);
        }
        return status;
    }
    if (stats.refused > 0) {
        output_say("%llu of %llu rows failed; see the error column",
                   (unsigned long long)stats.refused, rows);
    }
    if (!opt_given(score->opts, OPT_QUIET)) {
        output_say("%s scored %llu rows", scorer_status(score->scorer).model, rows);
    }
    return 0;
}

/* Returns the exit status. */
static int score_run(struct score *score, const char *input)
{
    struct scorer_status status = scorer_status(score->scorer);
    bool quiet = opt_given(score->opts, OPT_QUIET);
    struct err err = {};
    if (!quiet) {
        print_start(status.restart_reason, status.done.rows);
    }
    score->cluster.slots = status.replicas;
    score->cluster.web = OPT_HTTP;
    if (cluster_open(&score->cluster, score->opts, &score->where, &err) != ERR_OK) {
        return output_fail(&err);
    }
    end_signals_init(&score->signals, &score->loop, false, on_signal, score);
    score_progress_init(&score->progress, strcmp(input, "-") == 0 ? "rows" : input,
                        status.input_bytes, quiet, status.done);
    enum err_code code = scorer_start(score->scorer, score->cluster.is_remote, &err);
    if (code != ERR_OK) {
        end_signals_close(&score->signals);
    }
    int open = uv_run(&score->loop, UV_RUN_DEFAULT);
    ASSERT(open == 0);
    scorer_stop_workers(score->scorer);
    int result = code == ERR_OK ? print_result(score) : output_fail(&err);
    if (result == 0 && opt_given(score->opts, OPT_WATCH_FILE)
        && scorer_save_sample(score->scorer, &err) != ERR_OK) {
        return output_fail(&err);
    }
    return result;
}

static int cmd_score(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf where_options = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    struct score score = { .opts = opts };
    struct scorer_config config;
    struct err err = {};
    int rc = uv_loop_init(&score.loop);
    ASSERT(rc == 0);
    IGNORE_ERR(signal(SIGPIPE, SIG_IGN) == SIG_ERR, "cannot fail");
    enum err_code code = read_options(&score, &config, &err);
    where_add_options(&score.where, &where_options);
    config.where_options = strbuf_cstr(&where_options);
    code = code == ERR_OK ? scorer_open(&config, &score.scorer, &err) : code;
    int status = code == ERR_OK ? score_run(&score, config.input) : output_fail(&err);
    alerts_destroy(score.watch.hooks);
    cluster_close(&score.cluster);
    scorer_destroy(score.scorer);
    int closed = uv_loop_close(&score.loop);
    ASSERT(closed == 0);
    return status;
}

/* clang-format off */
const struct verb cli_score = {
    .name = "score", .fn = cmd_score, .args = "MODEL [FILE]", .args_min = 1, .args_max = 2,
    .options = OPTS(TARGET_OPTIONS, OPT_OUTPUT, OPT_FORMAT, OPT_PARAMS, OPT_BATCH, OPT_KEEP_GOING,
                    TABLE_OPTIONS, OPT_REPLICAS, OPT_TIMEOUT, OPT_WATCH_FILE, OPT_ID, OPT_KEEP,
                    ALERT_OPTIONS,
                    OPT_ENV, OPT_HTTP, OPT_ADDRESS, OFFER_OPTIONS, CACHE_OPTIONS, OPT_QUIET),
    .says = { { OPT_OUTPUT, "output file (default: stdout)", "FILE" },
              { OPT_FORMAT, "output format: csv, tsv or jsonl" },
              { OPT_REPLICAS, "number of model workers (default: one per slot)" },
              { OPT_TIMEOUT, "timeout for each batch of rows (default 10min)" },
              ALERT_REQUIRE_HELP },
    .summary = "Run batch inference on a file of any size",
    .text = "FILE is a CSV or TSV table or JSON lines; - or no FILE reads stdin. The output\n"
            "has the input columns followed by `prediction`, or by one column per field if\n"
            "predictions are objects. Its format is that of its extension (.csv, .tsv,\n"
            ".jsonl) or of --format. If its name ends in .gz, it is compressed.\n\n"
            "MODEL and the workers are as for `winnow serve`, with one worker per slot by\n"
            "default. The output file appears only when it is complete. After Ctrl-C, a crash\n"
            "or fixing an invalid row, the same command resumes where it stopped.\n",
    .example = "  winnow score digits@champion rows.csv -o out.csv\n"
               "  winnow score ./model rows.csv --params '{\"output_margin\": true}' -o out.csv.gz\n"
               "  zcat rows.jsonl.gz | winnow score ./model --keep-going >out.jsonl\n",
};
/* clang-format on */
