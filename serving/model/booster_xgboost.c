/* SPDX-License-Identifier: Apache-2.0 */
/* booster_xgboost.c – reads XGBoost's JSON, UBJSON and legacy binary files, except for
 * their trees. */
#include <math.h>

#include "base/json_view.h"
#include "serving/model/booster.h"
#include "serving/model/internal.h"

/* Versions as in struct booster. */
#define VERSION_BASELINE 107
#define VERSION_VECTORS  301 /* base_score became a vector, which older ones misread */
#define VERSION_UNKNOWN  400

/* The legacy format: "binf" (optional), a struct, the objective's name and the
 * booster's name. Strings follow their 64-bit length, and numbers are little-endian. */
#define LEGACY_STRUCT_BYTES 136u
#define LEGACY_NUM_FEATURE  4u
#define LEGACY_NUM_CLASS    8u

static const char *const boosters[] = { "gbtree", "dart", "gblinear" };

static enum err_code malformed(const char *part, struct err *err)
{
    return err_set(err, ERR_UNSUPPORTED,
                   "the file's '%s' is missing or has an unknown form", part);
}

/* ---- JSON in place; an absent value is the empty view ---- */

/* A string's content with its escapes; any other value unchanged. */
static struct str unquoted(struct str value)
{
    return str_at(value, 0) == '"' ? str_sub(value, 1, value.len - 2) : value;
}

static struct json_items items_of(struct str value, char bracket)
{
    return json_items(str_at(value, 0) == bracket ? value : STR_LIT("[]"));
}

static struct str member(struct str object, const char *name)
{
    struct json_items items = items_of(object, '{');
    struct str key;
    struct str value;
    while (json_items_next(&items, &key, &value)) {
        if (str_eq_c(unquoted(key), name)) {
            return value;
        }
    }
    return (struct str){};
}

static struct str first_item(struct str array)
{
    struct json_items items = items_of(array, '[');
    struct str item;
    return json_items_next(&items, NULL, &item) ? item : (struct str){};
}

/* XGBoost writes its numbers as strings. */
static int64_t integer_or(struct str value, int64_t otherwise)
{
    int64_t integer = 0;
    return num_parse_i64(unquoted(value), &integer) == ERR_OK ? integer : otherwise;
}

/* known: comma-separated. */
static enum err_code check_keys(struct str object, const char *known, struct err *err)
{
    struct json_items items = items_of(object, '{');
    struct str key;
    struct str value;
    while (json_items_next(&items, &key, &value)) {
        AUTO_FREE char *name = mem_strndup(key.ptr + 1, key.len - 2);
        if (!str_list_has(str_from(known), ',', name)) {
            return err_set(err, ERR_UNSUPPORTED, "the file has the unknown key '%s'",
                           name);
        }
    }
    return ERR_OK;
}

/* ---- attributes ---- */

/* Up to 1.2 the attribute names the class instead of the estimator's type. */
static enum booster_class estimator_of(struct str meta)
{
    struct str type = unquoted(member(meta, "_estimator_type"));
    type = type.len > 0 ? type : unquoted(member(meta, "type"));
    return str_ends(type, STR_LIT("lassifier"))  ? BOOSTER_CLASSIFIER
           : str_ends(type, STR_LIT("egressor")) ? BOOSTER_REGRESSOR
           : str_ends(type, STR_LIT("anker"))    ? BOOSTER_RANKER
                                                 : BOOSTER_PLAIN;
}

/* The attribute `scikit_learn`. In 1.x it holds all of the estimator's fields. */
static enum err_code
read_estimator(struct str text, struct booster *out, struct err *err)
{
    struct str meta;
    struct str label;
    if (json_view_check(text, &meta, NULL) != ERR_OK) {
        return malformed("scikit_learn", err);
    }
    out->estimator = estimator_of(meta);
    struct str missing = member(meta, "missing");
    if (out->estimator == BOOSTER_PLAIN
        || (missing.len > 0 && !str_eq_c(missing, "null")
            && num_parse_f64_ext(missing, &out->missing) != ERR_OK)) {
        return malformed("scikit_learn", err);
    }
    struct json_items labels = items_of(member(member(meta, "_le"), "classes_"), '[');
    while (json_items_next(&labels, NULL, &label)) {
        struct strbuf line = STRBUF_INIT(SIZE_MAX / 2);
        json_view_copy(label, STR_LIT("null"), &line);
        vec_push(&out->labels, strbuf_take(&line));
    }
    return out->version < 200
               ? ERR_OK
               : check_keys(meta, "_estimator_type,n_classes_,classes_,missing", err);
}

