/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_check.c – `winnow models check`: evaluates a model version and prints its metrics
 * and which requirements hold. */
#include "cli/io/cmd.h"

#include <math.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "cli/follow.h"
#include "cli/io/output.h"
#include "cli/serve/cluster.h"
#include "serving/check/check.h"
#include "serving/deploy/workers.h"

/* Both versions are evaluated concurrently. */
#define SLOTS 2

static char *side_name(const struct side *side)
{
    return mem_printf("%s/%lld", side->ref.name, (long long)side->ref.version);
}

/* ---- for people ---- */

static void print_metrics(const struct check *check, struct strbuf *out)
{
    AUTO_FREE char *own = side_name(&check->own);
    AUTO_FREE char *other =
        check->other_name != NULL ? side_name(&check->other) : mem_strdup("");
    const struct output_column columns[] = { { "metric", "metric", OUTPUT_TEXT },
                                             { "own", own, OUTPUT_TEXT },
                                             { "other", other, OUTPUT_TEXT } };
    AUTO_JSON json_t *rows = json_array();
    for (enum metric i = 0; i < METRIC_NR; i++) {
        double values[] = { check->own.metrics.values[i],
                            check->other_name != NULL ? check->other.metrics.values[i]
                                                      : (double)NAN };
        json_t *row = json_object_with("metric", metric_name(i));
        if (!isnan(values[0])) {
            json_put_f64(row, "own", values[0]);
        }
        if (!isnan(values[1])) {
            json_put_f64(row, "other", values[1]);
        }
        if (json_object_size(row) > 1) {
            json_push(rows, row);
        } else {
            json_decref(row);
        }
    }
    output_rows(rows, columns, ARRAY_LEN(columns), OUTPUT_TABLE, output_width(), out);
}

static void print_alias(const struct check *check, struct strbuf *out)
{
    AUTO_FREE char *own = side_name(&check->own);
    if (check->moved) {
        strbuf_addf(out, "%s is now %s@%s\n", own, check->own.ref.name, check->alias);
    } else if (check->alias != NULL) {
        strbuf_addf(out, "%s@%s was not moved\n", check->own.ref.name, check->alias);
    }
}

static void print_text(const struct check *check, struct strbuf *out)
{
    print_metrics(check, out);
    if (check->conditions.len > 0) {
        strbuf_addc(out, '\n');
    }
    for (size_t i = 0; i < check->conditions.len; i++) {
        strbuf_addf(out, "%s  %s\n",
                    check->conditions.ptr[i].holds ? "passed" : "failed",
                    requirement_text(check->conditions.ptr[i].requirement));
    }
    print_alias(check, out);
}

/* ---- for programs ---- */

static json_t *side_object(const struct side *side)
{
    json_t *object = json_object();
    json_t *metrics = json_object();
    json_put_str(object, "name", side->ref.name);
    json_put_i64(object, "version", side->ref.version);
    json_put_str(object, "run_id", side->run);
    for (enum metric i = 0; i < METRIC_NR; i++) {
        if (!isnan(side->metrics.values[i])) {
            json_put_f64(metrics, metric_name(i), side->metrics.values[i]);
        }
    }
    json_put(object, "metrics", metrics);
    return object;
}

static void
print_object(const struct check *check, enum output_format format, struct strbuf *out)
{
    AUTO_JSON json_t *object = side_object(&check->own);
    json_t *required = json_array();
    json_put_str(object, "data", check->data.path);
    json_put_str(object, "label", check->data.label);
    if (check->other_name != NULL) {
        json_put(object, "against", side_object(&check->other));
    }
    for (size_t i = 0; i < check->conditions.len; i++) {
        json_t *row = json_object_with(
            "text", requirement_text(check->conditions.ptr[i].requirement));
        json_put_bool(row, "holds", check->conditions.ptr[i].holds);
        json_push(required, row);
    }
    json_put(object, "required", required);
    if (check->conditions.len > 0) {
        json_put_bool(object, "passed", check->passed);
    }
    if (check->alias != NULL) {
        json_put_str(object, "alias", check->alias);
        json_put_bool(object, "moved", check->moved);
    }
    output_object(object, format, out);
}

/* ---- the command ---- */

struct waiter {
    struct where where;
    bool quiet;
};

static enum err_code wait_for_sweep(void *ctx, const char *sweep, struct err *err)
{
    const struct waiter *waiter = ctx;
    return follow_sweep_within(&waiter->where, sweep, 1, waiter->quiet,
                               WORKERS_OUTAGE_MS, err);
}

static enum err_code
run_check(struct check *check, const struct opts *opts, struct err *err)
{
    struct cluster cluster = { .slots = SLOTS, .web = OPT_HTTP };
    if (check->config.data == NULL) {
        return err_set(err, ERR_USAGE,
                       "models check: expected --data FILE with labelled rows");
    }
    if (check->config.alias != NULL && !opt_given(opts, OPT_REQUIRE)) {
        return err_set(err, ERR_USAGE,
                       "models check: --alias needs --require, the condition for "
                       "moving the alias");
    }
    enum err_code code = check_prepare(check, err);
    code =
        code == ERR_OK ? cluster_open(&cluster, opts, check->config.where, err) : code;
    code = code == ERR_OK ? check_evaluate(check, cluster.is_remote, err) : code;
    code = code == ERR_OK ? check_record(check, err) : code;
    cluster_close(&cluster);
    return code;
}

int cmd_check(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const char *requirements[OPT_REPEATS_MAX] = { NULL };
    struct waiter waiter = { .quiet = opt_given(opts, OPT_QUIET) };
    struct check check = { .config = { .where = &waiter.where,
                                       .version = opts->args[1],
                                       .against = opts->values[OPT_AGAINST],
                                       .alias = opts->values[OPT_ALIAS],
                                       .data = opts->values[OPT_DATA],
                                       .label = opts->values[OPT_LABEL],
                                       .env = opts->values[OPT_ENV],
                                       .requirements = requirements,
                                       .requirements_len = opts->repeats_len,
                                       .wait = wait_for_sweep,
                                       .ctx = &waiter } };
    enum output_format format = OUTPUT_TABLE;
    struct err err = { 0 };
    where_resolve(opts, &waiter.where);
    for (size_t i = 0; i < opts->repeats_len; i++) {
        requirements[i] = opts->repeats[i].value;
    }
    enum err_code code = output_format_get(opts, &format, &err);
    if (code == ERR_OK) {
        code = run_check(&check, opts, &err);
    }
    if (code == ERR_OK && format == OUTPUT_TABLE) {
        print_text(&check, &out);
    } else if (code == ERR_OK) {
        print_object(&check, format, &out);
    }
    int status = code == ERR_OK ? output_flush_as(&out, format) : output_fail(&err);
    bool failed = check.conditions.len > 0 && !check.passed;
    check_fini(&check);
    return status == 0 && failed ? 1 : status;
}
