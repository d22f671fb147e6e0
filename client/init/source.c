/* SPDX-License-Identifier: Apache-2.0 */
/* source.c – finds option declarations, such as those of R's optparse, in source code
 * that is not Python. */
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
    size_t len = setting_parts(list, parts, SETTING_CHOICES_MAX);
    for (size_t i = 0; i < len; i++) {
        setting->choices[i] = settings_keep(owner, parts[i]);
    }
    setting->choices_len = len;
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
    struct str default_value =
        find("\\bdefault *= *(?<value>" LITERAL ") *(?:,|\\)|\\n|$)", args, &match)
            ? match.groups[0]
            : STR_LIT("");
    if (setting->default_value == NULL
        || help_is_outdated(setting->default_value, args, default_value)) {
        setting_set_default(owner, setting, default_value);
    }
    setting->aliases = find_aliases(owner, source, args);
    setting->appends = finds("action *= *[\"']append", args);
    if (setting->type == SETTING_ANY
        && find("\\btype *= *[\"']?(?<type>\\w+)", args, &match)) {
        setting->type = read_type(match.groups[0]);
    }
    if (setting->description[0] == '\0'
        && find("\\bhelp *= *(?<text>\"[^\"]*|'[^']*)", args, &match)) {
        setting->description =
            settings_keep(owner, str_sub(match.groups[0], 1, SIZE_MAX));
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

void source_describe(struct str source, struct settings *settings)
{
    for (size_t i = 0; i < settings->list.len; i++) {
        struct setting *setting = &settings->list.ptr[i];
        struct str args = {};
        if (setting->form != FORM_PLAIN
            && find_declared(source, setting->flag, &args)) {
            describe(settings, setting, source, args);
            setting->abbreviates = str_contains(source, "add_argument(");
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
    bool is_switch = contains_any(args, "store_true|store_false|store_const");
    bool is_long = strncmp(setting.flag, "--", 2) == 0;
    setting.form = is_switch ? FORM_SWITCH : is_long ? FORM_JOINED : FORM_APART;
    setting.many = finds("nargs *= *(?:[\"'][+*]|[2-9])", args);
    settings_add(out, &setting);
}

struct usage source_read(struct str source, struct settings *out)
{
    struct pattern *AUTO_COMPILED call =
        find_compile("add_argument\\((?:[\"'](?<positional>\\w+)[\"'](?![^)]*nargs))?|("
                     "?:add|make)_option\\(");
    struct pattern_match match = { .end = 0 };
    struct usage usage = { .words_len = 0 };
    while (find_next(call, source, &match)) {
        read_call(str_sub(source, match.end, SIZE_MAX), out);
        if (match.groups[0].len > 0 && usage.words_len < USAGE_WORDS_MAX) {
            usage.words[usage.words_len++] = match.groups[0];
        }
    }
    source_describe(source, out);
    return usage;
}

struct start source_start_other(struct str source)
{
    struct str line = {};
    struct start start = { .kind = START_NO_ARGUMENTS };
    while (str_split_next(&source, '\n', &line)) {
        struct str code = str_trim(line);
        if (str_at(code, 0) == '#' || str_starts(code, STR_LIT("//"))) {
            continue;
        }
        if (contains_any(code,
                         "--help|parse_args|OptionParser|ArgParse|arg_parser|docopt|"
                         "argparse|GetOptions|commander|yargs|CmdLine|Comonicon")) {
            return (struct start){ .kind = START_HELP };
        }
        if (contains_any(code, "commandArgs|ARGV|ARGS|argv|arg[|getopt")
            || finds("\\$\\{?[1-9@*]", code)) {
            start.kind = START_NO_HELP;
        }
    }
    return start;
}