/* Each is empty if the file lacks it. */
static enum err_code read_attributes(struct str best_iteration,
                                     struct str estimator,
                                     struct booster *out,
                                     struct err *err)
{
    int64_t best = integer_or(best_iteration, -1);
    if (best_iteration.len > 0 && (best < 0 || best >= INT32_MAX)) {
        return malformed("best_iteration", err);
    }
    out->best_rounds = best + 1;
    return estimator.len > 0 ? read_estimator(estimator, out, err) : ERR_OK;
}

static enum err_code add_features(int64_t count, struct booster *out, struct err *err)
{
    if (count <= 0 || (uint64_t)count > BOOSTER_FEATURES_MAX) {
        return malformed("num_feature", err);
    }
    for (int64_t i = 0; i < count; i++) {
        vec_push(&out->features, (struct feature){ .name = NULL });
    }
    return ERR_OK;
}

/* ---- JSON and UBJSON ---- */

static enum err_code read_names(struct str list, struct booster *out, struct err *err)
{
    AUTO_STRBUF struct strbuf room = STRBUF_INIT(SIZE_MAX / 2);
    struct json_items items = items_of(list, '[');
    struct str item;
    size_t count = 0;
    while (json_items_next(&items, NULL, &item)) {
        if (count == out->features.len || item.ptr[0] != '"') {
            return malformed("feature_names", err);
        }
        struct str name = json_view_string(item, &room);
        out->features.ptr[count++].name = mem_strndup(name.ptr, name.len);
    }
    return count == 0 || count == out->features.len ? ERR_OK
                                                    : malformed("feature_names", err);
}

static enum err_code read_types(struct str list, struct booster *out, struct err *err)
{
    static const char *const types[] = { "c", "float", "i", "int", "q" };
    struct json_items items = items_of(list, '[');
    struct str item;
    for (size_t i = 0; json_items_next(&items, NULL, &item); i++) {
        if (i == out->features.len
            || !str_is_one_of(unquoted(item), types, ARRAY_LEN(types))) {
            return malformed("feature_types", err);
        }
        out->features.ptr[i].is_categorical = str_eq_c(unquoted(item), "c");
    }
    return ERR_OK;
}

static enum err_code
read_trees(struct str booster, struct booster *out, struct err *err)
{
    struct str name = unquoted(member(booster, "name"));
    if (!str_is_one_of(name, boosters, ARRAY_LEN(boosters))) {
        return malformed("gradient_booster", err);
    }
    out->is_linear = str_eq_c(name, "gblinear");
    struct str inner = member(booster, "gbtree"); /* dart wraps one */
    struct str model = member(inner.len > 0 ? inner : booster, "model");
    if (first_item(member(member(model, "cats"), "enc")).len > 0) {
        return err_set(err, ERR_UNSUPPORTED,
                       "the file stores categories, which XGBoost recodes in Python");
    }
    struct str tree = member(first_item(member(model, "trees")), "tree_param");
    bool has_vector_leaves = integer_or(member(tree, "size_leaf_vector"), 0) > 1;
    if (out->version > VERSION_BASELINE && out->version < VERSION_VECTORS
        && !has_vector_leaves) {
        out->version = VERSION_BASELINE;
    }
    return ERR_OK;
}

static enum err_code read_version(struct str list, struct booster *out, struct err *err)
{
    struct json_items items = items_of(list, '[');
    struct str item;
    for (size_t i = 0; i < 2; i++) {
        int64_t part = json_items_next(&items, NULL, &item) ? integer_or(item, -1) : -1;
        if (part < 0 || part > 99) {
            return malformed("version", err);
        }
        out->version = out->version * 100 + part;
    }
    return out->version < VERSION_UNKNOWN
               ? ERR_OK
               : err_set(err, ERR_UNSUPPORTED, "the file is from XGBoost 4 or later");
}

