/* SPDX-License-Identifier: Apache-2.0 */
/* spec_overrides.c – applies `--set KEY=VALUE` to a sweep file, and finds the override
 * that makes it invalid. The parser alone decides which keys exist. Messages name only
 * the key, because a value may contain a password. */
#include "client/project/spec_load.h"

#include "base/shell_word.h"
#include "base/sys/fsx.h"
#include "base/yaml.h"
#include "client/project/matrix_file.h"
#include "core/spec/next_command.h"
#include "core/spec/pool_spec.h"
#include "core/spec/range_text.h"
#include "core/spec/spec_set.h"

/* Messages are equal if this many bytes are; their ends may have been cut off. */
#define COMPARED_BYTES 100

static char *key_of(const char *item)
{
    return mem_strndup(item, strcspn(item, "="));
}

/* A path on the command line is relative to the current directory if it exists
 * there. */
static void
print_input(const struct yaml_node *was, const char *path, struct strbuf *out)
{
    AUTO_FREE char *here = NULL;
    const struct yaml_node *package = yaml_get(was, "package");
    bool is_here = fsx_exists(path) && fsx_real_path(".", &here, NULL) == ERR_OK;
    AUTO_FREE char *full = is_here ? fsx_path_join(here, path) : mem_strdup(path);
    strbuf_adds(out, "{path: ");
    json_emit_str(str_from(full), out);
    if (package != NULL && package->kind == YAML_SCALAR) {
        strbuf_addf(out, ", package: %s", package->text);
    }
    strbuf_addc(out, '}');
}

/* A misspelled name would add an input, and leave the intended one at its old data. */
static enum err_code
set_input(char **text, const char *key, const char *value, struct err *err)
{
    AUTO_YAML struct yaml_node *root = NULL;
    AUTO_YAML struct yaml_node *quoted = NULL;
    AUTO_STRBUF struct strbuf printed = STRBUF_INIT(SIZE_MAX / 2);
    const char *name = key + strlen("inputs.");
    const char *dot = strrchr(name, '.');
    AUTO_FREE char *head = mem_strndup(name, dot != NULL ? (size_t)(dot - name) : 0);
    if (yaml_parse(*text, strlen(*text), "sweep.yaml", &root, err) != ERR_OK) {
        return err->code;
    }
    const struct yaml_node *inputs = yaml_get(root, "inputs");
    const struct yaml_node *was = inputs != NULL ? yaml_get(inputs, name) : NULL;
    if (was == NULL && (inputs == NULL || yaml_get(inputs, head) == NULL)) {
        return err_set(err, ERR_INVALID,
                       "the file has no input '%s'; correct the name, or add the input "
                       "to 'inputs'",
                       name);
    }
    if (was == NULL || value[0] == '{') {
        return spec_text_replace(text, key, value, err);
    }
    bool is_quoted = yaml_parse(value, strlen(value), key, &quoted, NULL) == ERR_OK
                     && quoted->quoted;
    print_input(was, is_quoted ? quoted->text : value, &printed);
    return spec_text_replace(text, key, strbuf_cstr(&printed), err);
}

static bool axis_has(const struct yaml_node *axis, const struct yaml_node *value)
{
    for (size_t i = 0; i < axis->len; i++) {
        if (yaml_equal(axis->kind == YAML_MAP ? axis->keys[i] : axis->items[i],
                       value)) {
            return true;
        }
    }
    return false;
}

static enum err_code refuse_value(const char *key,
                                  const struct yaml_node *axis,
                                  const struct yaml_node *value,
                                  struct err *err)
{
    AUTO_STRBUF struct strbuf option = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf word = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_addf(&option, "%s=[", key);
    for (size_t i = 0; i <= axis->len; i++) {
        spec_print_flow(i < axis->len ? axis->items[i] : value, &option);
        strbuf_adds(&option, i < axis->len ? ", " : "]");
    }
    shell_word_add(strbuf_cstr(&option), " ", &word);
    return err_set(
        err, ERR_INVALID,
        "'%s' has no value '%.60s' in the file; correct it, or add it with --set %s",
        key, value->text, strbuf_cstr(&word));
}

