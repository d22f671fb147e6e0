/* SPDX-License-Identifier: Apache-2.0 */
/* check_print.c – what a check found, for people and programs.
 * Owns nothing. Does not know how it was found. */
#include <math.h>

#include "base/json.h"
#include "base/mem.h"
#include "serving/check/check.h"

char *check_result(const struct check *check)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const char *before = check->passed ? "passed: " : "failed: ";
    for (size_t i = 0; i < check->demands.len; i++) {
        if (check->demands.ptr[i].holds == check->passed) {
            strbuf_addf(&text, "%s%s", before,
                        requirement_text(check->demands.ptr[i].requirement));
            before = "; ";
        }
    }
    if (check->other_name != NULL) {
        strbuf_addf(&text, " (%s: %s/%lld)", check->other_name, check->other.ref.name,
                    (long long)check->other.ref.version);
    }
    return mem_strdup(strbuf_cstr(&text));
}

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
        json_t *row = json_object();
        json_put_str(row, "metric", metric_name(i));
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
    if (check->demands.len > 0) {
        strbuf_addc(out, '\n');
    }
    for (size_t i = 0; i < check->demands.len; i++) {
        strbuf_addf(out, "%s  %s\n", check->demands.ptr[i].holds ? "passed" : "failed",
                    requirement_text(check->demands.ptr[i].requirement));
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
    for (size_t i = 0; i < check->demands.len; i++) {
        json_t *row = json_object();
        json_put_str(row, "text", requirement_text(check->demands.ptr[i].requirement));
        json_put_bool(row, "holds", check->demands.ptr[i].holds);
        json_push(required, row);
    }
    json_put(object, "required", required);
    if (check->demands.len > 0) {
        json_put_bool(object, "passed", check->passed);
    }
    if (check->alias != NULL) {
        json_put_str(object, "alias", check->alias);
        json_put_bool(object, "moved", check->moved);
    }
    output_object(object, format, out);
}

void check_print(const struct check *check,
                 enum output_format format,
                 struct strbuf *out)
{
    if (format == OUTPUT_TABLE) {
        print_text(check, out);
    } else {
        print_object(check, format, out);
    }
}
