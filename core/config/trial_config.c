/* SPDX-License-Identifier: Apache-2.0 */
/* trial_config.c – turns a point into the changes of a config file, and into W&B's
 * files. */
#include "core/config/config.h"

#include <math.h>
#include <string.h>

#include "base/num.h"
#include "core/config/config_literal.h"
#include "core/config/config_values.h"
#include "core/spec/spec_continue.h"

void config_changes_fini(struct config_changes *changes)
{
    for (size_t i = 0; i < changes->list.len; i++) {
        mem_free(changes->list.ptr[i].name);
        mem_free(changes->list.ptr[i].value);
    }
    vec_fini(&changes->list);
}

static void add_change(struct config_changes *changes,
                       const char *name,
                       struct strbuf *value,
                       enum config_missing missing)
{
    struct config_change change = { mem_strdup(name), strbuf_take(value), missing };
    vec_push(&changes->list, change);
}

static void add_param(struct config_changes *changes,
                      const struct space *space,
                      size_t i,
                      const double *x,
                      enum config_missing missing)
{
    struct strbuf value = STRBUF_INIT(SIZE_MAX / 2);
    double v = space_at(space, i, x);
    if (!isnan(v)) {
        value_print_config(space_value(space, i, v), &value);
        add_change(changes, space->params[i].name, &value, missing);
    }
}

/* The sweep file passes the parameter on by its name, so it reaches the program even if
 * the config file has no such key. Of a second stage, its source's file may have. */
static bool is_named(const struct sweep_spec *spec, size_t param)
{
    return spec_is_second_stage(spec) || space_is_operand(spec->space, param)
           || (spec->command != NULL && command_uses_param(spec->command, param))
           || config_entries_use_param(&spec->config->set, param)
           || (spec->wandb != NULL
               && config_entries_use_param(&spec->wandb->config, param));
}

static enum config_missing
missing_of(const struct config_spec *config, const char *name, bool optional)
{
    return config_spec_is_new(config, name) ? CONFIG_MISSING_ADDED
           : optional                       ? CONFIG_MISSING_SKIPPED
                                            : CONFIG_MISSING_FAILS;
}

void trial_config_changes(const struct sweep_spec *spec,
                          const double *x,
                          const struct command_setting *setting,
                          struct config_changes *changes)
{
    const struct config_spec *config = spec->config;
    for (size_t i = 0; i < space_len_all(spec->space); i++) {
        const char *name = spec->space->params[i].name;
        if (!config_entries_have(&config->set, name)) {
            add_param(changes, spec->space, i, x,
                      missing_of(config, name, is_named(spec, i)));
        }
    }
    for (size_t i = 0; i < config->set.list.len; i++) {
        const struct config_entry *entry = &config->set.list.ptr[i];
        struct strbuf value = STRBUF_INIT(SIZE_MAX / 2);
        if (value_template_expand(entry->value, spec->space, x, setting, &value)) {
            add_change(changes, entry->name, &value,
                       missing_of(config, entry->name, false));
        }
    }
}

enum err_code trial_config_merge(const char *path,
                                 struct str base,
                                 const struct config_changes *changes,
                                 struct strbuf *out,
                                 struct err *err)
{
    AUTO_CONFIG_FILE struct config_file file = {};
    enum err_code code = config_file_open(&file, path, base, err);
    if (code == ERR_OK) {
        code = config_merge(&file, changes->list.ptr, changes->list.len, err);
    }
    if (code == ERR_OK) {
        config_file_encode(&file, out);
    }
    return code;
}

