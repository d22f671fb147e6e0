/* SPDX-License-Identifier: Apache-2.0 */
/* source_fields.c – finds options that are not declared by a call with a flag: the
 * fields of a dataclass (tyro, HfArgumentParser), a function's parameters (Fire), and
 * absl's DEFINE_ calls. */
#include "client/init/init.h"

#include "base/ascii.h"
#include "client/init/internal.h"

struct reader {
    struct str source;
    struct settings *out;
    struct usage *usage; /* gets required parameters; NULL: they are options */
    bool tyro;           /* flags have hyphens, and booleans are switches */
};

static enum setting_type annotated_type(struct str annotation)
{
    static const struct {
        const char *words;
        enum setting_type type;
    } table[] = {
        { "ist[|uple[|Sequence[", SETTING_ANY },
        { "bool", SETTING_BOOL },
        { "float", SETTING_FLOAT },
        { "int", SETTING_INT },
        { "Path", SETTING_PATH },
        { "str", SETTING_TEXT },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        if (contains_any(annotation, table[i].words)) {
            return table[i].type;
        }
    }
    return SETTING_ANY;
}

static bool is_identifier(struct str name)
{
    for (size_t i = 0; i < name.len; i++) {
        if (!ascii_is_word(name.ptr[i])) {
            return false;
        }
    }
    return name.len > 0;
}

static struct setting named_option(const struct reader *r, struct str name)
{
    char *AUTO_FREE flag = mem_printf("--%.*s", STR_ARG(name));
    if (r->tyro) {
        replace_char(flag, '_', '-');
    }
    return setting_named(r->out, str_from(flag));
}

/* Reads `lr: float = 0.1`; the annotation and the default are optional. */
static void read_field(const struct reader *r, struct str text, bool is_attribute)
{
    size_t equals = python_find(text, '=');
    struct str head = str_sub(text, 0, equals);
    struct str name = str_trim(str_sub(head, 0, str_chr(head, ':')));
    struct str annotation = str_sub(head, str_chr(head, ':') + 1, SIZE_MAX);
    struct str value = str_trim(str_sub(text, equals + 1, SIZE_MAX));
    if (!is_identifier(name) || str_eq_c(name, "self")
        || (is_attribute && annotation.len == 0)) {
        return;
    }
    if (value.len == 0 && r->usage != NULL && r->usage->words_len < USAGE_WORDS_MAX) {
        r->usage->words[r->usage->words_len++] = name;
        return;
    }
    struct setting setting = named_option(r, name);
    setting.dest = is_attribute ? settings_keep(r->out, name) : NULL;
    setting.required = !str_contains(value, "default")
                       && (value.len == 0 || str_contains(value, "field("));
    if (str_contains(value, "field(")) {
        value = python_argument(python_call(value, "field("), "default", -1);
    }
    setting_set_default(r->out, &setting, python_literal(r->source, value));
    setting.type = annotated_type(annotation);
    if (str_contains(annotation, "Literal[")) {
        setting.type = SETTING_ANY;
        source_read_choices(r->out, &setting, python_call(annotation, "Literal["));
    } else if (str_eq_c(value, "True") || str_eq_c(value, "False")) {
        setting.type = SETTING_BOOL;
    }
    if (r->tyro && setting.type == SETTING_BOOL) {
        char *AUTO_FREE off = mem_printf("--no-%s", setting.flag + 2);
        setting.form = FORM_SWITCH;
        setting.off = settings_keep(r->out, str_from(off));
    }
    setting.many = r->usage == NULL && contains_any(annotation, "ist[|uple[|Sequence[");
    settings_add(r->out, &setting);
}

static void read_parameters(const struct reader *r, struct str definition)
{
    struct str parameters = python_call(definition, "(");
    struct str item = { 0 };
    while (python_next_item(&parameters, ',', &item)) {
        read_field(r, item, false);
    }
}

static bool is_class(struct str definition)
{
    return str_starts(str_trim(definition), STR_LIT("class "));
}

