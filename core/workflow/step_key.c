/* SPDX-License-Identifier: Apache-2.0 */
/* step_key.c – builds a step's key from the canonical print of its sweep. Everything
 * printed counts unless it is listed here, so a new key of the sweep file is covered
 * without a change to this file. */
#include "core/workflow/workflow.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/text.h"
#include "core/spec/input_spec.h"
#include "core/spec/spec_config.h"
#include "core/spec/spec_set.h"

/* Two lists of hashes and the totals must fit in one tag. */
#define LIST_BYTES_MAX (TAG_VALUE_CHARS_MAX / 2 - 100)
#define CHANGES_SHOWN  3

/* These say how, where or for how long a step runs, or are covered by content hashes.
 */
static bool is_left_out(const char *label)
{
    static const char *const labels[] = {
        "budget",          "run",          "notify",          "tags",
        "pools",           "experiment",   "inputs",          "code",
        CONFIG_HASH_KEY,   "project.path", "project.git",     "project.rev",
        "project.archive", "project.copy", "project.package", "project.subdir",
    };
    return text_is_one_of(label, labels, ARRAY_LEN(labels));
}

/* Each line is a label for reasons, a tab, and a value without line breaks. */
struct key_lines {
    VEC(char *) all;
};

static void add_line(struct key_lines *lines, const char *label, const char *value)
{
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(SIZE_MAX / 2);
    if (value != NULL) {
        strbuf_addf(&line, "%s\t", label);
        json_emit_str(str_from(value), &line);
        vec_push(&lines->all, strbuf_take(&line));
    }
}

/* One line for each value, so that the order of a map's keys has no effect.
 * NOLINTNEXTLINE(misc-no-recursion): the depth is at most YAML_DEPTH_MAX */
static void add_node(struct key_lines *lines,
                     const char *label,
                     const char *path,
                     const struct yaml_node *node)
{
    bool is_set = node->kind == YAML_SEQ && strcmp(label, "outputs") == 0;
    if (is_left_out(label)) {
        return;
    }
    if (node->len == 0 || (node->kind != YAML_MAP && !is_set)) {
        AUTO_STRBUF struct strbuf value = STRBUF_INIT(SIZE_MAX / 2);
        strbuf_addf(&value, "%s=", path);
        spec_print_flow(node, &value);
        add_line(lines, label, strbuf_cstr(&value));
        return;
    }
    for (size_t i = 0; i < node->len; i++) {
        const char *key = is_set ? "" : node->keys[i]->text;
        AUTO_FREE char *below = mem_printf("%s/%zu:%s", path, strlen(key), key);
        AUTO_FREE char *longer = mem_printf("%s.%s", label, key);
        add_node(lines, path[0] == '\0' && !is_set ? longer : label, below,
                 node->items[i]);
    }
}

static void add_definition(struct key_lines *lines, const struct sweep_spec *spec)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_YAML struct yaml_node *root = NULL;
    sweep_spec_print(spec, &text);
    if (yaml_parse(text.ptr, text.len, "", &root, NULL) != ERR_OK) {
        add_line(lines, "definition", text.ptr); /* beyond the limits of YAML files */
        return;
    }
    for (size_t i = 0; i < root->len; i++) {
        add_node(lines, root->keys[i]->text, "", root->items[i]);
    }
    /* Samplers and grids give other points for another order. */
    const struct yaml_node *space = yaml_get(root, "space");
    strbuf_reset(&text);
    for (size_t i = 0; space != NULL && i < space->len; i++) {
        strbuf_addf(&text, "%s ", space->keys[i]->text);
    }
    add_line(lines, "parameter list", strbuf_cstr(&text));
}

static void add_contents(struct key_lines *lines, const struct step_facts *facts)
{
    const struct sweep_spec *spec = facts->spec;
    for (size_t i = 0; i < spec->inputs.len; i++) {
        /* The program sees the base name, and may choose a format by it. */
        const struct input_spec *input = &spec->inputs.ptr[i];
        AUTO_FREE char *label = mem_printf("input %s", input->name);
        AUTO_FREE char *value = mem_printf("%s %d %s", input->hash, (int)input->kind,
                                           text_base_name(input->path));
        add_line(lines, label, value);
    }
    AUTO_JSON json_t *upstream = json_deep_copy(facts->upstream);
    const char *name = NULL;
    json_t *hash = NULL;
    json_object_foreach(upstream, name, hash)
    {
        AUTO_FREE char *label = mem_printf("upstream input %s", name);
        add_line(lines, label, json_string_value(hash));
    }
    if (spec->config != NULL) {
        add_line(lines, spec->config->path, spec->config->sha256);
    }
    add_line(lines, "MLproject", spec->command_from_entry ? facts->mlproject : NULL);
    add_line(lines, "environment", facts->environment);
    add_line(lines, "imported results", facts->imports);
}

/* Folds a value into the short hash of a label. */
static void mix(json_t *hashes, struct str label, const char *value)
{
    AUTO_FREE char *copy = mem_strndup(label.ptr, label.len);
    AUTO_JSON json_t *name = json_utf8(copy);
    const char *key = json_string_value(name);
    const char *before = json_string_value(json_object_get(hashes, key));
    AUTO_FREE char *both = mem_printf("%s%s", text_or(before, ""), value);
    AUTO_FREE char *hash =
        mem_printf("%08" PRIx32, (uint32_t)str_hash64(str_from(both)));
    json_put_str(hashes, key, hash);
}

