/* SPDX-License-Identifier: Apache-2.0 */
/* spec_secrets.c – parses and prints `secrets`: names of variables whose values only
 * agents know. */
#include "core/spec/spec_sections.h"

#include "base/ascii.h"
#include "base/base.h"

#define SECRETS_MAX 64u

static bool is_variable_name(const char *text)
{
    size_t len = 0;
    while (ascii_is_alnum(text[len]) || text[len] == '_') {
        len++;
    }
    return len > 0 && len <= NAME_BYTES_MAX && text[len] == '\0'
           && !ascii_is_digit(text[0]);
}

/* Errors do not quote the entry, which may contain a value by mistake. */
void spec_read_secrets(struct spec_item list, struct sweep_spec *spec)
{
    static const char expected[] =
        "'secrets' must list names of environment variables, such as [HF_TOKEN]; set "
        "their values where the agents run";
    if (list.node != NULL && list.node->kind != YAML_SEQ) {
        spec_fail(list, "%s", expected);
        return;
    }
    if (!spec_list(list, SECRETS_MAX) || list.node == NULL) {
        return;
    }
    spec->secrets = mem_alloc_array(list.node->len + 1, sizeof *spec->secrets);
    for (size_t i = 0; i < list.node->len; i++) {
        const struct yaml_node *name = list.node->items[i];
        if (name->kind == YAML_SCALAR && is_variable_name(name->text)) {
            spec->secrets[spec->secrets_len++] = mem_strdup(name->text);
        } else {
            spec_fail(spec_at(list, name), "%s", expected);
        }
    }
}

void spec_print_secrets(const struct sweep_spec *spec, struct strbuf *out)
{
    for (size_t i = 0; i < spec->secrets_len; i++) {
        strbuf_adds(out, i == 0 ? "secrets: [" : ", ");
        spec_print_text(spec->secrets[i], out);
    }
    strbuf_adds(out, spec->secrets_len > 0 ? "]\n" : "");
}