/* Values that the file has select cells. Any others replace the key's list. */
static enum err_code select_cells(char **text,
                                  const struct yaml_node *root,
                                  const char *key,
                                  const char *value,
                                  struct err *err)
{
    AUTO_YAML struct yaml_node *given = NULL;
    AUTO_STRBUF struct strbuf list = STRBUF_INIT(SIZE_MAX / 2);
    const char *name = key + strlen("matrix.");
    const struct yaml_node *axis = yaml_get(yaml_get(root, "matrix"), name);
    const struct yaml_node *earlier = yaml_get(root, MATRIX_SELECTION_KEY);
    if (axis == NULL || yaml_parse(value, strlen(value), "", &given, NULL) != ERR_OK) {
        return spec_text_replace(text, key, value, err);
    }
    bool is_list = given->kind == YAML_SEQ && given->len > 0;
    strbuf_adds(&list, "[[");
    json_emit_str(str_from(name), &list);
    for (size_t i = 0; i < (is_list ? given->len : 1); i++) {
        const struct yaml_node *item = is_list ? given->items[i] : given;
        if (!axis_has(axis, item) && axis->kind == YAML_SEQ
            && given->kind == YAML_SCALAR) {
            return refuse_value(key, axis, item, err);
        }
        if (!axis_has(axis, item)) {
            return axis->kind == YAML_MAP && item->kind == YAML_SCALAR
                       ? err_set(err, ERR_INVALID,
                                 "'%s' has no label '%.60s'; correct it, or add it to "
                                 "the file",
                                 key, item->text)
                       : spec_text_replace(text, key, value, err);
        }
        strbuf_adds(&list, i == 0 ? ", [" : ", ");
        spec_print_flow(item, &list);
    }
    strbuf_adds(&list, "]]");
    for (size_t i = 0; earlier != NULL && i < earlier->len; i++) {
        strbuf_adds(&list, ", ");
        spec_print_flow(earlier->items[i], &list);
    }
    strbuf_addc(&list, ']');
    return spec_text_replace(text, MATRIX_SELECTION_KEY, strbuf_cstr(&list), err);
}

/* A misspelled key would add an axis, and so replace every cell. */
static enum err_code
set_matrix(char **text, const char *key, const char *value, struct err *err)
{
    AUTO_YAML struct yaml_node *root = NULL;
    const char *name = key + strlen("matrix.");
    if (yaml_parse(*text, strlen(*text), "sweep.yaml", &root, err) != ERR_OK) {
        return err->code;
    }
    const struct yaml_node *matrix = yaml_get(root, "matrix");
    if (matrix != NULL && yaml_get(matrix, name) == NULL && strchr(name, '.') == NULL) {
        return err_set(
            err, ERR_INVALID,
            "'matrix' has no key '%s'; correct the name, or add the key to the file",
            name);
    }
    return select_cells(text, root, key, value, err);
}

/* "int" or "float" for a range or a list of such numbers; otherwise NULL. */
static const char *number_type(const struct yaml_node *param)
{
    const struct yaml_node *list =
        param->kind == YAML_SEQ ? param : yaml_get(param, "choice");
    if (list == NULL) {
        return yaml_get(param, "int") != NULL     ? "int"
               : yaml_get(param, "float") != NULL ? "float"
                                                  : NULL;
    }
    const char *type = "int";
    for (size_t i = 0; i < list->len; i++) {
        struct str text = str_from(list->items[i]->text);
        int64_t whole = 0;
        double number = 0;
        if (list->items[i]->quoted || num_parse_f64(text, &number) != ERR_OK) {
            return NULL;
        }
        type = num_parse_i64(text, &whole) == ERR_OK ? type : "float";
    }
    return type;
}

/* Appends the parameter `was` with a new range. It keeps its condition and a log scale.
 */
