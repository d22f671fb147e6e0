/* SPDX-License-Identifier: Apache-2.0 */
/* lineage.c – formats lineage for a terminal. */
#include "cli/mlflow/lineage.h"

#include "base/base.h"
#include "base/json_reader.h"
#include "base/minmax.h"
#include "cli/io/interrupted.h"
#include "cli/io/output.h"

/* Digits of hashes and commits. */
#define HASH_DIGITS 12
/* Deeper rows show their depth as a number, so that long chains stay readable. */
#define INDENT_MAX 16

enum err_code lineage_of_version(struct look *look,
                                 const struct model_ref *ref,
                                 json_t **out,
                                 struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("model", ref->name);
    AUTO_FREE char *version = mem_printf("%lld", (long long)ref->version);
    json_put_str(args, "version", version);
    return look_query(look, "lineage", args, out, err);
}

/* Appends nothing if the text is NULL. */
static void add_field(const char *label, const char *text, int len, struct strbuf *out)
{
    if (text != NULL) {
        AUTO_FREE char *field = mem_printf("%s%.*s", label, len, text);
        output_clean(field, out);
    }
}

static void add_run_fields(const json_t *node, struct strbuf *out)
{
    const json_t *code = json_object_get(node, "code");
    const json_t *test_data = json_object_get(node, "test_data");
    AUTO_JSON json_t *shown = json_deep_copy(node);
    interrupted_show(shown);
    const char *state = json_str(shown, "state");
    add_field("  ", json_str(node, "run_id"), 8, out);
    add_field("  ", state != NULL && strcmp(state, "finished") != 0 ? state : NULL, -1,
              out);
    add_field("  on ", json_str(test_data, "name"), -1, out);
    add_field(" ", json_str(test_data, "digest"), HASH_DIGITS, out);
    add_field("  package ", json_str(code, "package"), HASH_DIGITS, out);
    add_field("  commit ", json_str(code, "commit"), HASH_DIGITS, out);
    strbuf_adds(out, json_flag(code, "dirty") ? " with uncommitted changes" : "");
    strbuf_adds(out, json_flag(code, "changed") ? " (may have run changed files)" : "");
    add_field("  workflow ", json_str(json_object_get(node, "workflow"), "run_id"), 8,
              out);
    long long reused = json_int(node, "reused_by");
    if (reused > 0) {
        strbuf_addf(out, "  reused %lld time%s", reused, reused > 1 ? "s" : "");
    }
}

void lineage_add_node(const json_t *node, struct strbuf *out)
{
    const json_t *aliases = json_object_get(node, "aliases");
    add_field("", json_str(node, "kind"), -1, out);
    add_field(" ", json_str(node, "name"), -1, out);
    if (json_int(node, "version") != 0) {
        strbuf_addf(out, "/%lld", (long long)json_int(node, "version"));
    }
    for (size_t i = 0; i < json_array_size(aliases); i++) {
        add_field("  @", json_string_value(json_array_get(aliases, i)), -1, out);
    }
    add_field("  ", json_str(node, "digest"), HASH_DIGITS, out);
    if (json_flag(node, "repeated")) {
        add_field("  ", json_str(node, "run_id"), 8, out);
        strbuf_adds(out, "  (see above)");
    } else {
        const char *source = json_str(node, "source");
        bool is_name = source != NULL && strcmp(source, json_text(node, "name")) == 0;
        add_field("  ", is_name ? NULL : source, -1, out);
        add_run_fields(node, out);
    }
    if (json_int(node, "more_runs") > 0) {
        strbuf_addf(out, "  (%lld more runs without models are not listed)",
                    (long long)json_int(node, "more_runs"));
    }
    strbuf_addc(out, '\n');
}

/* Only roles that the kinds of two nodes do not imply are printed. */
static const char *role_label(const char *role, bool upstream)
{
    return strcmp(role, "params") == 0     ? (upstream ? "params from " : "params for ")
           : strcmp(role, "continue") == 0 ? (upstream ? "continues " : "continued by ")
           : strcmp(role, "check") == 0    ? "checked by "
           : strcmp(role, "parent") == 0   ? "parent "
           : strcmp(role, "reused") == 0   ? "reused "
                                           : "";
}

void lineage_add_tree(const json_t *subject, bool upstream, struct strbuf *out)
{
    const json_t *rows = json_object_get(subject, upstream ? "upstream" : "downstream");
    if (json_array_size(rows) > 0) {
        strbuf_adds(out, upstream ? "\nmade from\n" : "\nused for\n");
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        int depth = (int)json_int(row, "depth");
        strbuf_addf(out, "%*s", 2 * (MIN_OF(depth, INDENT_MAX)), "");
        if (depth > INDENT_MAX) {
            strbuf_addf(out, "[%d] ", depth);
        }
        strbuf_adds(out, role_label(json_text(row, "role"), upstream));
        lineage_add_node(row, out);
    }
}
