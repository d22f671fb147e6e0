/* SPDX-License-Identifier: Apache-2.0 */
/* mlmodel.c – parses the flavors and the signature of an MLmodel file. A signature
 * may be JSON in strings, as MLflow writes it, or plain YAML. */
#include "serving/model/model.h"

#include "base/plain_text.h"
#include "base/yaml.h"

static const struct {
    const char *name;
    const char *data; /* the key that names its files; NULL: none */
    const char *class_name;
    const char *release;
} flavours[MODEL_KIND_NR] = {
    [MODEL_COMMAND] = { "command", NULL, NULL, NULL },
    [MODEL_PYTHON] = { "python_function", "data", NULL, NULL },
    [MODEL_XGBOOST] = { "xgboost", "data", "model_class", "xgb_version" },
    [MODEL_LIGHTGBM] = { "lightgbm", "data", "model_class", "lgb_version" },
    [MODEL_CATBOOST] = { "catboost", "data", "model_type", "catboost_version" },
};

/* Parser state. */
struct source {
    const char *name;
    struct err *err;
};

void mlmodel_fini(struct mlmodel *model)
{
    for (size_t i = 0; i < MODEL_KIND_NR; i++) {
        mem_free(model->data[i]);
    }
    mem_free(model->run);
    mem_free(model->loader);
    mem_free(model->code);
    mem_free(model->class_name);
    mem_free(model->release);
    mem_free(model->categories);
    mem_free(model->unknown);
    mem_free(model->example);
    signature_destroy(model->signature);
    signature_destroy(model->outputs);
    *model = (struct mlmodel){ .run = NULL };
}

/* As yaml_get, but `map` may be NULL. */
static const struct yaml_node *part_of(const struct yaml_node *map, const char *key)
{
    return map != NULL ? yaml_get(map, key) : NULL;
}

/* ---- scalars ---- */

/* An owned text; *out stays NULL when the key is absent or null. */
static enum err_code opt_text(const struct source *source,
                              const struct yaml_node *map,
                              const char *key,
                              char **out)
{
    const struct yaml_node *node = part_of(map, key);
    if (node == NULL
        || (node->kind == YAML_SCALAR && yaml_scalar_kind(node) == YAML_NULL)) {
        return ERR_OK;
    }
    if (node->kind != YAML_SCALAR) {
        return yaml_err(source->err, source->name, node, "'%s' must be a string", key);
    }
    *out = mem_strdup(node->text);
    return ERR_OK;
}

/* The same for a path inside the model's directory. */
static enum err_code opt_path(const struct source *source,
                              const struct yaml_node *map,
                              const char *key,
                              char **out)
{
    enum err_code code = opt_text(source, map, key, out);
    if (code == ERR_OK && *out != NULL && !str_is_inner_path(str_from(*out))) {
        return yaml_err(source->err, source->name, yaml_get(map, key),
                        "'%s' must be a path inside the model's directory", key);
    }
    return code;
}

/* ---- signature ---- */

