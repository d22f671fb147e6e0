/* SPDX-License-Identifier: Apache-2.0 */
/* input_spec.c – parses and prints `inputs`. It opens no file. */
#include "core/spec/input_spec.h"

#include <inttypes.h>

#include "base/ascii.h"
#include "base/map.h"
#include "core/spec/spec_sections.h"

enum {
    HASH_DIGITS = 64,
    PREFIX_DIGITS_MIN = 8,
    RUN_DIGITS = 32,
    INPUT_NAME_BYTES_MAX = 500 /* MLflow's limit for the name of a dataset */
};

static const char *const kind_words[] = { "file", "directory" };

bool input_is_pinned(const struct input_spec *input)
{
    return input->path != NULL && input->kind != INPUT_UNKNOWN && input->hash != NULL
           && strlen(input->hash) == HASH_DIGITS;
}

const char *input_kind_name(enum input_kind kind)
{
    return kind_words[kind == INPUT_DIRECTORY];
}

void input_env_name(const char *name, struct strbuf *out)
{
    strbuf_adds(out, "WINNOW_INPUT_");
    for (const char *c = name; *c != '\0'; c++) {
        strbuf_addc(out, ascii_env_char(*c));
    }
}

/* ---- parsing ---- */

static char *read_path(struct spec_item item)
{
    char name[ERR_MSG_SIZE];
    const char *text = NULL;
    if (spec_text(item, &text) && (text[0] == '\0' || strlen(text) >= PATH_BYTES_MAX)) {
        spec_fail(item, "'%s' must be a path of 1 to %d bytes", spec_name(item, name),
                  PATH_BYTES_MAX - 1);
    }
    return mem_strdup(text);
}

static char *read_hex(struct spec_item item, size_t min, size_t max)
{
    char name[ERR_MSG_SIZE];
    const char *text = NULL;
    if (!spec_text(item, &text)) {
        return NULL;
    }
    size_t len = strspn(text, "0123456789abcdef");
    if (text[len] != '\0' || len < min || len > max) {
        spec_fail(item, "'%s' must be %zu%s lower-case hexadecimal digits, not '%.70s'",
                  spec_name(item, name), min, min < max ? " to 64" : "", text);
    }
    return mem_strdup(text);
}

static uint64_t read_count(struct spec_item item)
{
    char name[ERR_MSG_SIZE];
    int64_t count = 0;
    if (item.node != NULL && (yaml_as_i64(item.node, &count) != ERR_OK || count < 0)) {
        spec_fail(item, "'%s' must be an integer of at least 0", spec_name(item, name));
    }
    return (uint64_t)count;
}

static void read_input(struct spec_item item, struct input_spec *input)
{
    input->package = true;
    if (item.node->kind != YAML_MAP) {
        input->path = read_path(item);
        return;
    }
    struct spec_map map = spec_map(item);
    input->path = read_path(spec_key(&map, "path"));
    input->hash = read_hex(spec_key(&map, "hash"), PREFIX_DIGITS_MIN, HASH_DIGITS);
    spec_bool(spec_key(&map, "package"), &input->package);
    size_t kind = spec_word(spec_key(&map, "kind"), kind_words, 2, 2);
    input->kind = kind == 0 ? INPUT_FILE : kind == 1 ? INPUT_DIRECTORY : INPUT_UNKNOWN;
    input->size = read_count(spec_key(&map, "size"));
    input->files = read_count(spec_key(&map, "files"));
    input->blob = read_hex(spec_key(&map, "blob"), HASH_DIGITS, HASH_DIGITS);
    input->blob_size = read_count(spec_key(&map, "blob_size"));
    input->run = read_hex(spec_key(&map, "run"), RUN_DIGITS, RUN_DIGITS);
    spec_bool(spec_key(&map, "executable"), &input->executable);
    if (spec_map_end(&map) && input->path == NULL && input->hash == NULL) {
        spec_fail(item, "input '%s' needs a 'path' or a 'hash'", input->name);
    }
}

