/* SPDX-License-Identifier: Apache-2.0 */
/* names.c – lists of the names of parameters and metrics. */
#include "store/query/results/results.h"

#include <stdlib.h>

#define NAMES_PRINTED_MAX 12

json_t *result_names_read(const json_t *options, const char *key)
{
    const char *text = json_str(options, key);
    json_t *names = text != NULL ? json_array() : NULL;
    CLEANUP(map_str_fini) struct map_str seen = {};
    struct str rest = str_from(text);
    for (struct str name; text != NULL && str_split_next(&rest, ',', &name);) {
        name = str_trim(name);
        if (name.len > 0 && map_str_set(&seen, name, names) == NULL) {
            json_push(names, json_stringn_nocheck(name.ptr, name.len));
        }
    }
    return names;
}

bool result_names_have(const json_t *names, const char *name)
{
    bool found = false;
    for (size_t i = 0; i < json_array_size(names) && !found; i++) {
        found = strcmp(json_string_value(json_array_get(names, i)), name) == 0;
    }
    return found;
}

void result_names_print(const json_t *names, struct strbuf *out)
{
    size_t len = json_array_size(names);
    for (size_t i = 0; i < len && i < NAMES_PRINTED_MAX; i++) {
        strbuf_addf(out, "%s%s", i > 0 ? ", " : "",
                    json_string_value(json_array_get(names, i)));
    }
    if (len > NAMES_PRINTED_MAX) {
        strbuf_addf(out, " and %zu more", len - NAMES_PRINTED_MAX);
    }
}

json_t *result_params_averaged(const struct run_table *results)
{
    json_t *names = json_array();
    void *item = NULL;
    for (size_t at = 0; map_str_next(&results->params, &at, NULL, &item);) {
        const struct result_param *param = item;
        if (param->is_averaged && param->values.len > 0) {
            json_push(names, json_utf8(param->name));
        }
    }
    return names;
}

json_t *result_params_varying(const configuration_list *list)
{
    AUTO_VEC value_list all = {};
    json_t *names = json_array();
    for (size_t i = 0; i < list->len; i++) {
        for (size_t k = 0; k < list->ptr[i]->values.len; k++) {
            value_list_add(&all, list->ptr[i]->values.ptr[k]);
        }
    }
    for (size_t i = 0; i < all.len; i++) {
        if (configurations_differ(list, all.ptr[i])) {
            json_push(names, json_utf8(all.ptr[i]->param->name));
        }
    }
    return names;
}
