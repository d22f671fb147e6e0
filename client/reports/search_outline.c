/* SPDX-License-Identifier: Apache-2.0 */
/* search_outline.c – reads the queries `summary` and `columns`. */
#include "client/reports/search_outline.h"

#include "base/json_reader.h"
#include "client/connection/where.h"

/* A state that no trial has is left out. */
static json_t *counts_of(const json_t *summary)
{
    json_t *counts = json_object();
    const char *state = NULL;
    json_t *count = NULL;
    json_object_foreach(json_object_get(summary, "trials"), state, count)
    {
        if (json_integer_value(count) > 0) {
            AUTO_FREE char *name = mem_printf("trials.%s", state);
            json_put(counts, name, json_incref(count));
        }
    }
    return counts;
}

static char *range_text(const json_t *about)
{
    if (json_object_get(about, "items") != NULL) {
        return json_dump_line(json_object_get(about, "items"));
    }
    return mem_printf("%.9g to %.9g%s%s", json_num(about, "low"),
                      json_num(about, "high"),
                      strcmp(json_text(about, "kind"), "int") == 0 ? ", int" : "",
                      json_flag(about, "log") ? ", log" : "");
}

enum err_code search_outline_put(struct look *look,
                                 const json_t *summary,
                                 json_t *object,
                                 struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("sweep", json_text(summary, "id"));
    AUTO_JSON json_t *columns = NULL;
    json_put_i64(args, "limit", 1);
    enum err_code code = look_query(look, "columns", args, &columns, err);
    const json_t *names = json_object_get(columns, "params");
    json_t *space = json_object();
    for (size_t i = 0; i < json_array_size(names); i++) {
        AUTO_FREE char *name =
            mem_printf("space.%s", json_string_value(json_array_get(names, i)));
        AUTO_FREE char *text =
            range_text(json_array_get(json_object_get(columns, "about"), i));
        json_put_str(space, name, text);
    }
    json_put(object, "trials", counts_of(summary));
    json_put(object, "space", space);
    return code;
}
