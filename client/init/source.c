/* SPDX-License-Identifier: Apache-2.0 */
/* source.c – finds option declarations of argparse, click and R's optparse in source
 * code. */
#include "client/init/init.h"

#include "client/init/internal.h"

enum {
    HEAD_BYTES = 200, /* within which a declaration names its flags */
    CALL_BYTES = 4000 /* of one declaration, its help included */
};

#define LITERAL                                                                        \
    "\"[^\"]*\"|'[^']*'|\\[[^\\[\\]]*\\]|\\([^()]*\\)|[-+]?[\\w.]+(?:[eE]-[0-9]+)?"

/* The remaining arguments of a call from `at` on. An inner closing bracket, as in
 * make_option(c("-l", "--lr"), …), is followed by a comma. */
static struct str rest_of_call(struct str source, size_t at)
{
    int depth = 0;
    char quote = 0;
    size_t i = at;
    for (; i < source.len; i++) {
        char c = source.ptr[i];
        if (quote != 0) {
            i += c == '\\' ? 1 : 0;
            if (c == quote) {
                quote = 0;
            }
        } else if (c == '"' || c == '\'') {
            quote = c;
        } else if (c == '#') {
            i += str_chr(str_sub(source, i, SIZE_MAX), '\n');
        } else if (strchr("([{", c) != NULL) {
            depth++;
        } else if (strchr(")]}", c) != NULL && depth-- == 0) {
            if (i + 1 >= source.len || source.ptr[i + 1] != ',') {
                break;
            }
            depth = 0;
        }
    }
    return str_sub(source, at, i < source.len ? i - at : SIZE_MAX);
}

static enum setting_type read_type(struct str word)
{
    static const struct {
        const char *words;
        enum setting_type type;
    } table[] = {
        { "^(?:int|integer|INT)$", SETTING_INT },
        { "^(?:float|double|numeric|FLOAT)$", SETTING_FLOAT },
        { "^(?:str|character)$", SETTING_TEXT },
        { "^\\w*(?:Path|path|FileType|File)$", SETTING_PATH },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        if (finds(table[i].words, word)) {
            return table[i].type;
        }
    }
    return SETTING_ANY;
}

void source_read_choices(struct settings *owner,
                         struct setting *setting,
                         struct str list)
{
    struct str parts[SETTING_CHOICES_MAX];
    bool computed = contains_any(list, " for |*|.keys(");
    size_t len = computed ? 0 : setting_parts(list, parts, SETTING_CHOICES_MAX);
    for (size_t i = 0; i < len; i++) {
        setting->choices[i] = settings_keep(owner, parts[i]);
    }
    setting->choices_len = len;
}

/* argparse passes a value on as a string unless `type` converts it. `type=bool` makes
 * every non-empty string true, including "False", and so does a test of the string. */
static void
check_conversion(struct setting *setting, struct str source, struct str args)
{
    struct str type = python_argument(args, "type", -1);
    struct str value = python_argument(args, "default", -1);
    bool is_string = type.len == 0 && !contains_any(args, "action|**");
    char *AUTO_FREE converted =
        mem_printf("(?:float|int|eval)\\(\\w+\\.\\Q%s\\E\\)", setting->dest);
    double number = 0;
    if (str_eq_c(type, "bool")
        || (is_string && (str_eq_c(value, "True") || str_eq_c(value, "False")))) {
        setting->type = SETTING_BOOL;
        setting->always_true = true;
    } else if (is_string && num_parse_f64(value, &number) == ERR_OK
               && !finds(converted, source)) {
        setting->excluded =
            "declared without type=, so a value would arrive as a string";
    } else if (str_at(value, 0) == '[' && python_inside(value, 0).len + 2 == value.len
               && !contains_any(args, "nargs|action|ist[")) {
        setting->excluded = "declared without nargs=, so it cannot be given a list";
    }
}

/* A default in a help string is often outdated. In that case the call contains both
 * numbers. */
static bool
help_is_outdated(const char *default_value, struct str args, struct str declared)
{
    double in_help = 0;
    double real = 0;
    struct str help = str_sub(args, str_find(args, STR_LIT("help")), SIZE_MAX);
    return num_parse_f64(str_from(default_value), &in_help) == ERR_OK
           && num_parse_f64(declared, &real) == ERR_OK && in_help != real
           && str_find(help, str_from(default_value)) < help.len;
}

/* The attribute in which argparse stores the option. */
static char *dest_of(const struct setting *setting, struct str args)
{
    struct pattern_match match;
    if (find("\\bdest *= *[\"'](?<name>\\w+)", args, &match)) {
        return mem_strndup(match.groups[0].ptr, match.groups[0].len);
    }
    char *dest = mem_strdup(setting->flag + strspn(setting->flag, "-"));
    replace_char(dest, '-', '_');
    return dest;
}

