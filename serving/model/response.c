/* SPDX-License-Identifier: Apache-2.0 */
/* response.c – builds response bodies. They are always strict JSON, without Python's
 * NaN and Infinity. */
#include "base/json_view.h"
#include "serving/model/model.h"

void response_print(bool bare, struct str response, struct strbuf *out)
{
    strbuf_adds(out, bare ? "" : "{\"predictions\": ");
    json_view_copy(response, STR_LIT("null"), out);
    strbuf_adds(out, bare ? "" : "}");
}

void response_add_line(struct str line, struct strbuf *out)
{
    struct str value = { .len = 0 };
    if (json_view_check(line, &value, NULL) == ERR_OK) {
        json_view_copy(value, STR_LIT("null"), out);
    } else {
        json_emit_str(str_trim(line), out);
    }
}