static void print_param(const struct yaml_node *was,
                        const struct range_text *range,
                        struct strbuf *out)
{
    const struct yaml_node *scale = yaml_get(was, "scale");
    const struct yaml_node *when = yaml_get(was, "when");
    if (range->kind == RANGE_INTERVAL) {
        AUTO_STRBUF struct strbuf map = STRBUF_INIT(YAML_BYTES_MAX);
        bool stays_log = !range->has_scale && scale != NULL
                         && str_eq_c(str_from(scale->text), "log");
        range_print_interval(range->is_whole || yaml_get(was, "int") != NULL
                                 ? number_type(was)
                                 : "float",
                             range->low, range->high, range->is_log || stays_log, &map);
        strbuf_add_str(out, str_sub(strbuf_str(&map), 0, map.len - 1));
    } else {
        for (size_t i = 0; i < range->items.len; i++) {
            strbuf_addf(out, "%s%.*s", i > 0 ? ", " : "{choice: [",
                        STR_ARG(range->items.ptr[i]));
        }
        strbuf_addc(out, ']');
    }
    if (when != NULL) {
        strbuf_adds(out, ", when: ");
        spec_print_flow(when, out);
    }
    strbuf_addc(out, '}');
}

/* Only for a numeric parameter are `1..5` and `1,5` ranges rather than strings. */
static enum err_code
set_param(char **text, const char *key, const char *value, struct err *err)
{
    AUTO_YAML struct yaml_node *root = NULL;
    AUTO_STRBUF struct strbuf printed = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_RANGE_TEXT struct range_text range = range_text_parse(str_from(value));
    if (yaml_parse(*text, strlen(*text), "sweep.yaml", &root, err) != ERR_OK) {
        return err->code;
    }
    const struct yaml_node *space = yaml_get(root, "space");
    const struct yaml_node *was =
        space != NULL ? yaml_get(space, key + strlen("space.")) : NULL;
    if (was == NULL || range.kind == RANGE_VALUE || number_type(was) == NULL) {
        return spec_text_replace(text, key, value, err);
    }
    print_param(was, &range, &printed);
    return spec_text_replace(text, key, strbuf_cstr(&printed), err);
}

/* `section` is put in front of the key. */
static enum err_code
apply_override(char **text, const char *section, const char *item, struct err *err)
{
    AUTO_FREE char *key = key_of(item);
    const char *equals = item + strlen(key);
    if (key[0] == '\0' || equals[0] == '\0' || equals[1] == '\0') {
        return err_set(err, ERR_USAGE,
                       "--set '%s': expected KEY=VALUE, such as budget.trials=6", key);
    }
    AUTO_FREE char *path = mem_printf("%s%s", section, key + (key[0] == '.'));
    enum err_code code = str_starts(str_from(path), STR_LIT("inputs."))
                             ? set_input(text, path, equals + 1, err)
                         : text_has_head(path, "matrix", '.')
                             ? set_matrix(text, path, equals + 1, err)
                         : text_has_head(path, "space", '.')
                             ? set_param(text, path, equals + 1, err)
                             : spec_text_replace(text, path, equals + 1, err);
    return code == ERR_OK ? code : err_wrap(err, "--set");
}

enum err_code spec_override_apply(char **text, const char *item, struct err *err)
{
    return apply_override(text, "", item, err);
}

/* Parses `text` as if it were the content of `file`. */
static enum err_code
check_text(const struct spec_file *file, const char *text, struct err *err)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    AUTO_FREE char *copy = mem_strdup(text);
    struct spec_file view = *file;
    view.text = copy;
    view.text_len = strlen(copy);
    AUTO_MATRIX struct sweep_matrix matrix = { .len = 0 };
    enum err_code code = matrix_file_read(&view, NULL, &matrix, err);
    return code != ERR_OK || matrix.len > 0 ? code
                                            : spec_file_parse(&view, NULL, &spec, err);
}

/* The message without "SOURCE:LINE:COLUMN: ". */
static const char *without_position(const struct spec_file *file, const struct err *err)
{
    size_t len = strlen(file->source);
    return strncmp(err->msg, file->source, len) == 0
               ? err->msg + len + strspn(err->msg + len, ":0123456789 ")
               : err->msg;
}