static void check_name(struct spec_item key, struct map_str *variables)
{
    char *name = key.node->text;
    size_t len = strlen(name);
    bool valid = len <= INPUT_NAME_BYTES_MAX && (ascii_is_alnum(*name) || *name == '_');
    for (size_t i = 0; i < len; i++) {
        valid = valid && (ascii_is_alnum(name[i]) || strchr("_.-/", name[i]) != NULL);
    }
    AUTO_STRBUF struct strbuf variable = STRBUF_INIT(SIZE_MAX / 2);
    input_env_name(name, &variable);
    const char *other = map_str_set(variables, strbuf_str(&variable), name);
    if (!valid) {
        spec_fail(key,
                  "invalid input name '%.80s': expected a letter, digit or '_', then "
                  "letters, digits and _ . - /, at most %d in all",
                  name, INPUT_NAME_BYTES_MAX);
    } else if (placeholder_find(str_from(name)) != PLACEHOLDER_NONE
               && placeholder_find(str_from(name)) != PLACEHOLDER_MODEL_FILE) {
        spec_fail(key, "'{%s}' is a built-in placeholder; rename the input", name);
    } else if (other != NULL) {
        spec_fail(key,
                  "'%s' and '%s' would share the environment variable %s; rename one",
                  other, name, strbuf_cstr(&variable));
    }
}

void spec_read_inputs(struct spec_item item, struct input_list *list)
{
    if (!spec_has_value(item)) {
        return;
    }
    if (item.node->kind != YAML_MAP || item.node->len > INPUTS_MAX) {
        spec_fail(item,
                  "'inputs' must be a map of at most %u names and paths, such as "
                  "'inputs: {raw: data/digits.csv}'",
                  INPUTS_MAX);
        return;
    }
    struct map_str variables = {};
    list->len = item.node->len;
    list->ptr = mem_alloc_array(list->len, sizeof *list->ptr);
    for (size_t i = 0; i < list->len; i++) {
        const struct yaml_node *key = item.node->keys[i];
        list->ptr[i].name = mem_strdup(key->text);
        check_name(spec_at(item, key), &variables);
        read_input(
            (struct spec_item){ item.r, item.node->items[i], "inputs", key->text },
            &list->ptr[i]);
    }
    map_str_fini(&variables);
}

enum err_code
input_list_of_text(const char *text, struct input_list *list_out, struct err *err)
{
    AUTO_YAML struct yaml_node *root = NULL;
    struct spec_faults faults = { .len = 0 };
    const struct spec_reader r = { .source = "sweep.yaml", .faults = &faults };
    struct input_list list = { .len = 0 };
    enum err_code code = yaml_parse(text, strlen(text), r.source, &root, err);
    if (code != ERR_OK) {
        return code;
    }
    spec_read_inputs(spec_get(spec_item(&r, root, NULL), "inputs"), &list);
    code = spec_faults_first(&faults, err);
    if (code != ERR_OK) {
        input_list_fini(&list);
        return code;
    }
    *list_out = list;
    return ERR_OK;
}

const struct input_spec *input_list_find(const struct input_list *list, struct str name)
{
    for (size_t i = 0; list != NULL && i < list->len; i++) {
        if (str_eq_c(name, list->ptr[i].name)) {
            return &list->ptr[i];
        }
    }
    return NULL;
}

/* ---- printing ---- */

static void put_text(const char *key, const char *text, struct strbuf *out)
{
    if (text != NULL) {
        strbuf_addf(out, "%s: ", key);
        spec_print_text(text, out);
        strbuf_adds(out, ", ");
    }
}

void input_spec_print(const struct input_spec *input, struct strbuf *out)
{
    strbuf_addc(out, '{');
    put_text("path", input->path, out);
    put_text("hash", input->hash, out);
    if (input->kind != INPUT_UNKNOWN) {
        strbuf_addf(out, "kind: %s, size: %" PRIu64 ", files: %" PRIu64 ", ",
                    input_kind_name(input->kind), input->size, input->files);
    }
    put_text("blob", input->blob, out);
    if (input->blob != NULL) {
        strbuf_addf(out, "blob_size: %" PRIu64 ", ", input->blob_size);
    }
    put_text("run", input->run, out);
    strbuf_addf(out, "%spackage: %s}", input->executable ? "executable: true, " : "",
                input->package ? "true" : "false");
}

void input_list_print(const struct input_list *list, struct strbuf *out)
{
    strbuf_addc(out, '{');
    for (size_t i = 0; i < list->len; i++) {
        strbuf_adds(out, i > 0 ? ", " : "");
        spec_print_text(list->ptr[i].name, out);
        strbuf_adds(out, ": ");
        input_spec_print(&list->ptr[i], out);
    }
    strbuf_addc(out, '}');
}

void input_spec_fini(struct input_spec *input)
{
    mem_free(input->name);
    mem_free(input->path);
    mem_free(input->hash);
    mem_free(input->blob);
    mem_free(input->run);
    *input = (struct input_spec){ .name = NULL };
}

void input_list_fini(struct input_list *list)
{
    for (size_t i = 0; i < list->len; i++) {
        input_spec_fini(&list->ptr[i]);
    }
    mem_free(list->ptr);
    *list = (struct input_list){ .len = 0 };
}
