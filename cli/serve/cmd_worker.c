/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_worker.c – `winnow worker`: the command of a served model's trials. It
 * prints its request counts as metrics of the trial. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/base.h"
#include "cli/io/io.h"
#include "cli/io/output.h"
#include "serving/serving.h"
#include "serving/worker/worker.h"

static void print_counts(uint64_t completed, uint64_t rows, uint64_t errors)
{
    printf("answered=%" PRIu64 " rows=%" PRIu64 " errors=%" PRIu64 "\n", completed,
           rows, errors);
    IGNORE_ERR(fflush(stdout), "nobody reads it any more");
}

/* The word is the dispatcher's address, or the token itself. */
static enum err_code find_token(const char *word, char **out, struct err *err)
{
    if (admission_is_address(word)) {
        return admission_token(word, out, err);
    }
    *out = mem_strdup(word);
    return ERR_OK;
}

static int cmd_worker(const struct opts *opts)
{
    struct err err = {};
    uint64_t number = 0;
    AUTO_FREE char *token = NULL;
    struct worker_config config = { .folder = ".", .counted = print_counts };
    enum err_code code = num_parse_u64(str_from(opts->args[1]), &number);
    if (code != ERR_OK || u32_from_u64(number, &config.model) != ERR_OK) {
        (void)err_set(&err, ERR_USAGE, "invalid model number '%s'", opts->args[1]);
        return output_fail(&err);
    }
    code = find_token(opts->args[0], &token, &err);
    config.token = token;
    code = code == ERR_OK ? worker_run(&config, &err) : code;
    return code == ERR_OK ? 0 : output_fail(&err);
}

/* clang-format off */
const struct verb cli_worker = {
    .name = "worker", .fn = cmd_worker, .args = "DISPATCHER MODEL", .args_min = 2,
    .args_max = 2,
    .summary = "Run a model worker inside a trial of `winnow serve`",
};
/* clang-format on */
