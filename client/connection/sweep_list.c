/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_list.c – lets commands treat a sweep and the cells of a matrix alike. */
#include "client/connection/sweep_list.h"

#include "base/base.h"
#include "base/json_reader.h"

json_t *sweep_list(struct look *look, const char *ref)
{
    AUTO_JSON json_t *cells = NULL;
    IGNORE_ERR(look_ask(look, "cells", "ref", ref, &cells, NULL),
               "the next query reports it");
    return json_array_size(cells) > 0 ? json_incref(cells)
                                      : json_pack("[o]", json_object_with("id", ref));
}

enum err_code sweep_list_runs(
    struct look *look, const char *ref, warn_fn *warn, json_t **out, struct err *err)
{
    const char *slash = strrchr(ref, '/');
    AUTO_FREE char *head = slash != NULL && strcmp(slash, "/best") == 0
                               ? mem_strndup(ref, (size_t)(slash - ref))
                               : NULL;
    AUTO_JSON json_t *cells = head != NULL ? sweep_list(look, head) : NULL;
    if (json_str(json_array_get(cells, 0), "name") == NULL) {
        *out = sweep_list(look, ref);
        return ERR_OK;
    }
    *out = json_array();
    for (size_t i = 0; i < json_array_size(cells); i++) {
        json_t *cell = json_array_get(cells, i);
        AUTO_FREE char *best = mem_printf("%s/best", json_text(cell, "id"));
        AUTO_JSON json_t *found = NULL;
        struct err missing = { 0 };
        if (look_ask(look, "resolve", "ref", best, &found, &missing) == ERR_OK) {
            json_copy_member(found, "run_id", cell, "id");
            json_push(*out, json_incref(cell));
        } else {
            warn("%s", missing.msg);
        }
    }
    return json_array_size(*out) > 0
               ? ERR_OK
               : err_set(err, ERR_NOTFOUND, "no cell of '%s' has a best trial", head);
}

void sweep_list_add_rows(const json_t *item, const json_t *own, json_t *rows)
{
    for (size_t i = 0; i < json_array_size(own); i++) {
        json_t *row = json_object();
        json_put_optional(row, "cell", json_str(item, "name"));
        IGNORE_ERR(json_object_update(row, json_array_get(own, i)), "both are objects");
        json_push(rows, row);
    }
}
