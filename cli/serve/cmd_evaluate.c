/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_evaluate.c – `winnow evaluate`: the command of the trial of `winnow models
 * check` and, with --repeats, of `models importance`. It runs in the model's directory
 * and prints the metrics. */

#include <math.h>

#include "cli/io/output.h"
#include "cli/serve/internal.h"

static int print_metrics(const struct metrics *metrics)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    for (enum metric i = 0; i < METRIC_NR; i++) {
        char number[NUM_TEXT_SIZE];
        if (!isnan(metrics->values[i])) {
            num_format_f64(metrics->values[i], number);
            strbuf_addf(&out, "%s=%s\n", metric_name(i), number);
        }
    }
    return output_flush(&out);
}

static int cmd_evaluate(const struct opts *opts)
{
    AUTO_MODEL_FOLDER struct model_folder folder = { .name = NULL };
    struct evaluate_options options = { .params = NULL };
    const struct evaluate_config config = { .folder = &folder,
                                            .data = opts->args[0],
                                            .label = opts->args[1],
                                            .options = &options,
                                            .results = opts->values[OPT_TO],
                                            .log = output_say };
    struct permutation_options permutation;
    struct metrics metrics;
    struct where where;
    struct err err = {};
    where_resolve(opts, &where);
    enum err_code code = check_options_permutation(opts, &options, &permutation, &err);
    if (code == ERR_OK) {
        code = model_folder_open(&where, ".", &folder, &err);
    }
    if (code == ERR_OK) {
        code = permutation.repeats > 0
                   ? permutation_compute(&config, &permutation, &metrics, &err)
                   : evaluate(&config, &metrics, &err);
    }
    if (code == ERR_OK) {
        return print_metrics(&metrics);
    }
    /* Without winnow's prefix, so that it becomes the trial's last error line. */
    AUTO_FREE char *words = mem_printf("%s\n", err.msg);
    output_chatter(words);
    return err_exit_status(code);
}

/* clang-format off */
const struct verb cli_evaluate = {
    .name = "evaluate", .fn = cmd_evaluate, .args = "FILE [COLUMN]", .args_min = 1,
    .args_max = 2, .options = OPTS(OPT_TO, EVALUATE_OPTIONS, PERMUTATION_OPTIONS),
    .summary = "Evaluate a model inside a trial of `winnow models check`",
};
/* clang-format on */
