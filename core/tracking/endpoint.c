/* SPDX-License-Identifier: Apache-2.0 */
/* endpoint.c – the form of requests to MLflow's endpoints.
 * Owns one rule for each kind of field. Knows MLflow's limits and words. Does not know
 * HTTP, nor what exists in a store. */
#include "core/tracking/endpoint.h"

#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/json_reader.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/pattern.h"

/* Characters, as MLflow counts. */
#define EXPERIMENT_NAME_MAX      500
#define EXPERIMENT_TAG_VALUE_MAX 5000
#define REGISTRY_TAG_VALUE_MAX   100000
#define ALIAS_MAX                255
#define DATASET_NAME_MAX         500
#define DATASET_DIGEST_MAX       36
#define DATASET_SOURCE_MAX       65535
#define INPUT_TAG_KEY_MAX        255
#define INPUT_TAG_VALUE_MAX      500
/* Entries of one log-batch, beside BATCH_METRICS_MAX, and together. */
#define BATCH_PARAMS_MAX 100
#define BATCH_MAX        1000

/* Runs of one search. */
#define FOUND_RUNS_MAX 50000

/* ---- pieces ---- */

/* One field at hand: `value` is holder[name], "path.name" says where. */
struct arg {
    json_t *holder;
    const char *name;
    json_t *value;
    const char *path; /* "" or "tags[3]." */
    struct err *err;
};

typedef enum err_code (*arg_fn)(const struct arg *arg);

static enum err_code arg_missing(const struct arg *arg)
{
    return err_set(arg->err, ERR_INVALID,
                   "Missing value for required parameter '%s%s'.", arg->path,
                   arg->name);
}

/* As it was sent: 9.0 stays one. */
static char *arg_shown(const json_t *value)
{
    char *text = json_dump_line(value);
    if (json_is_real(value) && strpbrk(text, ".e") == NULL) {
        AUTO_FREE char *whole = text;
        return mem_printf("%s.0", whole);
    }
    return text;
}

static enum err_code arg_bad(const struct arg *arg, const char *why)
{
    AUTO_FREE char *value = arg_shown(arg->value);
    return err_set(arg->err, ERR_INVALID,
                   "Invalid value %.80s for parameter '%s%s' supplied%s%s.", value,
                   arg->path, arg->name, why[0] != '\0' ? ": " : "", why);
}

static void arg_put(const struct arg *arg, json_t *value)
{
    json_put(arg->holder, arg->name, value);
}

static enum err_code text_within(const struct arg *arg, size_t max)
{
    if (str_chars(str_from(json_string_value(arg->value))) <= max) {
        return ERR_OK;
    }
    return err_set(arg->err, ERR_INVALID,
                   "'%s%s' exceeds the maximum length of %zu characters", arg->path,
                   arg->name, max);
}

/* MLflow keeps the beginning of long values of parameters and tags. */
static void text_cut(const struct arg *arg, size_t max)
{
    struct str text = str_from(json_string_value(arg->value));
    struct str head = str_head(text, max);
    if (head.len < text.len) {
        AUTO_FREE char *copy = mem_strndup(head.ptr, head.len);
        arg_put(arg, json_string(copy));
    }
}

/* ---- scalars ---- */

static enum err_code check_text(const struct arg *arg)
{
    return json_is_string(arg->value) ? ERR_OK : arg_bad(arg, "");
}

static enum err_code check_int(const struct arg *arg)
{
    int64_t value = 0;
    double real = json_is_real(arg->value) ? json_real_value(arg->value) : (double)NAN;
    if (json_is_integer(arg->value)) {
        return ERR_OK;
    }
    struct str text = str_from(json_string_value(arg->value));
    if (str_contains(text, "e+")) { /* R sends 100000 as "1e+05" */
        IGNORE_ERR(num_parse_f64(text, &real), "NaN is refused below");
    }
    if (num_parse_i64(text, &value) != ERR_OK && i64_from_f64(real, &value) != ERR_OK) {
        return arg_bad(arg, "");
    }
    arg_put(arg, json_integer(value));
    return ERR_OK;
}

