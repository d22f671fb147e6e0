/* SPDX-License-Identifier: Apache-2.0 */
/* arguments.c – appends converted parameters to a command as arguments. */
#include "project/convert/arguments.h"

#include "base/json.h"
#include "base/limits.h"

static void write_json(const struct argument_list *arguments, struct draft *draft)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    strbuf_adds(&text, "'{{");
    for (size_t i = 0; i < arguments->list.len; i++) {
        const struct argument *one = &arguments->list.ptr[i];
        const char *mark = one->text ? "\"" : "";
        strbuf_adds(&text, i > 0 ? ", " : "");
        json_emit_str(str_from(one->flag), &text);
        strbuf_addf(&text, ": %s{%s}%s", mark, one->param, mark);
    }
    strbuf_adds(&text, "}}'");
    draft_add_template(draft, strbuf_cstr(&text));
}

void arguments_write(const struct argument_list *arguments,
                     enum argument_form form,
                     struct draft *draft)
{
    if (form == ARGUMENT_JSON) {
        write_json(arguments, draft);
        return;
    }
    const char *dashes = form == ARGUMENT_PLAIN ? "" : "--";
    for (size_t i = 0; i < arguments->list.len; i++) {
        const struct argument *one = &arguments->list.ptr[i];
        bool is_switch = form == ARGUMENT_SWITCHES && one->boolean;
        const char *word =
            is_switch ? draft_keep(draft, "{--%s}", one->param)
                      : draft_keep(draft, "%s%s={%s}", dashes, one->flag, one->param);
        if (one->conditional) {
            word = draft_keep(draft, "[ %s ]", word);
        }
        draft_add_template(draft, word);
    }
}
