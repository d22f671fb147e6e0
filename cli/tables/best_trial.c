/* SPDX-License-Identifier: Apache-2.0 */
/* best_trial.c – orders the fields of the best trial for people. */
#include "cli/tables/tables.h"

#include "base/json_reader.h"
#include "core/spec/sweep_spec.h"

/* More would push the answer off the screen. */
#define METRICS_SHOWN 10

/* They qualify the value. */
static const char *const beside_value[] = { "spread", "runs", "expected", "values" };

/* Adds some metrics of the trial, apart from its objectives. */
static void put_other_results(struct look *look,
                              const json_t *best,
                              const char *objective,
                              json_t *shown)
{
    AUTO_JSON json_t *run = NULL;
    IGNORE_ERR(look_ask(look, "show", "ref", json_text(best, "run_id"), &run, NULL),
               "they are only an addition");
    json_t *metrics = json_object();
    json_put(shown, "metrics", metrics);
    json_copy_member(run, "repeated_params", shown, "repeated_params");
    size_t left_out = 0;
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(json_object_get(run, "metrics"), name, value)
    {
        if (strcmp(name, objective) == 0
            || json_object_get(json_object_get(best, "values"), name) != NULL
            || str_starts(str_from(name), STR_LIT(SYSTEM_METRICS))) {
            continue;
        }
        if (json_object_size(metrics) < METRICS_SHOWN) {
            json_put(metrics, name, json_incref(value));
        } else {
            left_out++;
        }
    }
    if (left_out > 0) {
        AUTO_FREE char *more =
            mem_printf("%zu, in winnow show %.8s", left_out, json_text(best, "run_id"));
        json_put_str(shown, "more metrics", more);
    }
}

void best_trial_print(struct look *look,
                      const json_t *args,
                      const json_t *best,
                      struct strbuf *out)
{
    AUTO_JSON json_t *question = json_object();
    AUTO_JSON json_t *subject = NULL;
    json_copy_member(args, "sweep", question, "sweep");
    json_copy_member(args, "metric", question, "metric");
    IGNORE_ERR(look_query(look, "subject", question, &subject, NULL),
               "it is `value` then");
    const char *metric = json_text(subject, "metric");
    AUTO_JSON json_t *shown = json_object();
    AUTO_JSON json_t *rest = json_deep_copy(best);
    json_object_del(rest, "value");
    json_object_del(rest, "model"); /* it follows, with the command that fetches it */
    if (json_object_get(rest, metric) != NULL || metric[0] == '\0') {
        metric = "value";
    }
    json_copy_member(best, "value", shown, metric);
    for (size_t i = 0; i < ARRAY_LEN(beside_value); i++) {
        json_copy_member(best, beside_value[i], shown, beside_value[i]);
    }
    json_copy_member(best, "params", shown, "params");
    put_other_results(look, best, json_text(subject, "metric"), shown);
    IGNORE_ERR(json_object_update_missing(shown, rest), "both are objects");
    output_object(shown, OUTPUT_TABLE, out);
}