static enum err_code check_real(const struct arg *arg)
{
    double value = 0.0;
    if (json_is_number(arg->value)) {
        return ERR_OK;
    }
    if (!json_is_string(arg->value)
        || num_parse_f64_ext(str_from(json_string_value(arg->value)), &value)
               != ERR_OK) {
        return arg_bad(arg, "");
    }
    arg_put(arg, json_f64(value)); /* the three that JSON lacks stay texts */
    return ERR_OK;
}

static enum err_code check_bool(const struct arg *arg)
{
    const char *text = json_string_value(arg->value);
    if (text != NULL && (strcmp(text, "true") == 0 || strcmp(text, "false") == 0)) {
        arg_put(arg, json_boolean(text[0] == 't'));
        return ERR_OK;
    }
    return json_is_boolean(arg->value) ? ERR_OK : arg_bad(arg, "");
}

static enum err_code check_texts(const struct arg *arg)
{
    if (json_is_string(arg->value)) { /* one, as a query gives it */
        json_t *list = json_array();
        json_push(list, json_incref(arg->value));
        arg_put(arg, list);
        return ERR_OK;
    }
    for (size_t i = 0; i < json_array_size(arg->value); i++) {
        if (!json_is_string(json_array_get(arg->value, i))) {
            return arg_bad(arg, "");
        }
    }
    return json_is_array(arg->value) ? ERR_OK : arg_bad(arg, "");
}

static enum err_code check_run(const struct arg *arg)
{
    const char *text = json_string_value(arg->value);
    if (text == NULL) {
        return arg_bad(arg, "");
    }
    size_t len = strlen(text);
    static const char word[] = "abcdefghijklmnopqrstuvwxyz"
                               "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
    bool fits = len > 0 && len <= 256 && strspn(text, word) == len && text[0] != '_'
                && text[0] != '-';
    return fits ? ERR_OK : arg_bad(arg, "");
}

/* ---- keys ---- */

/* Letters beyond ASCII are rare: only then is the expensive question asked. */
static bool has_word_characters(struct str key)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_/.-: ";
    bool ascii = true;
    for (size_t i = 0; i < key.len; i++) {
        unsigned char c = (unsigned char)key.ptr[i];
        ascii = ascii && c < 0x80;
        if (c == '\0' || (c < 0x80 && strchr(allowed, c) == NULL)) {
            return false;
        }
    }
    struct pattern *pattern = NULL;
    struct pattern_match match;
    if (ascii
        || pattern_create(STR_LIT("(*UCP)^[/\\w.\\-: ]*$"), &pattern, NULL) != ERR_OK) {
        return true;
    }
    bool found = pattern_match(pattern, key, 0, &match) == ERR_OK;
    pattern_destroy(pattern);
    return found;
}

/* What posixpath.normpath would leave as it is, and what stays inside its folder. */
static bool is_normal_path(struct str key)
{
    struct str rest = key;
    struct str part;
    if (key.len == 0 || key.ptr[key.len - 1] == '/') {
        return false;
    }
    while (str_split_next(&rest, '/', &part)) {
        if (part.len == 0 || str_eq_c(part, ".") || str_eq_c(part, "..")) {
            return false;
        }
    }
    return !str_starts(key, STR_LIT(".."));
}

bool tracking_key_is_valid(struct str key)
{
    return has_word_characters(key) && is_normal_path(key);
}

static enum err_code check_key(const struct arg *arg)
{
    enum err_code code = check_text(arg);
    if (code != ERR_OK) {
        return code;
    }
    struct str key = str_from(json_string_value(arg->value));
    if (!has_word_characters(key)) {
        return arg_bad(arg,
                       "Names may only contain alphanumerics, underscores (_), "
                       "dashes (-), periods (.), spaces ( ), colon(:) and slashes (/)");
    }
    if (!is_normal_path(key)) {
        return arg_bad(arg, "Names may be treated as files in certain cases, and must "
                            "not resolve to other names when treated as such");
    }
    return text_within(arg, METRIC_NAME_CHARS_MAX);
}

/* ---- names ---- */

static enum err_code check_experiment_name(const struct arg *arg)
{
    enum err_code code = check_text(arg);
    return code == ERR_OK ? text_within(arg, EXPERIMENT_NAME_MAX) : code;
}

