/* SPDX-License-Identifier: Apache-2.0 */
/* trial_args.c – reads the arguments `SWEEP [TRIAL...]`. */
#include "cli/io/trial_args.h"

#include "base/base.h"
#include "base/json_reader.h"
#include "client/connection/where.h"

/* "7" or "3-9". */
static enum err_code
range_parse(const char *text, struct trial_range *range_out, struct err *err)
{
    struct str view = str_from(text);
    size_t dash = str_chr(view, '-');
    bool pair = dash < view.len;
    uint64_t first = 0;
    uint64_t last = 0;
    enum err_code code = num_parse_u64(str_sub(view, 0, dash), &first);
    if (code == ERR_OK && pair) {
        code = num_parse_u64(str_sub(view, dash + 1, view.len), &last);
    }
    last = pair ? last : first;
    if (code != ERR_OK || last < first || last >= TRIALS_MAX) {
        return err_set(err, ERR_USAGE,
                       "'%s': expected a trial number, a range such as 3-9, or best",
                       text);
    }
    *range_out =
        (struct trial_range){ .first = (uint32_t)first, .last = (uint32_t)last };
    return ERR_OK;
}

static enum err_code find_best(const struct where *where,
                               const char *sweep,
                               struct trial_range *range_out,
                               struct err *err)
{
    AUTO_FREE char *ref = mem_printf("%s/best", sweep);
    AUTO_JSON json_t *trial = NULL;
    enum err_code code = where_ask(where, "show", "ref", ref, &trial, err);
    range_out->first = range_out->last = (uint32_t)json_int(trial, "number");
    return code;
}

enum err_code trial_args_read(const struct opts *opts,
                              const struct where *where,
                              struct trial_args *out,
                              struct err *err)
{
    enum err_code code = ERR_OK;
    out->sweep = mem_strndup(opts->args[0], strcspn(opts->args[0], "/"));
    out->trials = (struct steer_trials){ .ranges = out->ranges,
                                         .where = opts->values[OPT_WHERE],
                                         .dry_run = opt_given(opts, OPT_DRY_RUN) };
    for (size_t i = 0; i < opts->args_len && code == ERR_OK; i++) {
        const char *text = opts->args[i];
        if (text_has_head(text, out->sweep, '/')) {
            text += strlen(out->sweep) + 1;
        } else if (i == 0) {
            continue;
        }
        struct trial_range *range = &out->ranges[out->trials.ranges_len++];
        code = strcmp(text, "best") == 0 ? find_best(where, out->sweep, range, err)
                                         : range_parse(text, range, err);
    }
    return code;
}

void trial_args_fini(struct trial_args *args)
{
    mem_free(args->sweep);
}

void trial_args_print_numbers(const json_t *response, struct strbuf *out)
{
    const json_t *trials = json_object_get(response, "trials");
    for (size_t i = 0; i < json_array_size(trials); i++) {
        const json_t *trial = json_array_get(trials, i);
        if (json_is_string(trial)) { /* of a matrix: CELL/NUMBER */
            strbuf_addf(out, "%s\n", json_string_value(trial));
        } else {
            strbuf_addf(out, "%lld\n", (long long)json_integer_value(trial));
        }
    }
}