/* The line up to byte `at`. */
static struct str line_before(struct str source, size_t at)
{
    size_t start = at;
    while (start > 0 && source.ptr[start - 1] != '\n') {
        start--;
    }
    return str_sub(source, start, at - start);
}

/* What follows `dest=` in the last set_defaults() that has it; `otherwise` if none has.
 */
static struct str
last_set_default(struct str source, const char *dest, struct str otherwise)
{
    const struct str call = STR_LIT(".set_defaults(");
    struct str value = otherwise;
    for (size_t at = 0; (at = str_find(source, call)) < source.len;) {
        bool is_comment = finds("^\\s*#", line_before(source, at));
        source = str_sub(source, at + call.len, SIZE_MAX);
        struct str args = str_sub(rest_of_call(source, 0), 0, CALL_BYTES);
        struct pattern_match match = { .end = 0 };
        while (!is_comment && match.end < args.len
               && find_from("\\b(?<name>\\w+) *= *", args, match.end, &match)) {
            if (str_eq_c(match.groups[0], dest)) {
                value = str_sub(args, match.end, SIZE_MAX);
            }
        }
    }
    return value;
}

/* Empty: there is none, or it is computed. Of `default=` and set_defaults(), argparse
 * takes the later one. `args` is a part of `source`. */
static struct str
find_default(struct str source, const struct setting *setting, struct str args)
{
    char *AUTO_FREE dest = dest_of(setting, args);
    struct pattern_match match;
    struct str value = STR_LIT("");
    if (find("\\bdefault *= *", args, &match)) {
        value = str_sub(args, match.end, SIZE_MAX);
        source = str_sub(source, (size_t)(args.ptr - source.ptr), SIZE_MAX);
    }
    value = last_set_default(source, dest, value);
    return find("^(?<value>" LITERAL ") *(?:,|\\)|\\n|$)", value, &match)
               ? match.groups[0]
               : STR_LIT("");
}

/* All flags of the declaration. `args` is the part of `source` after one of them. */
static const char *
find_aliases(struct settings *owner, struct str source, struct str args)
{
    size_t at = (size_t)(args.ptr - source.ptr);
    size_t start = at;
    struct pattern_match match;
    while (start > 0 && at - start < HEAD_BYTES && source.ptr[start - 1] != '(') {
        start--;
    }
    if (!find("^(?:\\s*[\"']-[\\w-]+[\"']\\s*,?)+", str_sub(source, start, HEAD_BYTES),
              &match)
        || start + match.end < at) {
        return NULL;
    }
    char *AUTO_FREE flags = mem_strndup(match.whole.ptr, match.whole.len);
    replace_char(flags, '\'', '"');
    return settings_keep(owner, str_from(flags));
}

static void describe(struct settings *owner,
                     struct setting *setting,
                     struct str source,
                     struct str args)
{
    struct pattern_match match;
    struct str default_value = find_default(source, setting, args);
    struct str constant = python_literal(source, default_value);
    default_value = constant.len > 0 ? constant : default_value;
    if (setting->default_value == NULL
        || help_is_outdated(setting->default_value, args, default_value)) {
        setting_set_default(owner, setting, default_value);
    }
    setting->aliases = find_aliases(owner, source, args);
    setting->appends =
        finds("action *= *[\"'](?:append|extend)|multiple *= *True", args);
    setting->no_effect =
        (str_eq_c(default_value, "True") && finds("store_true", args))
        || (str_eq_c(default_value, "False") && finds("store_false", args));
    if (setting->type == SETTING_ANY
        && find("\\btype *= *(?:click\\.|pathlib\\.|argparse\\.)?[\"']?(?<type>\\w+)",
                args, &match)) {
        setting->type = read_type(match.groups[0]);
    }
    if (setting->choices_len == 0
        && find("(?:\\bchoices *= *|Choice\\( *)(?<list>[\\[(][^\\])]*[\\])])", args,
                &match)) {
        source_read_choices(owner, setting, match.groups[0]);
    }
    setting->required = setting->required || finds("\\brequired *= *True", args);
    setting->takes_rest = str_contains(args, "REMAINDER");
    if (setting->description[0] == '\0') {
        setting->description =
            settings_keep(owner, python_string(python_argument(args, "help", -1)));
    }
    if (str_contains(line_before(source, (size_t)(args.ptr - source.ptr)),
                     "add_argument(")) {
        char *AUTO_FREE dest = dest_of(setting, args);
        setting->dest = settings_keep(
            owner, strchr(dest, '.') != NULL ? setting_leaf(setting) : str_from(dest));
        check_conversion(setting, source, args);
    }
}

/* Finds the declaration: the text after the quoted flag. */
static bool find_declared(struct str source, const char *flag, struct str *args_out)
{
    for (int i = 0; i < 2; i++) {
        const char *mark = i == 0 ? "\"" : "'";
        char *AUTO_FREE text = mem_printf("%s%s%s", mark, flag, mark);
        size_t at = str_find(source, str_from(text));
        if (at < source.len) {
            *args_out = str_sub(rest_of_call(source, at + strlen(text)), 0, CALL_BYTES);
            return true;
        }
    }
    return false;
}