static enum err_code check_model_name(const struct arg *arg)
{
    enum err_code code = check_text(arg);
    if (code != ERR_OK) {
        return code;
    }
    struct str name = str_from(json_string_value(arg->value));
    if (str_trim(name).len == 0) {
        return arg_missing(arg);
    }
    if (strpbrk(name.ptr, "/:") != NULL) {
        return err_set(arg->err, ERR_INVALID,
                       "Invalid model name: '%.100s'. Names cannot contain '/' or ':'.",
                       name.ptr);
    }
    return ERR_OK;
}

static enum err_code check_alias(const struct arg *arg)
{
    static const char word[] = "abcdefghijklmnopqrstuvwxyz"
                               "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
    static const char digits[] = "0123456789";
    enum err_code code = check_text(arg);
    if (code != ERR_OK) {
        return code;
    }
    const char *alias = json_string_value(arg->value);
    size_t len = strlen(alias);
    if (strspn(alias, word) != len) {
        return err_set(arg->err, ERR_INVALID,
                       "Invalid alias name: '%.100s'. Names may only contain "
                       "alphanumerics, underscores (_), and dashes (-).",
                       alias);
    }
    AUTO_FREE char *lower = mem_strdup(alias);
    for (size_t i = 0; i < len; i++) {
        lower[i] =
            lower[i] >= 'A' && lower[i] <= 'Z' ? (char)(lower[i] + 32) : lower[i];
    }
    if (strcmp(lower, "latest") == 0) {
        return err_set(arg->err, ERR_INVALID,
                       "'latest' alias name (case insensitive) is reserved.");
    }
    if (lower[0] == 'v' && len > 1 && strspn(lower + 1, digits) == len - 1) {
        return err_set(arg->err, ERR_INVALID,
                       "Version alias name '%.100s' is reserved.", alias);
    }
    return text_within(arg, ALIAS_MAX);
}

static enum err_code check_version(const struct arg *arg)
{
    int64_t version = 0;
    if (json_is_integer(arg->value)) {
        return ERR_OK;
    }
    const char *text = json_string_value(arg->value);
    if (text == NULL || num_parse_i64(str_from(text), &version) != ERR_OK) {
        return err_set(arg->err, ERR_INVALID,
                       "Parameter 'version' must be an integer, got '%.60s'.",
                       text != NULL ? text : "?");
    }
    arg_put(arg, json_integer(version));
    return ERR_OK;
}

/* ---- enums: a number, or its name; one that is not known counts as absent ---- */

static enum err_code
check_enum(const struct arg *arg, const char *const *names, size_t len)
{
    int64_t number = json_is_integer(arg->value) ? json_integer_value(arg->value) : 0;
    const char *text = json_string_value(arg->value);
    for (size_t i = 0; text != NULL && i < len; i++) {
        number = strcmp(names[i], text) == 0 ? (int64_t)i + 1 : number;
    }
    if (number >= 1 && (size_t)number <= len) {
        arg_put(arg, json_integer(number));
    } else {
        json_object_del(arg->holder, arg->name);
    }
    return ERR_OK;
}

static enum err_code check_status(const struct arg *arg)
{
    static const char *const names[] = { "RUNNING", "SCHEDULED", "FINISHED", "FAILED",
                                         "KILLED" };
    return check_enum(arg, names, ARRAY_LEN(names));
}

static enum err_code check_view(const struct arg *arg)
{
    static const char *const names[] = { "ACTIVE_ONLY", "DELETED_ONLY", "ALL" };
    return check_enum(arg, names, ARRAY_LEN(names));
}

/* ---- lists of objects ---- */

/* Checks holder[name] with fn; `needed`: it must be there. */
static enum err_code check_member(const struct arg *list,
                                  json_t *object,
                                  const char *path,
                                  const char *name,
                                  arg_fn fn,
                                  bool needed)
{
    struct arg arg = { .holder = object,
                       .name = name,
                       .value = json_object_get(object, name),
                       .path = path,
                       .err = list->err };
    if (arg.value == NULL || json_is_null(arg.value)) {
        json_object_del(object, name);
        return needed ? arg_missing(&arg) : ERR_OK;
    }
    return fn(&arg);
}