/* Reads the dataclass or function of that name. */
static void read_named(const struct reader *r, struct str name)
{
    struct str definition = python_definition(r->source, name);
    if (!is_class(definition)) {
        read_parameters(r, definition);
        return;
    }
    struct str block = python_block(r->source, definition);
    size_t indent = python_indent(block);
    struct str line = { 0 };
    while (str_split_next(&block, '\n', &line)) {
        if (python_indent(line) == indent) {
            read_field(r, str_trim(line), true);
        }
    }
}

/* The options of transformers.TrainingArguments that a sweep needs. */
static void add_training_arguments(const struct reader *r)
{
    static const char *const fields[] = {
        "learning_rate: float = 5e-05",
        "weight_decay: float = 0.0",
        "per_device_train_batch_size: int = 8",
        "num_train_epochs: float = 3.0",
        "output_dir: str = None",
        "eval_strategy: str = 'no'",
        "eval_steps: float = None",
        "do_train: bool = False",
        "do_eval: bool = False",
    };
    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        read_field(r, str_from(fields[i]), false);
    }
}

static void read_hugging_face(const struct reader *r)
{
    struct str classes = python_argument(python_call(r->source, "HfArgumentParser("),
                                         "dataclass_types", 0);
    struct str name = { 0 };
    if (str_at(classes, 0) == '(' || str_at(classes, 0) == '[') {
        classes = python_inside(classes, 0);
    }
    while (python_next_item(&classes, ',', &name)) {
        read_named(r, name);
        if (str_ends(name, STR_LIT("TrainingArguments"))
            || str_contains(python_definition(r->source, name), "TrainingArguments")) {
            add_training_arguments(r);
        }
    }
}

static void read_absl(const struct reader *r)
{
    struct pattern *AUTO_COMPILED pattern =
        find_compile("DEFINE_(?<kind>float|integer|bool|string|enum)\\w*\\(");
    struct str rest = r->source;
    struct str line = { 0 };
    while (str_split_next(&rest, '\n', &line)) {
        struct pattern_match match = { .end = 0 };
        if (!find_next(pattern, line, &match)) {
            continue;
        }
        struct str arguments = python_inside(line, match.end - 1);
        struct str name = python_string(python_argument(arguments, "name", 0));
        bool is_enum = str_eq_c(match.groups[0], "enum");
        struct setting setting = named_option(r, name);
        setting.dest = settings_keep(r->out, name);
        setting.type = annotated_type(match.groups[0]);
        setting.description = settings_keep(
            r->out, python_string(python_argument(arguments, "help", is_enum ? 3 : 2)));
        setting_set_default(
            r->out, &setting,
            python_literal(r->source, python_argument(arguments, "default", 1)));
        if (is_enum) {
            struct str list = python_argument(arguments, "enum_values", 2);
            source_read_choices(r->out, &setting, python_literal(r->source, list));
        }
        if (name.len > 0) {
            settings_add(r->out, &setting);
        }
    }
}

void source_read_fields(struct str source, struct settings *out)
{
    struct reader reader = { .source = source, .out = out };
    read_hugging_face(&reader);
    read_absl(&reader);
    reader.tyro = true;
    read_named(&reader, python_argument(python_call(source, "tyro.cli("), "f", 0));
}

struct usage source_read_fire(struct str source, const char *word, struct settings *out)
{
    struct usage usage = { .words_len = 0 };
    struct reader reader = { .source = source, .out = out, .usage = &usage };
    struct str component =
        python_argument(python_call(source, "Fire("), "component", 0);
    struct str definition = python_definition(source, component);
    struct str scope = source;
    if (definition.len > 0 && !is_class(definition)) {
        read_parameters(&reader, definition);
        return usage;
    }
    if (definition.len > 0) {
        scope = python_block(source, definition);
        reader.usage = NULL;
        read_parameters(&reader, python_definition(scope, STR_LIT("__init__")));
        reader.usage = &usage;
    }
    usage.command = true;
    read_parameters(&reader, python_definition(scope, str_from(word)));
    return usage;
}
