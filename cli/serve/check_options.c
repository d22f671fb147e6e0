/* SPDX-License-Identifier: Apache-2.0 */
/* check_options.c – parses the options of an evaluation, and passes them on. */
#include "cli/serve/internal.h"

enum err_code check_options_read(const struct opts *opts,
                                 struct evaluate_options *out,
                                 struct err *err)
{
    out->params = opts->values[OPT_PARAMS];
    out->measure.pos_label = opts->values[OPT_POS_LABEL];
    out->measure.classes = opts->values[OPT_CLASSES];
    if (task_parse(opts->values[OPT_TASK], &out->measure.task, err) != ERR_OK
        || batching_parse(opts->values[OPT_BATCH], &out->batching, err) != ERR_OK) {
        return err->code;
    }
    return table_options_from_args(opts, &out->table, err);
}

enum err_code check_options_permutation(const struct opts *opts,
                                        struct evaluate_options *evaluate,
                                        struct permutation_options *out,
                                        struct err *err)
{
    static_assert(PERMUTATION_GROUPS_MAX >= OPT_REPEATS_MAX, "all groups fit");
    struct opt_reader r = { opts, err, check_options_read(opts, evaluate, err) };
    *out = (struct permutation_options){ .rows_max = 10000 };
    opt_u32(&r, OPT_REPEATS, 1, &out->repeats);
    opt_u32(&r, OPT_SEED, 0, &out->seed);
    opt_u32(&r, OPT_MAX_ROWS, 2, &out->rows_max);
    for (size_t i = 0; i < opts->repeats_len; i++) {
        const char *group = opts->repeats[i].value;
        if (opts->repeats[i].id != OPT_GROUP) {
            continue;
        }
        if (group[0] == '=' || strchr(group, '=') == NULL) {
            return err_set(err, ERR_USAGE,
                           "--group is '%.60s': expected NAME=COLUMN,COLUMN", group);
        }
        out->groups[out->groups_len++] = group;
    }
    return r.code != ERR_OK
               ? r.code
               : permutation_parse_metric(opts->values[OPT_METRIC], &out->metric,
                                          &evaluate->measure.task, err);
}

static void add_option(json_t *list, enum opt_id id, const char *value)
{
    AUTO_FREE char *option = mem_printf("%s=%s", opt_name(id), value);
    json_push(list, json_utf8(option));
}

json_t *check_options_forward(const struct opts *opts)
{
    json_t *list = json_array();
    for (const uint8_t *id =
             OPTS(OPT_PARAMS, OPT_BATCH, TABLE_OPTIONS, PERMUTATION_OPTIONS);
         *id != OPT_NR; id++) {
        size_t before = json_array_size(list);
        for (size_t i = 0; i < opts->repeats_len; i++) {
            if (opts->repeats[i].id == *id) {
                add_option(list, *id, opts->repeats[i].value);
            }
        }
        if (json_array_size(list) == before && opt_given(opts, *id)) {
            add_option(list, *id, opts->values[*id]);
        }
    }
    return list;
}