typedef enum err_code (*entry_fn)(const struct arg *list,
                                  json_t *entry,
                                  const char *path);

static enum err_code check_list(const struct arg *arg, size_t max, entry_fn fn)
{
    if (!json_is_array(arg->value)) {
        return arg_bad(arg, "");
    }
    size_t len = json_array_size(arg->value);
    if (len > max) {
        return err_set(
            arg->err, ERR_INVALID,
            "A batch logging request can contain at most %zu %s. Got %zu %s.", max,
            arg->name, len, arg->name);
    }
    struct arg quiet = *arg;
    quiet.err = NULL;
    for (size_t i = 0; i < len; i++) {
        json_t *entry = json_array_get(arg->value, i);
        if (!json_is_object(entry)) {
            return arg_bad(arg, "expected a list of objects");
        }
        if (fn != NULL && fn(&quiet, entry, "") != ERR_OK) {
            /* Where it stands is put into words only now: lists are long. */
            AUTO_FREE char *path = mem_printf("%s%s[%zu].", arg->path, arg->name, i);
            return fn(arg, entry, path);
        }
    }
    return ERR_OK;
}

static enum err_code check_tag_value(const struct arg *arg)
{
    enum err_code code = check_text(arg);
    if (code == ERR_OK) {
        text_cut(arg, TAG_VALUE_CHARS_MAX);
    }
    return code;
}

static enum err_code check_param_value(const struct arg *arg)
{
    enum err_code code = check_text(arg);
    if (code == ERR_OK) {
        text_cut(arg, PARAM_VALUE_CHARS_MAX);
    }
    return code;
}

static enum err_code check_tag(const struct arg *list, json_t *entry, const char *path)
{
    enum err_code code = check_member(list, entry, path, "key", check_key, true);
    return code == ERR_OK
               ? check_member(list, entry, path, "value", check_tag_value, false)
               : code;
}

static enum err_code
check_param(const struct arg *list, json_t *entry, const char *path)
{
    enum err_code code = check_member(list, entry, path, "key", check_key, true);
    return code == ERR_OK
               ? check_member(list, entry, path, "value", check_param_value, false)
               : code;
}

/* MLflow has no rule for the keys of tags that something is made with. */
static enum err_code check_any_key(const struct arg *arg)
{
    if (json_is_string(arg->value) && json_string_length(arg->value) == 0) {
        return arg_missing(arg);
    }
    enum err_code code = check_text(arg);
    return code == ERR_OK ? text_within(arg, METRIC_NAME_CHARS_MAX) : code;
}

static enum err_code check_pair(const struct arg *list, json_t *entry, const char *path)
{
    enum err_code code = check_member(list, entry, path, "key", check_any_key, true);
    return code == ERR_OK ? check_member(list, entry, path, "value", check_text, false)
                          : code;
}

static enum err_code check_timestamp(const struct arg *arg)
{
    enum err_code code = check_int(arg);
    bool past = code == ERR_OK && json_int(arg->holder, arg->name) < 0;
    return past ? arg_bad(arg, "Timestamp must be a nonnegative long (64-bit integer)")
                : code;
}

/* What says of which logged model a point is, and on which data. */
static enum err_code
check_of_model(const struct arg *list, json_t *entry, const char *path)
{
    static const char *const names[] = { "model_id", "dataset_name", "dataset_digest" };
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < ARRAY_LEN(names) && code == ERR_OK; i++) {
        code = check_member(list, entry, path, names[i], check_text, false);
    }
    return code;
}

static enum err_code
check_metric(const struct arg *list, json_t *entry, const char *path)
{
    enum err_code code = check_member(list, entry, path, "key", check_key, true);
    if (code == ERR_OK) {
        code = check_member(list, entry, path, "value", check_real, true);
    }
    if (code == ERR_OK) {
        code = check_member(list, entry, path, "timestamp", check_timestamp, true);
    }
    if (code == ERR_OK) {
        code = check_member(list, entry, path, "step", check_int, false);
    }
    return code == ERR_OK && json_object_get(entry, "model_id") != NULL
               ? check_of_model(list, entry, path)
               : code;
}

