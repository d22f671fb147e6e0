/* SPDX-License-Identifier: Apache-2.0 */
/* final_table.c – the table with which a comparison ends. */
#include "cli/tables/final_table.h"

#include "base/json_reader.h"
#include "base/shell_word.h"
#include "cli/io/io.h"
#include "cli/term/term.h"
#include "client/connection/where.h"
#include "core/table/table_text.h"

#define ROWS_MAX 20

static json_t *read_table(struct look *look, const char *ref, const char *by)
{
    AUTO_JSON json_t *args = json_pack("{sssi}", "of", ref, "limit", ROWS_MAX);
    json_t *table = NULL;
    json_put_optional(args, "by", by);
    IGNORE_ERR(look_query(look, "groups", args, &table, NULL),
               "the result is complete without it");
    return table;
}

/* Methods and datasets have names, whereas numbers are usually tuned. */
static void add_named_params(const json_t *table, struct strbuf *out)
{
    const json_t *names = json_object_get(table, "params");
    const json_t *first = json_array_get(json_object_get(table, "cells"), 0);
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        if (json_str(json_object_get(first, "params"), name) != NULL) {
            strbuf_addf(out, "%s%s", out->len > 0 ? "," : "", name);
        }
    }
}

void final_table_add(struct look *look,
                     const struct where *where,
                     const char *ref,
                     struct strbuf *out)
{
    AUTO_STRBUF struct strbuf by = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_JSON json_t *table = read_table(look, ref, NULL);
    if (json_array_size(json_object_get(table, "shown")) == 0) {
        return;
    }
    if (json_str(table, "metric") != NULL
        && json_array_size(json_object_get(table, "by")) == 0) {
        add_named_params(table, &by);
    }
    if (by.len > 0) {
        json_decref(table);
        table = read_table(look, ref, strbuf_cstr(&by));
    }
    if (table != NULL && json_int(table, "total") <= ROWS_MAX) {
        strbuf_adds(out, out->len > 0 ? "\n" : "");
        table_text_plain(table, false, output_width(), out);
    }
    strbuf_adds(out, "table: winnow table ");
    shell_word_add(ref, " ", out);
    if (by.len > 0) {
        strbuf_adds(out, " --by ");
        shell_word_add(strbuf_cstr(&by), " ", out);
    }
    where_add_options(where, out);
    strbuf_addc(out, '\n');
}