/* Equal values give the same text, however the file or config_merge spells them. */
static void print_scalar(const struct doc_node *node, struct strbuf *out)
{
    struct str text = { node->text, node->text_len };
    double number = 0;
    if (node->plain && strpbrk(node->text, ".eE") != NULL
        && num_parse_f64(text, &number) == ERR_OK) {
        strbuf_addf(out, "float %a", number);
    } else if (node->plain && str_list_has(STR_LIT("True False"), ' ', node->text)) {
        strbuf_adds(out, node->text[0] == 'T' ? "true" : "false");
    } else if (config_node_is_null(node)) {
        strbuf_adds(out, "null");
    } else if (node->plain && strpbrk(node->text, "/ \n") == NULL) {
        strbuf_add_str(out, text);
    } else {
        config_literal_string(text, LITERAL_YAML_PLAIN, out);
    }
}

bool config_values_print(const struct sweep_spec *spec,
                         struct str base,
                         struct strbuf *out)
{
    AUTO_CONFIG_CHANGES struct config_changes changes = {};
    AUTO_CONFIG_FILE struct config_file file = {};
    struct err ignored = {};
    for (size_t i = 0; i < space_len_all(spec->space); i++) {
        const struct param *param = &spec->space->params[i];
        struct strbuf value = STRBUF_INIT(SIZE_MAX / 2);
        /* Trials in which it is inactive get the value of the base file. */
        if (space_condition(spec->space, i) != NULL
            || config_entries_have(&spec->config->set, param->name)) {
            continue;
        }
        if (param->low < param->high) {
            strbuf_adds(&value, "0");
        } else {
            value_print_config(space_value(spec->space, i, param->low), &value);
        }
        add_change(&changes, param->name, &value,
                   missing_of(spec->config, param->name, is_named(spec, i)));
    }
    if (config_file_open(&file, spec->config->path, base, &ignored) != ERR_OK
        || config_merge(&file, changes.list.ptr, changes.list.len, &ignored)
               != ERR_OK) {
        return false;
    }
    for (uint32_t i = 0; i < file.doc.nodes.len; i++) {
        const struct doc_node *node = &file.doc.nodes.ptr[i];
        strbuf_addf(out, "\n%d %u %u %s ", (int)node->kind, node->len,
                    document_resolve(&file.doc, i), text_or(node->full_tag, ""));
        if (node->kind == DOC_SCALAR) {
            print_scalar(node, out);
        }
    }
    return true;
}

static void wandb_values(const struct sweep_spec *spec,
                         const double *x,
                         const struct command_setting *setting,
                         struct config_changes *values)
{
    if (spec->wandb == NULL || !spec->wandb->has_config) {
        for (size_t i = 0; i < space_len_all(spec->space); i++) {
            add_param(values, spec->space, i, x, CONFIG_MISSING_ADDED);
        }
        return;
    }
    for (size_t i = 0; i < spec->wandb->config.list.len; i++) {
        const struct config_entry *entry = &spec->wandb->config.list.ptr[i];
        struct strbuf value = STRBUF_INIT(SIZE_MAX / 2);
        if (value_template_expand(entry->value, spec->space, x, setting, &value)) {
            add_change(values, entry->name, &value, CONFIG_MISSING_ADDED);
        }
    }
}

void trial_config_wandb(const struct sweep_spec *spec,
                        const double *x,
                        const struct command_setting *setting,
                        struct strbuf *yaml,
                        struct strbuf *json)
{
    AUTO_CONFIG_CHANGES struct config_changes values = {};
    wandb_values(spec, x, setting, &values);
    strbuf_adds(yaml, "wandb_version: 1\n\n");
    strbuf_addc(json, '{');
    for (size_t i = 0; i < values.list.len; i++) {
        struct str name = str_from(values.list.ptr[i].name);
        struct str value = str_from(values.list.ptr[i].value);
        config_literal_string(name, LITERAL_YAML_PLAIN, yaml);
        strbuf_adds(yaml, ":\n  value: ");
        config_literal(value, LITERAL_YAML_PLAIN, yaml);
        strbuf_addc(yaml, '\n');
        strbuf_adds(json, i > 0 ? ", " : "");
        config_literal_string(name, LITERAL_JSON, json);
        strbuf_adds(json, ": ");
        config_literal(value, LITERAL_JSON, json);
    }
    strbuf_addc(json, '}');
}