static bool
has_fault(const struct spec_file *file, const char *text, const struct err *fault)
{
    struct err own = {};
    return check_text(file, text, &own) != ERR_OK
           && strncmp(without_position(file, &own), without_position(file, fault),
                      COMPARED_BYTES)
                  == 0;
}

/* The parameter of `text` that is spelled most like `name`; owned. NULL: none is
 * close. */
static char *nearest_param(const char *text, const char *name)
{
    AUTO_YAML struct yaml_node *root = NULL;
    const struct yaml_node *space =
        yaml_parse(text, strlen(text), "", &root, NULL) == ERR_OK
            ? yaml_get(root, "space")
            : NULL;
    size_t len = space != NULL && space->kind == YAML_MAP ? space->len : 0;
    AUTO_FREE const char **names = mem_alloc_array(len + 1, sizeof *names);
    for (size_t i = 0; i < len; i++) {
        names[i] = space->keys[i]->text;
    }
    return mem_strdup(str_nearest(str_from(name), names, len));
}

/* The section in which the override would be valid, as for `trials=6`; NULL: none. */
static const char *
find_section(const struct spec_file *file, const char *text, const char *item)
{
    static const char *const sections[] = { "budget.", "run.",       "run.resources.",
                                            "search.", "objective.", "project.",
                                            "stop." };
    for (size_t i = 0; i < ARRAY_LEN(sections); i++) {
        AUTO_FREE char *changed = mem_strdup(text);
        struct err ignored = {};
        if (apply_override(&changed, sections[i], item, &ignored) == ERR_OK
            && check_text(file, changed, &ignored) == ERR_OK) {
            return sections[i];
        }
    }
    return NULL;
}

/* Better advice than the parser's `message`, which knows only the keys of one level;
 * owned. NULL: there is none. */
static char *suggest_key(const struct spec_file *file,
                         const char *text,
                         const char *item,
                         const char *message)
{
    AUTO_FREE char *key = key_of(item);
    AUTO_FREE char *param = nearest_param(text, key);
    const char *pool_key = pool_spec_nearest_key(str_from(key));
    if (param != NULL && strcmp(param, key) == 0) {
        return mem_printf("did you mean 'space.%s'?", key);
    }
    if (strstr(message, "unknown key") == NULL) {
        return NULL;
    }
    const char *section = find_section(file, text, item);
    if (section != NULL) {
        return mem_printf("did you mean '%s%s'?", section, key);
    }
    if (pool_key != NULL && strcmp(pool_key, key) == 0) {
        return mem_strdup("it is a key of pools, which needs --pool");
    }
    if (strstr(message, "did you mean") != NULL) {
        return NULL;
    }
    if (param != NULL) {
        return mem_printf("did you mean 'space.%s'?", param);
    }
    return pool_key != NULL ? mem_printf("did you mean the pool key '%s'?", pool_key)
                            : NULL;
}

/* `text` is the file before the override `item`. */
static enum err_code blame_override(const struct spec_file *file,
                                    const char *text,
                                    const char *item,
                                    const struct err *fault,
                                    struct err *err)
{
    AUTO_FREE char *key = key_of(item);
    const char *message = without_position(file, fault);
    AUTO_FREE char *advice = suggest_key(file, text, item, message);
    if (str_starts(str_from(key), STR_LIT("space."))
        && strstr(message, "is not a choice of") != NULL) {
        return err_set(
            err, fault->code,
            "--set %s: %s (change or remove the 'when' or 'forbid' that names "
            "it)",
            key, message);
    }
    return advice != NULL ? err_set(err, fault->code,
                                    "--set %s: cannot set this key; %s", key, advice)
                          : err_set(err, fault->code, "--set %s: %s", key, message);
}