static enum err_code
read_learner(struct str learner, struct booster *out, struct err *err)
{
    AUTO_STRBUF struct strbuf room = STRBUF_INIT(SIZE_MAX / 2);
    struct str shape = member(learner, "learner_model_param");
    struct str attributes = member(learner, "attributes");
    struct str meta = member(attributes, "scikit_learn");
    meta = str_at(meta, 0) == '"' ? json_view_string(meta, &room) : meta;
    out->classes = integer_or(member(shape, "num_class"), 0);
    out->is_softmax =
        str_eq_c(member(member(learner, "objective"), "name"), "\"multi:softmax\"");
    enum err_code code =
        add_features(integer_or(member(shape, "num_feature"), 0), out, err);
    if (code == ERR_OK) {
        code = read_attributes(member(attributes, "best_iteration"), meta, out, err);
    }
    if (code == ERR_OK) {
        code = read_names(member(learner, "feature_names"), out, err);
    }
    if (code == ERR_OK) {
        code = read_types(member(learner, "feature_types"), out, err);
    }
    return code == ERR_OK ? read_trees(member(learner, "gradient_booster"), out, err)
                          : code;
}

static enum err_code read_json(struct str text, struct booster *out, struct err *err)
{
    struct str root;
    struct err why = {};
    if (json_view_check(text, &root, &why) != ERR_OK) {
        return err_set(err, ERR_CORRUPT, "the file is not valid JSON: %s", why.msg);
    }
    struct str learner = member(root, "learner");
    enum err_code code = check_keys(root, "learner,version", err);
    if (code == ERR_OK) {
        code = check_keys(learner,
                          "attributes,feature_names,feature_types,gradient_booster,"
                          "learner_model_param,objective",
                          err);
    }
    if (code == ERR_OK) {
        code = read_version(member(root, "version"), out, err);
    }
    return code == ERR_OK ? read_learner(learner, out, err) : code;
}

/* ---- the legacy format, which stores neither names nor categories ---- */

static uint64_t little_endian(struct str bytes, size_t at, size_t size)
{
    uint64_t value = 0;
    for (size_t i = size; i > 0; i--) {
        value = value << 8 | (uint8_t)str_at(bytes, at + i - 1);
    }
    return value;
}

static struct str legacy_string(struct str bytes, size_t at)
{
    uint64_t len = little_endian(bytes, at, sizeof len);
    return len < bytes.len ? str_sub(bytes, at + sizeof len, (size_t)len)
                           : (struct str){};
}

static struct str legacy_body(struct str file)
{
    return str_sub(file, str_starts(file, STR_LIT("binf")) ? 4 : 0, file.len);
}

static struct str legacy_booster(struct str body)
{
    struct str objective = legacy_string(body, LEGACY_STRUCT_BYTES);
    return legacy_string(body, LEGACY_STRUCT_BYTES + sizeof(uint64_t) + objective.len);
}

/* Attributes follow the trees. A key with its length does not occur in them by chance.
 */
static struct str legacy_attribute(struct str body, const char *key)
{
    char needle[32] = { (char)strlen(key) };
    size_t len = sizeof(uint64_t) + strlen(key);
    memcpy(needle + sizeof(uint64_t), key, strlen(key) + 1);
    return legacy_string(body, str_find(body, str_from_n(needle, len)) + len);
}

bool booster_is_legacy_xgboost(struct str head)
{
    return str_is_one_of(legacy_booster(legacy_body(head)), boosters,
                         ARRAY_LEN(boosters));
}

static enum err_code read_legacy(struct str body, struct booster *out, struct err *err)
{
    out->classes = (int64_t)little_endian(body, LEGACY_NUM_CLASS, 4);
    out->is_linear = str_eq_c(legacy_booster(body), "gblinear");
    out->is_softmax =
        str_eq_c(legacy_string(body, LEGACY_STRUCT_BYTES), "multi:softmax");
    enum err_code code =
        add_features((int64_t)little_endian(body, LEGACY_NUM_FEATURE, 4), out, err);
    return code == ERR_OK
               ? read_attributes(legacy_attribute(body, "best_iteration"),
                                 legacy_attribute(body, "scikit_learn"), out, err)
               : code;
}

enum err_code
booster_read_xgboost(struct str file, struct booster *out, struct err *err)
{
    AUTO_STRBUF struct strbuf outline = STRBUF_INIT(SIZE_MAX / 2);
    if (booster_is_legacy_xgboost(file)) {
        return read_legacy(legacy_body(file), out, err);
    }
    if (str_at(str_trim(file), 0) != '{') {
        return err_set(err, ERR_UNSUPPORTED, "the file has an unknown format");
    }
    if (!str_starts(file, STR_LIT("{L"))) {
        return read_json(file, out, err);
    }
    return ubjson_outline(file, &outline)
               ? read_json(strbuf_str(&outline), out, err)
               : err_set(err, ERR_CORRUPT, "the file is truncated or not valid UBJSON");
}