static json_t *scalar_json(const struct yaml_node *node)
{
    int64_t whole = 0;
    double real = 0;
    bool truth = false;
    switch (yaml_scalar_kind(node)) {
    case YAML_NULL:
        return json_null();
    case YAML_BOOL:
        return yaml_as_bool(node, &truth) == ERR_OK ? json_boolean(truth) : NULL;
    case YAML_INT:
        return yaml_as_i64(node, &whole) == ERR_OK ? json_integer(whole) : NULL;
    case YAML_FLOAT:
        return yaml_as_f64(node, &real) == ERR_OK ? json_f64(real) : NULL;
    case YAML_STR:
        return json_string(node->text);
    case YAML_SCALAR_KIND_NR:
        break;
    }
    UNREACHABLE();
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as YAML may be */
static json_t *node_json(const struct yaml_node *node)
{
    if (node->kind == YAML_SCALAR) {
        json_t *value = scalar_json(node);
        return value != NULL ? value : json_utf8(node->text);
    }
    json_t *out = node->kind == YAML_MAP ? json_object() : json_array();
    for (size_t i = 0; i < node->len; i++) {
        if (node->kind == YAML_MAP) {
            json_put(out, node->keys[i]->text, node_json(node->items[i]));
        } else {
            json_push(out, node_json(node->items[i]));
        }
    }
    return out;
}

/* inputs or params; *out stays NULL when there are none. */
static enum err_code read_part(const struct source *source,
                               const struct yaml_node *signature,
                               const char *key,
                               json_t **out)
{
    const struct yaml_node *node = part_of(signature, key);
    if (node == NULL) {
        return ERR_OK;
    }
    struct err why = {};
    AUTO_JSON json_t *value = NULL;
    if (node->kind == YAML_SCALAR && yaml_scalar_kind(node) == YAML_STR) {
        if (json_parse(node->text, node->text_len, &value, &why) != ERR_OK) {
            return yaml_err(source->err, source->name, node,
                            "signature: '%s' is not valid JSON: %s", key, why.msg);
        }
    } else {
        value = node_json(node);
    }
    if (!json_is_array(value) && !json_is_null(value)) {
        return yaml_err(source->err, source->name, node,
                        "signature: '%s' must be a list", key);
    }
    *out = json_is_array(value) ? mem_take(&value) : NULL;
    return ERR_OK;
}

/* Outputs only serve to detect stray lines, so a model runs even if they are
 * invalid. */
static void read_outputs(const struct source *source,
                         const struct yaml_node *signature,
                         struct mlmodel *out)
{
    struct err ignored = {};
    const struct source quiet = { .name = source->name, .err = &ignored };
    AUTO_JSON json_t *outputs = NULL;
    if (read_part(&quiet, signature, "outputs", &outputs) == ERR_OK) {
        IGNORE_ERR(signature_read(outputs, NULL, &out->outputs, &ignored), "see above");
    }
}

/* MLflow marks a pydantic field with a default as required, and lets pydantic decide.
 * The depth is that of the signature, which its parser limits. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static void allow_defaults(struct field *field)
{
    for (size_t i = 0; i < field->parts_len; i++) {
        field->parts[i].required &= field->type != FIELD_OBJECT;
        allow_defaults(&field->parts[i]);
    }
}

static enum err_code read_signature(const struct source *source,
                                    const struct yaml_node *root,
                                    struct mlmodel *out)
{
    const struct yaml_node *node = yaml_get(root, "signature");
    AUTO_JSON json_t *inputs = NULL;
    AUTO_JSON json_t *params = NULL;
    enum err_code code = read_part(source, node, "inputs", &inputs);
    if (code == ERR_OK) {
        code = read_part(source, node, "params", &params);
    }
    if (code != ERR_OK) {
        return code;
    }
    struct err why = {};
    if (signature_read(inputs, params, &out->signature, &why) != ERR_OK) {
        return yaml_err(source->err, source->name, node, "signature: %s", why.msg);
    }
    if (out->has[MODEL_COMMAND]) {
        read_outputs(source, node, out);
    }
    const struct yaml_node *hinted = yaml_get(root, "is_signature_from_type_hint");
    bool truth = false;
    if (out->signature != NULL && hinted != NULL
        && yaml_as_bool(hinted, &truth) == ERR_OK) {
        out->signature->hinted = truth;
        for (size_t i = 0; truth && i < out->signature->columns_len; i++) {
            allow_defaults(&out->signature->columns[i]);
        }
    }
    return ERR_OK;
}

/* ---- flavours ---- */

static enum err_code read_command(const struct source *source,
                                  const struct yaml_node *flavour,
                                  struct mlmodel *out)
{
    AUTO_FREE char *rows = NULL;
    enum err_code code = opt_text(source, flavour, "run", &out->run);
    if (code == ERR_OK) {
        code = opt_text(source, flavour, "rows", &rows);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (out->run == NULL || str_trim(str_from(out->run)).len == 0) {
        return yaml_err(
            source->err, source->name, flavour,
            "flavor 'command': 'run' must specify the command that runs the model");
    }
    const char *format = rows != NULL ? rows : "json";
    out->row_ids = str_starts(str_from(format), STR_LIT("id+"));
    format += out->row_ids ? strlen("id+") : 0;
    out->csv = strcmp(format, "csv") == 0;
    if (!out->csv && strcmp(format, "json") != 0) {
        return yaml_err(
            source->err, source->name, yaml_get(flavour, "rows"),
            "flavor 'command': 'rows' must be json or csv, or id+json or id+csv");
    }
    return ERR_OK;
}

static enum err_code read_python(const struct source *source,
                                 const struct yaml_node *flavour,
                                 struct mlmodel *out)
{
    enum err_code code = opt_text(source, flavour, "loader_module", &out->loader);
    if (code == ERR_OK && out->data[MODEL_PYTHON] == NULL) {
        code = opt_path(source, flavour, "model_path", &out->data[MODEL_PYTHON]);
    }
    return code == ERR_OK ? opt_path(source, flavour, "code", &out->code) : code;
}

/* Some libraries' models are saved as pickles, which only python reads. */
static bool is_pickle(const char *path)
{
    return path != NULL
           && (str_ends(str_from(path), STR_LIT(".pkl"))
               || str_ends(str_from(path), STR_LIT(".skops")));
}

/* Reads the first library flavor that is present. */
static enum err_code read_origin(const struct source *source,
                                 const struct yaml_node *flavour,
                                 size_t kind,
                                 struct mlmodel *out)
{
    enum err_code code = ERR_OK;
    if (flavours[kind].class_name != NULL && out->class_name == NULL) {
        code = opt_text(source, flavour, flavours[kind].class_name, &out->class_name);
    }
    if (code == ERR_OK && flavours[kind].release != NULL && out->release == NULL) {
        code = opt_text(source, flavour, flavours[kind].release, &out->release);
    }
    return code;
}

static enum err_code read_flavours(const struct source *source,
                                   const struct yaml_node *root,
                                   struct mlmodel *out)
{
    const struct yaml_node *map = yaml_get(root, "flavors");
    bool any = false;
    for (size_t kind = 0; kind < MODEL_KIND_NR; kind++) {
        const struct yaml_node *flavour = part_of(map, flavours[kind].name);
        if (flavour == NULL) {
            continue;
        }
        enum err_code code = ERR_OK;
        if (flavours[kind].data != NULL) {
            code = opt_path(source, flavour, flavours[kind].data, &out->data[kind]);
        }
        if (code == ERR_OK) {
            code = read_origin(source, flavour, kind, out);
        }
        if (code == ERR_OK && kind == MODEL_COMMAND) {
            code = read_command(source, flavour, out);
        }
        if (code == ERR_OK && kind == MODEL_PYTHON) {
            code = read_python(source, flavour, out);
        }
        if (code != ERR_OK) {
            return code;
        }
        out->has[kind] = kind == MODEL_COMMAND || kind == MODEL_PYTHON
                         || (out->data[kind] != NULL && !is_pickle(out->data[kind]));
        any = any || out->has[kind];
    }
    if (any) {
        return ERR_OK;
    }
    return err_set(source->err, map == NULL ? ERR_INVALID : ERR_UNSUPPORTED,
                   map == NULL || map->len == 0
                       ? "%s: 'flavors' is missing; it specifies how to run the model"
                       : "%s: no supported flavor; expected python_function, command, "
                         "xgboost, lightgbm or catboost",
                   source->name);
}

/* ---- models of XGBoost, LightGBM and CatBoost ---- */

/* The first key of a flavor that might change how MLflow loads or calls the model. */
static const char *unknown_key(const struct yaml_node *flavour)
{
    static const char *const known[] = {
        "code",
        "data",
        "env",
        "lgb_version",
        "loader_module",
        "model_class",
        "model_format",
        "python_version",
        "serialization_format",
        "skops_trusted_types",
        "xgb_version",
    };
    for (size_t i = 0; flavour != NULL && flavour->kind == YAML_MAP && i < flavour->len;
         i++) {
        if (!text_is_one_of(flavour->keys[i]->text, known, ARRAY_LEN(known))) {
            return flavour->keys[i]->text;
        }
    }
    return NULL;
}

/* Metadata is free-form, so `categories` of another shape is the user's own. */
static char *read_categories(const struct yaml_node *root)
{
    const struct yaml_node *map = part_of(yaml_get(root, "metadata"), "categories");
    if (map == NULL || map->kind != YAML_MAP || map->len == 0) {
        return NULL;
    }
    for (size_t i = 0; i < map->len; i++) {
        const struct yaml_node *list = map->items[i];
        if (list->kind != YAML_SEQ) {
            return NULL;
        }
        for (size_t k = 0; k < list->len; k++) {
            AUTO_JSON json_t *value = list->items[k]->kind == YAML_SCALAR
                                          ? scalar_json(list->items[k])
                                          : NULL;
            if (value == NULL) {
                return NULL;
            }
        }
    }
    AUTO_JSON json_t *categories = node_json(map);
    return json_dump_line(categories);
}

static void read_library(const struct yaml_node *root, struct mlmodel *out)
{
    const struct yaml_node *map = yaml_get(root, "flavors");
    const struct yaml_node *python = part_of(map, flavours[MODEL_PYTHON].name);
    enum model_kind kind = mlmodel_library(out);
    if (kind == MODEL_PYTHON) {
        return;
    }
    out->unknown = mem_strdup(
        text_or(unknown_key(python), unknown_key(part_of(map, flavours[kind].name))));
    /* MLflow always adds versions, and a handwritten file needs no python_function.
     * Homes hold files that earlier releases generated, so there is no marker. */
    const char *class_name = text_or(out->class_name, "CatBoost");
    bool is_generic = strcmp(class_name, "CatBoost") == 0
                      || str_ends(str_from(class_name), STR_LIT(".Booster"));
    out->is_single_file = is_generic && python != NULL && python->len == 2
                          && out->release == NULL
                          && yaml_get(root, "mlflow_version") == NULL
                          && yaml_get(root, "signature") == NULL;
}

enum model_kind mlmodel_library(const struct mlmodel *model)
{
    for (enum model_kind kind = MODEL_XGBOOST; kind < MODEL_KIND_NR; kind++) {
        if (model->has[kind]) {
            return kind;
        }
    }
    return MODEL_PYTHON;
}

/* CSV has one header for all requests. */
static enum err_code check_csv(const struct source *source, const struct mlmodel *model)
{
    const struct signature *signature = model->signature;
    return model->csv
                   && (signature == NULL || signature->columns_len == 0
                       || signature->columns[0].name == NULL)
               ? err_set(source->err, ERR_INVALID,
                         "%s: 'rows: %scsv' needs a signature with column names for "
                         "the CSV header",
                         source->name, model->row_ids ? "id+" : "")
               : ERR_OK;
}

static enum err_code read_root(const struct source *source,
                               const struct yaml_node *root,
                               struct mlmodel *out)
{
    enum err_code code = read_flavours(source, root, out);
    if (code == ERR_OK) {
        read_library(root, out);
        out->categories = read_categories(root);
        code = read_signature(source, root, out);
    }
    if (code == ERR_OK) {
        code = check_csv(source, out);
    }
    if (code == ERR_OK) {
        code = opt_path(source, yaml_get(root, "saved_input_example_info"),
                        "serving_input_path", &out->example);
    }
    return code;
}

static enum err_code parse_yaml(struct str text,
                                const char *source_name,
                                struct yaml_node **out,
                                struct err *err)
{
    AUTO_STRBUF struct strbuf plain = STRBUF_INIT(YAML_BYTES_MAX);
    strbuf_add_str(&plain, text);
    enum err_code code = plain_text(&plain);
    if (code != ERR_OK) {
        return err_set(err, code, "%s: %s", source_name,
                       code == ERR_TOOBIG ? "too big" : "invalid UTF-16");
    }
    return yaml_parse_aliases(strbuf_cstr(&plain), plain.len, source_name, out, err);
}

enum err_code mlmodel_parse(struct str text,
                            const char *source_name,
                            struct mlmodel *out,
                            struct err *err)
{
    const struct source source = { .name = source_name, .err = err };
    AUTO_YAML struct yaml_node *root = NULL;
    enum err_code code = parse_yaml(text, source_name, &root, err);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    code = read_root(&source, root, &model);
    if (code == ERR_OK) {
        *out = model;
        model = (struct mlmodel){ .run = NULL };
    }
    return code;
}

char *mlmodel_with_base_class(const struct mlmodel *model, struct str text)
{
    AUTO_YAML struct yaml_node *root = NULL;
    enum model_kind kind = mlmodel_library(model);
    bool file_decides =
        model->is_single_file || (model->class_name == NULL && model->release == NULL);
    if ((kind != MODEL_XGBOOST && kind != MODEL_CATBOOST) || !file_decides
        || parse_yaml(text, MLMODEL_FILE, &root, NULL) != ERR_OK) {
        return NULL;
    }
    AUTO_JSON json_t *json = node_json(root);
    json_put_str(json_object_get(json_object_get(json, "flavors"), flavours[kind].name),
                 flavours[kind].class_name,
                 kind == MODEL_XGBOOST ? "xgboost.core.Booster" : "CatBoost");
    /* With this key, read_library does not take it for a generated file. */
    if (json_object_get(json, "signature") == NULL) {
        json_put(json, "signature", json_null());
    }
    return json_dump_line(json); /* which YAML reads, too */
}