static enum err_code
check_input_tag(const struct arg *list, json_t *entry, const char *path)
{
    struct arg key = { entry, "key", json_object_get(entry, "key"), path, list->err };
    struct arg value = { entry, "value", json_object_get(entry, "value"), path,
                         list->err };
    if (!json_is_string(key.value) || !json_is_string(value.value)) {
        return arg_missing(json_is_string(key.value) ? &value : &key);
    }
    enum err_code code = text_within(&key, INPUT_TAG_KEY_MAX);
    return code == ERR_OK ? text_within(&value, INPUT_TAG_VALUE_MAX) : code;
}

static enum err_code
check_dataset(const struct arg *list, json_t *entry, const char *path)
{
    static const struct {
        const char *name;
        size_t max;
    } parts[] = { { "name", DATASET_NAME_MAX },
                  { "digest", DATASET_DIGEST_MAX },
                  { "source_type", DATASET_NAME_MAX },
                  { "source", DATASET_SOURCE_MAX } };
    json_t *dataset = json_object_get(entry, "dataset");
    json_t *tags = json_object_get(entry, "tags");
    AUTO_FREE char *below = mem_printf("%sdataset.", path);
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        struct arg part = { dataset, parts[i].name,
                            json_object_get(dataset, parts[i].name), below, list->err };
        if (!json_is_string(part.value) || json_string_length(part.value) == 0) {
            return arg_missing(&part);
        }
        enum err_code code = text_within(&part, parts[i].max);
        if (code != ERR_OK) {
            return code;
        }
    }
    struct arg below_tags = { entry, "tags", tags, path, list->err };
    return tags == NULL ? ERR_OK : check_list(&below_tags, TAGS_MAX, check_input_tag);
}

static enum err_code check_tags(const struct arg *arg)
{
    return check_list(arg, BATCH_PARAMS_MAX, check_tag);
}

static enum err_code check_params(const struct arg *arg)
{
    return check_list(arg, BATCH_PARAMS_MAX, check_param);
}

static enum err_code check_metrics(const struct arg *arg)
{
    return check_list(arg, BATCH_METRICS_MAX, check_metric);
}

static enum err_code check_datasets(const struct arg *arg)
{
    return check_list(arg, TAGS_MAX, check_dataset);
}

static enum err_code check_objects(const struct arg *arg)
{
    return check_list(arg, TAGS_MAX, NULL);
}

/* Tags that something is made with; and what another store holds was within its
 * limits, whatever ours are. */
static enum err_code check_pairs(const struct arg *arg)
{
    return check_list(arg, SIZE_MAX, check_pair);
}

static const arg_fn arg_checks[] = {
    [ARG_TEXT] = check_text,
    [ARG_INT] = check_int,
    [ARG_REAL] = check_real,
    [ARG_BOOL] = check_bool,
    [ARG_TEXTS] = check_texts,
    [ARG_RUN] = check_run,
    [ARG_KEY] = check_key,
    [ARG_EXPERIMENT_NAME] = check_experiment_name,
    [ARG_MODEL_NAME] = check_model_name,
    [ARG_ALIAS] = check_alias,
    [ARG_VERSION] = check_version,
    [ARG_STATUS] = check_status,
    [ARG_VIEW] = check_view,
    [ARG_TAGS] = check_tags,
    [ARG_PARAMS] = check_params,
    [ARG_METRICS] = check_metrics,
    [ARG_DATASETS] = check_datasets,
    [ARG_OBJECTS] = check_objects,
    [ARG_PAIRS] = check_pairs,
};
static_assert(ARRAY_LEN(arg_checks) == ARG_KIND_NR, "one rule a kind");

/* ---- whole requests ---- */

/* What is missing, in an endpoint's own words where it has some. */
static enum err_code missing_of(enum endpoint_id id, const struct arg *arg)
{
    static const struct {
        enum endpoint_id id;
        const char *name;
        const char *text;
    } words[] = {
        { EP_METRIC_HISTORY_BULK, "run_id",
          "GetMetricHistoryBulk request must specify at least one run_id." },
        { EP_METRIC_HISTORY_BULK, "metric_key",
          "GetMetricHistoryBulk request must specify a metric_key." },
        { EP_EXPERIMENT_SEARCH_DATASETS, "experiment_ids",
          "SearchDatasets request must specify at least one experiment_id." },
    };
    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        if (words[i].id == id && strcmp(words[i].name, arg->name) == 0) {
            return err_set(arg->err, ERR_INVALID, "%s", words[i].text);
        }
    }
    return arg_missing(arg);
}

