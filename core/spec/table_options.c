/* SPDX-License-Identifier: Apache-2.0 */
/* table_options.c – reads and checks the options of a table. */
#include "core/spec/table_options.h"

#include "base/base.h"
#include "base/json_reader.h"
#include "core/record.h"
#include "core/spec/spec_sections.h"

#define DECIMALS_MAX 8

const char *const table_option_names[] = { "by",    "over",     "show",    "average",
                                           "bold",  "decimals", "percent", "spread",
                                           "names", NULL };

json_t *table_option_pairs(json_t *option)
{
    json_t *pairs = json_is_object(option) ? json_copy(option) : json_object();
    struct str rest = str_from(json_string_value(option));
    for (struct str item; rest.len > 0 && str_split_next(&rest, ',', &item);) {
        size_t at = str_chr(item, '=');
        struct str key = str_trim(str_sub(item, 0, at < item.len ? at : 0));
        struct str value =
            str_trim(str_sub(item, at < item.len ? at + 1 : 0, item.len));
        AUTO_FREE char *name = mem_strndup(key.ptr, key.len);
        json_object_set_new(pairs, name, json_stringn(value.ptr, value.len));
    }
    return pairs;
}

static bool are_decimals(json_t *pairs)
{
    const char *metric = NULL;
    json_t *value = NULL;
    json_object_foreach(pairs, metric, value)
    {
        uint64_t decimals = 0;
        if (num_parse_u64(str_from(json_string_value(value)), &decimals) != ERR_OK
            || decimals > DECIMALS_MAX) {
            return false;
        }
    }
    return true;
}

const char *table_option_fault(const char *name, const char *value)
{
    AUTO_JSON json_t *option = json_string(value);
    AUTO_JSON json_t *pairs = table_option_pairs(option);
    if (strcmp(name, "average") == 0
        && !str_list_has(STR_LIT("true false none mean rank mean,rank rank,mean"), ' ',
                         value)) {
        return "mean, rank, mean,rank or none";
    }
    if (strcmp(name, "spread") == 0
        && !str_list_has(STR_LIT("std sem none"), ' ', value)) {
        return "std, sem or none";
    }
    if (strcmp(name, "decimals") == 0 && !are_decimals(pairs)) {
        return "a number up to 8, or one for each metric as in acc=1,loss=3";
    }
    return strcmp(name, "names") == 0 && json_object_get(pairs, "") != NULL
               ? "pairs such as gcn=GCN,cora=Cora"
               : NULL;
}

static json_t *read_option(struct spec_item item, const char *name)
{
    const struct yaml_node *node = item.node;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_JSON json_t *pairs = json_object();
    strbuf_adds(&text, text_or(node->text, ""));
    for (size_t i = 0; i < node->len; i++) {
        const char *value = "";
        spec_text(spec_at(item, node->items[i]), &value);
        strbuf_adds(&text, i > 0 ? "," : "");
        if (node->kind == YAML_MAP) {
            strbuf_addf(&text, "%s=", node->keys[i]->text);
            json_put_str(pairs, node->keys[i]->text, value);
        }
        strbuf_adds(&text, value);
    }
    if (strcmp(name, "names") == 0
        && node->kind == YAML_MAP) { /* they may contain commas */
        return mem_take(&pairs);
    }
    bool flag = false;
    bool is_flag = node->kind == YAML_SCALAR && yaml_as_bool(node, &flag) == ERR_OK;
    const char *value = !is_flag ? strbuf_cstr(&text) : flag ? "true" : "false";
    if (table_option_fault(name, value) != NULL) {
        spec_fail(item, "'table.%s' must be %s", name, table_option_fault(name, value));
    }
    return json_string(value);
}

json_t *table_options_read(struct spec_item table)
{
    if (!spec_has_value(table)) {
        return NULL;
    }
    json_t *options = json_object();
    struct spec_map map = spec_map(table);
    for (size_t i = 0; table_option_names[i] != NULL; i++) {
        const char *name = table_option_names[i];
        struct spec_item item = spec_key(&map, name);
        if (spec_has_value(item)) {
            json_put(options, name, read_option(item, name));
        }
    }
    spec_map_end(&map);
    return options;
}

enum err_code table_options_of_file(const char *text,
                                    const char *source,
                                    char **name_out,
                                    json_t **options_out,
                                    struct err *err)
{
    AUTO_YAML struct yaml_node *root = NULL;
    struct spec_faults faults = { .len = 0 };
    const struct spec_reader r = { .source = source,
                                   .text = str_from(text),
                                   .faults = &faults };
    if (yaml_parse(text, strlen(text), source, &root, err) != ERR_OK) {
        return err->code;
    }
    struct spec_map file = spec_map(spec_item(&r, root, NULL));
    struct sweep_spec named = { .name = NULL };
    spec_read_name(&(struct spec_context){ .map = &file }, &named);
    *name_out = named.name;
    *options_out = table_options_read(spec_get(file.item, "table"));
    return spec_faults_first(&faults, err);
}

void spec_read_table(struct spec_item item, struct sweep_spec *spec)
{
    AUTO_JSON json_t *options = table_options_read(item);
    spec->table = options != NULL ? json_dump_line(options) : NULL;
}

void spec_print_table(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->table != NULL) {
        strbuf_addf(out, "table: %s\n", spec->table);
    }
}
