/* SPDX-License-Identifier: Apache-2.0 */
/* options.c – collects the repeatable options that apply to a workflow file. */
#include "cli/workflow/workflow.h"

#include "cli/pool/pool_options.h"

static size_t collect_values(const struct opts *opts, enum opt_id id, const char **out)
{
    size_t len = 0;
    for (size_t i = 0; i < opts->repeats_len; i++) {
        const char *value = opts->repeats[i].value;
        bool is_for_pool = id == OPT_SET && pool_has_key(opts, value);
        if (opts->repeats[i].id == id && !is_for_pool) {
            out[len++] = value;
        }
    }
    return len;
}

enum err_code workflow_options_open(const struct opts *opts,
                                    const struct where *where,
                                    bool is_local,
                                    const char *continued_run,
                                    struct resolver **out,
                                    struct err *err)
{
    const char *sets[OPT_REPEATS_MAX];
    const char *again[OPT_REPEATS_MAX];
    const char *reuse[OPT_REPEATS_MAX];
    const struct resolver_config config = {
        .where = where,
        .is_local = is_local,
        .continued_run = continued_run,
        .path = opts->args[0],
        .overrides = { sets, collect_values(opts, OPT_SET, sets), output_say },
        .again = again,
        .again_len = collect_values(opts, OPT_AGAIN, again),
        .reuse = reuse,
        .reuse_len = collect_values(opts, OPT_REUSE, reuse),
    };
    return resolver_open(&config, out, err);
}