/* R's client gives both, old ones only run_uuid. */
static void take_run_uuid(json_t *request)
{
    json_t *old = json_object_get(request, "run_uuid");
    json_t *run = json_object_get(request, "run_id");
    if (json_is_string(old) && (!json_is_string(run) || json_string_length(run) == 0)) {
        json_put(request, "run_id", json_incref(old));
    }
}

static bool is_known(const struct endpoint *endpoint, const char *name)
{
    for (size_t i = 0; i < endpoint->args_len; i++) {
        if (strcmp(endpoint->args[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

static void drop_unknown(const struct endpoint *endpoint, json_t *request)
{
    const char *name = NULL;
    json_t *value = NULL;
    void *next = NULL;
    json_object_foreach_safe(request, next, name, value)
    {
        if (json_is_null(value) || !is_known(endpoint, name)) {
            json_object_del(request, name);
        }
    }
}

enum err_code
endpoint_check_batch(const json_t *request, size_t metrics, struct err *err)
{
    size_t entries = metrics + json_array_size(json_object_get(request, "metrics"))
                     + json_array_size(json_object_get(request, "params"))
                     + json_array_size(json_object_get(request, "tags"));
    return entries <= BATCH_MAX
               ? ERR_OK
               : err_set(err, ERR_INVALID,
                         "A batch logging request can contain at most %d metrics, "
                         "params, and tags. Got %zu.",
                         BATCH_MAX, entries);
}

/* Rules that concern several fields, or a field of one endpoint only. */
static enum err_code check_whole(enum endpoint_id id, json_t *request, struct err *err)
{
    struct arg value = { request, "value", json_object_get(request, "value"), "", err };
    struct arg stamp = { request, "timestamp", json_object_get(request, "timestamp"),
                         "", err };
    struct arg max = { request, "max_results", json_object_get(request, "max_results"),
                       "", err };
    if (id == EP_RUN_LOG_BATCH) {
        return endpoint_check_batch(request, 0, err);
    }
    if (id == EP_RUN_LOG_METRIC) {
        return check_timestamp(&stamp);
    }
    if (id == EP_RUN_SEARCH && json_integer_value(max.value) > FOUND_RUNS_MAX) {
        return arg_bad(&max, "It must be at most 50000");
    }
    if (id == EP_RUN_LOG_PARAMETER && value.value != NULL) {
        return check_param_value(&value);
    }
    if (id == EP_EXPERIMENT_SET_TAG && value.value != NULL) {
        return text_within(&value, EXPERIMENT_TAG_VALUE_MAX);
    }
    if ((id == EP_MODEL_SET_TAG || id == EP_VERSION_SET_TAG) && value.value != NULL) {
        return text_within(&value, REGISTRY_TAG_VALUE_MAX);
    }
    if (id == EP_RUN_SET_TAG && value.value != NULL) {
        return check_tag_value(&value);
    }
    return ERR_OK;
}

enum err_code endpoint_check(enum endpoint_id id, json_t *request, struct err *err)
{
    const struct endpoint *endpoint = endpoint_get(id);
    take_run_uuid(request);
    drop_unknown(endpoint, request);
    for (size_t i = 0; i < endpoint->args_len; i++) {
        const struct endpoint_arg *known = &endpoint->args[i];
        struct arg arg = { request, known->name, json_object_get(request, known->name),
                           "", err };
        bool empty = (json_is_string(arg.value) && json_string_length(arg.value) == 0)
                     || (known->kind == ARG_TEXTS && json_is_array(arg.value)
                         && json_array_size(arg.value) == 0);
        if (known->required && (arg.value == NULL || empty)) {
            return missing_of(id, &arg);
        }
        enum err_code code = arg.value != NULL ? arg_checks[known->kind](&arg) : ERR_OK;
        if (code != ERR_OK) {
            return code;
        }
    }
    return check_whole(id, request, err);
}
