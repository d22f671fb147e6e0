/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_failures.c – `winnow failures`: prints failed trials grouped by cause, with the
 * parameter values that each group has in common. */

#include "base/json_reader.h"
#include "base/strbuf.h"
#include "cli/io/io.h"
#include "cli/io/option_readers.h"
#include "cli/results/query.h"
#include "cli/tables/matrix_report.h"

static const struct output_column cause_columns[] = {
    { "count", "trials", OUTPUT_TEXT },
    { "cause", "cause", OUTPUT_TEXT },
    { "words", "last error line", OUTPUT_TEXT },
    { "rule.text", "in common", OUTPUT_TEXT },
};

static void print_rule(const json_t *rule, struct strbuf *out)
{
    long long failed = json_int(rule, "failed");
    long long trials = json_int(rule, "trials");
    long long others_failed = json_int(rule, "others_failed");
    const char *about = json_object_get(rule, "sample") != NULL ? "about " : "";
    strbuf_addf(out, "    %s%s: %lld of %s%lld such trials, ",
                failed < trials ? "mostly " : "", json_text(rule, "text"), failed,
                about, trials);
    if (others_failed == 0) {
        strbuf_addf(out, "none of the other %s%lld\n", about, json_int(rule, "others"));
    } else {
        strbuf_addf(out, "%lld of the other %s%lld\n", others_failed, about,
                    json_int(rule, "others"));
    }
}

static void print_cause(const json_t *cause, struct strbuf *out)
{
    const json_t *rule = json_object_get(cause, "rule");
    const json_t *trials = json_object_get(cause, "trials");
    strbuf_addf(out, "%lld × %s", json_int(cause, "count"), json_text(cause, "cause"));
    if (json_text(cause, "words")[0] != '\0') {
        strbuf_addf(out, ": %s", json_text(cause, "words"));
    }
    strbuf_addc(out, '\n');
    if (rule != NULL) {
        print_rule(rule, out);
    } else if (json_array_size(trials) > 2) {
        strbuf_adds(out, "    no common parameter values found\n");
    }
    const json_t *repeats = json_object_get(cause, "repeats");
    const json_t *named = repeats != NULL ? repeats : trials;
    strbuf_addf(out, "    %s%s", repeats != NULL ? "repeated run" : "trial",
                json_array_size(named) == 1 ? "" : "s");
    for (size_t i = 0; i < json_array_size(named); i++) {
        strbuf_adds(out, i > 0 ? ", " : " ");
        output_cell(json_array_get(named, i), out);
    }
    bool more = json_int(cause, "count") > (long long)json_array_size(named);
    strbuf_adds(out, more ? ", …\n" : "\n");
}

static enum err_code read_causes(const struct sweep_listing *self,
                                 const char *sweep,
                                 json_t **rows_out,
                                 struct err *err)
{
    AUTO_JSON json_t *args = objective_args(self->opts, sweep);
    AUTO_JSON json_t *response = NULL;
    enum err_code code = look_query(self->list.look, "failures", args, &response, err);
    *rows_out = json_incref(json_object_get(response, "causes"));
    return code;
}

static int print_causes(const struct sweep_listing *self, const char *sweep)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(RESULT_BYTES_MAX);
    AUTO_JSON json_t *causes = NULL;
    struct err err = {};
    if (read_causes(self, sweep, &causes, &err) != ERR_OK) {
        return output_fail(&err);
    }
    for (size_t i = 0; i < json_array_size(causes); i++) {
        print_cause(json_array_get(causes, i), &out);
    }
    if (json_array_size(causes) == 0) {
        strbuf_adds(&out, "no trial failed\n");
    }
    return output_flush(&out);
}

static int cmd_failures(const struct opts *opts)
{
    AUTO_LOOK struct look *look = NULL;
    const char *ref = results_sweep_arg(opts);
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    if (list_open(opts, &format, &look, &err) != ERR_OK) {
        return output_fail(&err);
    }
    json_decref(objective_announce(opts, look, ref, OBJECTIVE_VALUES));
    const struct list list = { .look = look,
                               .members = cause_columns,
                               .members_len = ARRAY_LEN(cause_columns) };
    const struct sweep_listing listing = { opts, list, read_causes, print_causes,
                                           NULL };
    return sweep_listing_run(&listing, ref, format);
}

/* clang-format off */
const struct verb cli_failures = {
    .name = "failures", .fn = cmd_failures, .args = "[SWEEP]", .args_max = 1,
    .options = OPTS(QUERY_OPTIONS, OPT_METRIC, OPT_GOAL),
    .says = { GOAL_HELP },
    .summary = "Group failed trials by cause and show their common parameters",
    .text = "A parameter condition is shown only if it is unlikely to be chance. Trials whose\n"
            "result is infinite or an extreme outlier are listed as `diverged`.\n\n"
            LOGGED_TEXT REF_TEXT,
    .example = "  winnow failures last\n",
};
/* clang-format on */
