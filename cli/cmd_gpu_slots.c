/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_gpu_slots.c – divides this machine's GPUs among the processes of `minimize`. */
#include "cli/io/io.h"

#include <math.h>
#include <stdio.h>

#include "agent/machine/resources.h"
#include "cli/io/output.h"

static int cmd_gpu_slots(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    struct err err = {};
    double gpus = 0;
    if (num_parse_f64(str_from(opts->args[0]), &gpus) != ERR_OK || !(gpus > 0)
        || gpus > UINT32_MAX) {
        (void)err_set(&err, ERR_USAGE, "expected a number of GPUs, not '%s'",
                      opts->args[0]);
        return output_fail(&err);
    }
    resources_print_gpu_slots((size_t)ceil(gpus), gpus < 1, &out);
    return fwrite(strbuf_cstr(&out), 1, out.len, stdout) == out.len ? 0 : 1;
}

/* clang-format off */
const struct verb cli_gpu_slots = {
    .name = "gpu-slots", .fn = cmd_gpu_slots, .args = "N", .args_min = 1, .args_max = 1,
    .summary = "Print the variables for each group of N free GPUs, for the Python module",
};
/* clang-format on */