static void describe_field(struct settings *owner,
                           struct setting *setting,
                           const struct setting *field)
{
    if (setting->type == SETTING_ANY) {
        setting->type = field->type;
    }
    if (field->dest == NULL) {
        return;
    }
    setting->dest = settings_keep(owner, str_from(field->dest));
    if (field->default_value != NULL) {
        setting_set_default(owner, setting, str_from(field->default_value));
    }
}

void source_describe(struct str source, struct settings *settings)
{
    /* An option that the help hides may look like an abbreviation of another. */
    bool abbreviates = str_contains(source, "add_argument(")
                       && !str_contains(source, "allow_abbrev=False")
                       && !str_contains(source, "help=argparse.SUPPRESS")
                       && !str_contains(source, "help=SUPPRESS");
    struct settings AUTO_SETTINGS fields;
    settings_init(&fields);
    source_read_fields(source, &fields);
    for (size_t i = 0; i < settings->list.len; i++) {
        struct setting *setting = &settings->list.ptr[i];
        const struct setting *field = settings_find(&fields, str_from(setting->flag));
        struct str args = { 0 };
        if (field != NULL) {
            describe_field(settings, setting, field);
        } else if (setting->form != FORM_PLAIN
                   && find_declared(source, setting->flag, &args)) {
            describe(settings, setting, source, args);
            setting->abbreviates = abbreviates;
        }
    }
}

/* Reads one declaration; `args` starts after the call's opening bracket. */
static void read_call(struct str args, struct settings *out)
{
    struct pattern_match match;
    if (!find("^\\s*(?:c\\( *)?(?:[\"']-\\w+[\"'], *)?"
              "[\"'](?<flag>--?[A-Za-z][\\w.-]*)[\"']",
              str_sub(args, 0, HEAD_BYTES), &match)) {
        return;
    }
    struct setting setting = setting_named(out, match.groups[0]);
    args = str_sub(rest_of_call(args, match.end), 0, CALL_BYTES);
    bool is_switch = contains_any(args, "store_true|store_false|store_const|is_flag|"
                                        "BooleanOptionalAction|\"count\"|'count'");
    bool is_long = strncmp(setting.flag, "--", 2) == 0;
    setting.form = is_switch ? FORM_SWITCH : is_long ? FORM_JOINED : FORM_APART;
    setting.many = finds("nargs *= *(?:[\"'][+*]|[2-9])", args);
    if (str_contains(args, "BooleanOptionalAction")) {
        char *AUTO_FREE off = mem_printf("--no-%s", setting.flag + 2);
        setting.off = settings_keep(out, str_from(off));
    }
    settings_add(out, &setting);
}

/* Notes a positional argument of argparse that cannot be omitted. */
static void read_positional(struct str args, struct usage *usage)
{
    args = rest_of_call(args, 0);
    struct str name = python_string(python_argument(args, "", 0));
    struct str count = python_argument(args, "nargs", -1);
    if (name.len > 0 && name.ptr[0] != '-' && usage->words_len < USAGE_WORDS_MAX
        && !contains_any(count, "?|*|REMAINDER")) {
        usage->words[usage->words_len++] = name;
    }
}

/* The variable that holds the parser of a subcommand; empty if there is none. */
static struct str subparser_of(struct str source, const char *word)
{
    struct str line = { 0 };
    while (word != NULL && str_split_next(&source, '\n', &line)) {
        struct str name = python_argument(python_call(line, ".add_parser("), "name", 0);
        if (name.len > 0 && str_eq_c(python_string(name), word)) {
            return str_trim(str_sub(line, 0, str_chr(line, '=')));
        }
    }
    return (struct str){ 0 };
}

struct usage source_read(struct str source, const char *word, struct settings *out)
{
    static const char *const calls[] = { "add_argument(", "add_option(", "make_option(",
                                         "click.option(", "typer.Option(" };
    struct usage usage = { .command =
                               contains_any(source, ".add_subparsers(|click.group(") };
    struct str parser = subparser_of(source, word);
    for (size_t i = 0; i < ARRAY_LEN(calls); i++) {
        struct str rest = source;
        for (size_t at = 0; (at = str_find(rest, str_from(calls[i]))) < rest.len;) {
            struct str before =
                line_before(source, (size_t)(rest.ptr - source.ptr) + at);
            rest = str_sub(rest, at + strlen(calls[i]), SIZE_MAX);
            if (parser.len > 0 && find_word(before, parser, 0) == before.len) {
                continue; /* it belongs to another subcommand */
            }
            read_call(rest, out);
            if (i == 0) {
                read_positional(rest, &usage);
            }
        }
    }
    source_read_fields(source, out);
    source_describe(source, out);
    return usage;
}