/* Takes the list. False if it is too long for the tag. */
static bool put_list(json_t *parts, const char *name, json_t *list)
{
    AUTO_JSON json_t *owned = list;
    AUTO_FREE char *text = json_dump_line(owned);
    bool fits = strlen(text) <= LIST_BYTES_MAX;
    if (fits) {
        json_put(parts, name, mem_take(&owned));
    }
    return fits;
}

/* With `top_only`, files in a directory count for its top-level directory. */
static json_t *file_hashes(const json_t *files, bool top_only)
{
    json_t *hashes = json_object();
    json_t *object = NULL;
    const char *path = NULL;
    json_t *hash = NULL;
    memcpy(&object, &files, sizeof(json_t *)); /* jansson's iterators are not const */
    json_object_foreach(object, path, hash)
    {
        struct str label = str_from(path);
        AUTO_FREE char *value = mem_printf("%s %s", json_string_value(hash), path);
        mix(hashes, top_only ? str_sub(label, 0, str_chr(label, '/') + 1) : label,
            value);
    }
    return hashes;
}

void step_key_make(const struct step_facts *facts, struct step_key *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_JSON json_t *parts = json_object();
    struct key_lines lines = { .all = {} };
    json_t *keys = json_object();
    add_definition(&lines, facts->spec);
    add_contents(&lines, facts);
    if (lines.all.len > 0) {
        qsort(lines.all.ptr, lines.all.len, sizeof *lines.all.ptr, compare_texts);
    }
    for (size_t i = 0; i < lines.all.len; i++) {
        AUTO_FREE char *line = lines.all.ptr[i];
        mix(keys, str_from_n(line, strcspn(line, "\t")), line);
        strbuf_addf(&text, "%s\n", line);
    }
    vec_fini(&lines.all);
    mix(parts, STR_LIT("definition"), strbuf_cstr(&text));
    mix(parts, STR_LIT("code"), facts->code);
    put_list(parts, "keys", keys);
    if (json_object_size(facts->files) > LIST_BYTES_MAX
        || !put_list(parts, "files", file_hashes(facts->files, false))) {
        put_list(parts, "directories", file_hashes(facts->files, true));
    }
    strbuf_addf(&text, "code\t%s\n", facts->code);
    *out =
        (struct step_key){ .text = strbuf_take(&text), .parts = json_dump_line(parts) };
}

void step_key_fini(struct step_key *key)
{
    mem_free(mem_take(&key->text));
    mem_free(mem_take(&key->parts));
}

/* ---- reasons ---- */

/* Adds {label: verb} for each difference between the lists `name`, if both exist. */
static void compare_lists(json_t *was, json_t *is, const char *name, json_t *changes)
{
    json_t *old = json_object_get(was, name);
    json_t *now = json_object_get(is, name);
    const char *label = NULL;
    json_t *hash = NULL;
    if (old == NULL || now == NULL) {
        return;
    }
    json_object_foreach(now, label, hash)
    {
        json_t *before = json_object_get(old, label);
        if (!json_equal(before, hash)) {
            json_put_str(changes, label, before != NULL ? "changed" : "added");
        }
    }
    json_object_foreach(old, label, hash)
    {
        if (json_object_get(now, label) == NULL) {
            json_put_str(changes, label, "removed");
        }
    }
}

/* Names the whole group if its lists could not name a change. */
static void compare_total(json_t *was, json_t *is, const char *name, json_t *changes)
{
    if (json_object_size(changes) == 0
        && !json_equal(json_object_get(was, name), json_object_get(is, name))) {
        json_put_str(changes, name, "changed");
    }
}

char *step_key_reason(const char *old_parts, const char *new_parts)
{
    AUTO_JSON json_t *was = NULL;
    AUTO_JSON json_t *is = NULL;
    if (old_parts == NULL
        || json_parse(old_parts, strlen(old_parts), &was, NULL) != ERR_OK
        || json_parse(new_parts, strlen(new_parts), &is, NULL) != ERR_OK) {
        return mem_strdup("no earlier result");
    }
    AUTO_JSON json_t *changes = json_object();
    AUTO_JSON json_t *code = json_object();
    compare_lists(was, is, "keys", changes);
    compare_total(was, is, "definition", changes);
    compare_lists(was, is, "files", code);
    compare_lists(was, is, "directories", code);
    compare_total(was, is, "code", code);
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(TAG_VALUE_CHARS_MAX);
    const char *label = NULL;
    json_t *verb = NULL;
    size_t len = 0;
    json_object_foreach(code, label, verb)
    {
        json_put(changes, label, json_incref(verb));
    }
    json_object_foreach(changes, label, verb)
    {
        if (len++ < CHANGES_SHOWN) {
            strbuf_addf(&out, "%s%s %s", len > 1 ? ", " : "", label,
                        json_string_value(verb));
        }
    }
    if (len > CHANGES_SHOWN) {
        strbuf_addf(&out, ", and %zu more", len - CHANGES_SHOWN);
    }
    return len > 0 ? strbuf_take(&out) : NULL;
}
