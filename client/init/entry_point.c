/* SPDX-License-Identifier: Apache-2.0 */
/* entry_point.c – reads parameters from an MLproject file or an xgboost
 * configuration. Neither file is validated here. */
#include "client/init/internal.h"

#include <stdio.h>

#include "core/metric_name.h"

/* ---- MLproject ---- */

static enum setting_type type_named(const struct yaml_node *node)
{
    static const char *const names[] = {
        "", "int", "float", "", "string", "path", "uri"
    };
    static const enum setting_type types[] = { SETTING_ANY, SETTING_INT, SETTING_FLOAT,
                                               SETTING_ANY, SETTING_ANY, SETTING_PATH,
                                               SETTING_PATH };
    for (size_t i = 0;
         node != NULL && node->kind == YAML_SCALAR && i < ARRAY_LEN(names); i++) {
        if (strcmp(names[i], node->text) == 0) {
            return types[i];
        }
    }
    return SETTING_ANY;
}

/* `lr: float` or `lr: {type: float, default: 0.1}`. */
static void
add_parameter(const char *name, const struct yaml_node *node, struct settings *out)
{
    const struct yaml_node *default_value = node_get(node, "default");
    const struct yaml_node *description = node_get(node, "description");
    struct setting setting = setting_named(out, str_from(name));
    setting.form = FORM_ENTRY;
    setting.type = type_named(node->kind == YAML_MAP ? node_get(node, "type") : node);
    if (default_value != NULL && default_value->kind == YAML_SCALAR) {
        setting_set_default(out, &setting, str_from(default_value->text));
    }
    if (description != NULL && description->kind == YAML_SCALAR) {
        setting.description = settings_keep(out, str_from(description->text));
    }
    if (setting.type == SETTING_FLOAT) {
        setting.untyped = true; /* MLflow documents no other type for integers */
    }
    setting.required = default_value == NULL;
    settings_add(out, &setting);
}

enum err_code mlproject_read(struct str text,
                             const char *source,
                             const char *entry,
                             struct settings *out,
                             struct strbuf *command,
                             struct err *err)
{
    struct yaml_node *AUTO_YAML root = NULL;
    enum err_code code = yaml_parse_aliases(text.ptr, text.len, source, &root, err);
    if (code != ERR_OK) {
        return code;
    }
    const struct yaml_node *point = node_get(node_get(root, "entry_points"), entry);
    if (point == NULL) {
        return err_set(err, ERR_NOTFOUND, "%s has no entry point '%s'", source, entry);
    }
    const struct yaml_node *parameters = node_get(point, "parameters");
    for (size_t i = 0;
         parameters != NULL && parameters->kind == YAML_MAP && i < parameters->len;
         i++) {
        add_parameter(parameters->keys[i]->text, parameters->items[i], out);
    }
    const struct yaml_node *line = node_get(point, "command");
    if (line != NULL && line->kind == YAML_SCALAR) {
        strbuf_adds(command, line->text);
    }
    for (size_t i = 0; i < out->list.len; i++) {
        char *AUTO_FREE placeholder = mem_printf("{%s", out->list.ptr[i].flag);
        if (!str_contains(strbuf_str(command), placeholder)) {
            out->list.ptr[i].excluded = "the entry point's command does not use it";
        }
    }
    return ERR_OK;
}

/* ---- xgboost ---- */

/* Defaults from xgboost's documentation, with commonly searched bounds. */
static const struct {
    const char *name;
    const char *default_value;
    double low, high;
    enum setting_type type;
    const char *description;
} xgboost_params[] = {
    { "eta", "0.3", 0.01, 1, SETTING_FLOAT, "learning rate" },
    { "max_depth", "6", 2, 10, SETTING_INT, "" },
    { "min_child_weight", "1", 0.1, 20, SETTING_FLOAT, "" },
    { "subsample", "1", 0.5, 1, SETTING_FLOAT, "" },
    { "colsample_bytree", "1", 0.3, 1, SETTING_FLOAT, "" },
    { "lambda", "1", 0.01, 20, SETTING_FLOAT, "L2 penalty" },
};

/* The default eval_metric of an xgboost objective. */
static const char *standard_metric(struct str objective)
{
    if (str_starts(objective, STR_LIT("multi:"))) {
        return "mlogloss";
    }
    if (str_starts(objective, STR_LIT("binary:"))) {
        return "logloss";
    }
    return str_starts(objective, STR_LIT("rank:")) ? "ndcg" : "rmse";
}

static void set_param(struct settings *out, struct str name, struct str value)
{
    for (size_t i = 0; i < ARRAY_LEN(xgboost_params); i++) {
        if (str_eq_c(name, xgboost_params[i].name)) {
            struct setting setting = setting_named(out, name);
            setting.form = FORM_PLAIN;
            setting.description = xgboost_params[i].description;
            setting.type = xgboost_params[i].type;
            setting.low = xgboost_params[i].low;
            setting.high = xgboost_params[i].high;
            setting_set_default(out, &setting, value);
            settings_add(out, &setting);
        }
    }
}

void xgboost_read(struct str config,
                  struct settings *out,
                  struct inferred_objective *objective)
{
    struct str line = {};
    struct str metric = {};
    struct str data = STR_LIT("train");
    struct pattern_match match;
    while (str_split_next(&config, '\n', &line)) {
        if (!find("^ *(?<name>[\\w\\[\\]-]+) *= *(?<value>[^#]*?) *(?:#.*)?\\r?$", line,
                  &match)) {
            continue;
        }
        struct str name = match.groups[0];
        if (str_eq_c(name, "eval_metric")) {
            metric = match.groups[1];
        } else if (str_eq_c(name, "objective") && metric.len == 0) {
            metric = str_from(standard_metric(match.groups[1]));
        } else if (str_starts(name, STR_LIT("eval["))) {
            data = str_sub(name, 5, name.len - 6);
        } else {
            set_param(out, name, match.groups[1]);
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(xgboost_params); i++) {
        set_param(out, str_from(xgboost_params[i].name),
                  str_from(xgboost_params[i].default_value));
    }
    bool known = false;
    metric = metric.len > 0 ? metric : STR_LIT("rmse");
    *objective = (struct inferred_objective){ .max = metric_is_max(metric, &known),
                                              .sure = !str_eq_c(data, "train"),
                                              .origin = ORIGIN_OUTPUT };
    (void)snprintf(objective->metric, sizeof objective->metric, "%.*s-%.*s",
                   STR_ARG(data), STR_ARG(metric));
}