/* Attributes the changed file's error to the first override that causes it. */
static enum err_code explain_fault(const struct spec_file *file,
                                   const char *original,
                                   const struct spec_overrides *overrides,
                                   const struct err *fault,
                                   struct err *err)
{
    AUTO_FREE char *before = mem_strdup(original);
    size_t i = 0;
    if (has_fault(file, original, fault)) {
        return check_text(file, original, err);
    }
    for (; i + 1 < overrides->len; i++) {
        AUTO_FREE char *after = mem_strdup(before);
        if (apply_override(&after, "", overrides->items[i], err) != ERR_OK
            || has_fault(file, after, fault)) {
            break;
        }
        mem_free(before);
        before = mem_take(&after);
    }
    return blame_override(file, before, overrides->items[i], fault, err);
}

/* Any name is valid in `space`, so the parser cannot catch a misspelled one. */
static void warn_of_new_params(const char *original,
                               const char *changed,
                               const struct spec_overrides *overrides)
{
    const struct str section = STR_LIT("space.");
    for (size_t i = 0; i < overrides->len; i++) {
        AUTO_FREE char *key = key_of(overrides->items[i]);
        if (!str_starts(str_from(key), section)) {
            continue;
        }
        const char *name = key + section.len;
        AUTO_FREE char *before = nearest_param(original, name);
        AUTO_FREE char *after = nearest_param(changed, name);
        if (before != NULL && strcmp(before, name) != 0 && after != NULL
            && strcmp(after, name) == 0) {
            overrides->warn("--set %s adds a parameter; did you mean 'space.%s'?", key,
                            before);
        }
    }
}

static bool is_yaml_map(const struct strbuf *text)
{
    AUTO_YAML struct yaml_node *root = NULL;
    return yaml_parse(strbuf_cstr(text), text->len, "", &root, NULL) == ERR_OK
           && root->kind == YAML_MAP;
}

static bool has_key(const char *text, const char *key)
{
    AUTO_YAML struct yaml_node *root = NULL;
    return yaml_parse(text, strlen(text), "", &root, NULL) == ERR_OK
           && yaml_get(root, key) != NULL;
}

enum err_code spec_file_read_with(const char *path,
                                  const struct spec_overrides *overrides,
                                  struct spec_file *out,
                                  struct err *err)
{
    AUTO_STRBUF struct strbuf original = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_SPEC_FILE struct spec_file file = { .text = NULL };
    AUTO_FREE char *real = NULL;
    struct err fault = {};
    /* spec_file_read has the messages for what is not a sweep file at all. */
    if (overrides->len == 0 || fsx_real_path(path, &real, NULL) != ERR_OK
        || fsx_read_text(real, &original, NULL) != ERR_OK || !is_yaml_map(&original)) {
        enum err_code code = spec_file_read(path, out, err);
        if (code == ERR_OK) {
            spec_file_use_mlproject(out, NULL);
        }
        return code;
    }
    AUTO_FREE char *text = mem_strdup(strbuf_cstr(&original));
    for (size_t i = 0; i < overrides->len; i++) {
        if (apply_override(&text, "", overrides->items[i], err) != ERR_OK) {
            return err->code;
        }
    }
    size_t directory_len = (size_t)(strrchr(real, '/') - real);
    AUTO_FREE char *directory =
        mem_strndup(real, directory_len > 0 ? directory_len : 1);
    /* Line numbers in later messages are those of the changed text. */
    AUTO_FREE char *source = mem_printf("%s" SOURCE_AFTER_SET, path);
    if (spec_file_from_text(text, source, directory, &file, err) != ERR_OK) {
        return err->code;
    }
    spec_file_use_mlproject(&file, NULL);
    AUTO_FREE char *plain_source = mem_strdup(path);
    struct spec_file plain = file;
    plain.source = plain_source;
    /* A file with `continue` is incomplete until its sources are known. */
    if (!has_key(file.text, "continue")
        && check_text(&plain, file.text, &fault) != ERR_OK) {
        return explain_fault(&plain, strbuf_cstr(&original), overrides, &fault, err);
    }
    warn_of_new_params(strbuf_cstr(&original), text, overrides);
    *out = file;
    file = (struct spec_file){ .text = NULL };
    return ERR_OK;
}
