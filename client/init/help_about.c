/* SPDX-License-Identifier: Apache-2.0 */
/* help_about.c – reads an option's default, type, choices and bounds from its
 * description in --help, as the common argument parsers phrase them. */
#include "client/init/init.h"

#define NUM "[-+]?(?:[0-9]+\\.?[0-9]*|\\.[0-9]+)(?:[eE][-+]?[0-9]+)?"

/* Help without placeholders may end with `size [100]` or `loss {ns, hs} [hs]`. */
#define BARE_DEFAULT "(?:\\} \\[| \\[(?=" NUM "\\]))(?<value>[^\\]]+)\\] *$"

/* ---- default ---- */

/* The value at the start of the text: a quoted string, a list, or everything before
 * the next bracket or separator. */
static struct str value_at(struct str text)
{
    char first = str_at(text, 0);
    if (first == '\'' || first == '"') {
        size_t end = str_chr(str_sub(text, 1, SIZE_MAX), first);
        return str_sub(text, 0, end + 2);
    }
    if (first == '[' || first == '(') {
        return str_sub(text, 0, find_closing(text, 0) + 1);
    }
    struct pattern_match match;
    return find("^(?:(?!\\)|\\]|;|,(?: |$)|  |\\. |\\.$).)+", text, &match)
               ? str_trim(match.whole)
               : (struct str){};
}

/* The last default counts: argparse appends the real one to the author's
 * description. */
static void
read_preset(struct settings *owner, struct setting *setting, struct str text)
{
    static const char phrase[] =
        "(?i)(?:\\bdefaults?(?: value)? *(?:[:=]|\\bis\\b|\\bto\\b) *|"
        "[(\\[;,] *defaults? +(?!(?:is|to|value)\\b))"
        "(?:[:=] *)?(?=[^ ])";
    struct pattern_match match;
    for (size_t from = 0; find_from(phrase, text, from, &match); from = match.end) {
        size_t at = (size_t)(match.whole.ptr - text.ptr) + match.whole.len;
        setting->default_value = NULL;
        setting_set_default(owner, setting, value_at(str_sub(text, at, SIZE_MAX)));
    }
    struct str metavar = str_from(setting->metavar);
    if (find("\\(=(?<value>[^)]*)\\)", metavar, &match) /* boost, CLI11 */
        || find("^(?:U?INT|FLOAT|TEXT|ENUM|BOOLEAN)\\b.* \\[(?<value>[^\\]]*)\\]$",
                metavar, &match)
        || (setting->flag[1] != '-' && setting->default_value == NULL
            && find(BARE_DEFAULT, text, &match))) {
        setting_set_default(owner, setting, match.groups[0]);
    }
}

/* ---- type ---- */

static enum setting_type find_type(struct str metavar, struct str description)
{
    static const struct {
        const char *metavar;
        const char *description;
        enum setting_type type;
    } table[] = {
        { "^<?(?i:PATH|FILE|FILENAME|DIR|DIRECTORY|FOLDER)\\b",
          "\\btype: (?:\\w*Path|Optional\\[Path)", SETTING_PATH },
        { "^<?(?:FLOAT|float|DOUBLE|double|NUMBER)\\b",
          "\\btype: (?:float|double)|\\((?:a|a non-negative|a positive) number",
          SETTING_FLOAT },
        { "^<?(?:INTEGER|integer|U?INT|int)\\b",
          "\\btype: u?int|\\((?:an|a non-negative|a positive) integer", SETTING_INT },
        { "^<?(?:BOOLEAN|BOOL|boolean|bool)\\b", "\\btype: bool", SETTING_BOOL },
        { "^<?(?:TEXT|text|STRING|string|STR)\\b", "\\btype: (?:str|string)\\b",
          SETTING_TEXT },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        if (finds(table[i].metavar, metavar)
            || finds(table[i].description, description)) {
            return table[i].type;
        }
    }
    return SETTING_ANY;
}

static bool is_boolean(const char *text)
{
    return text != NULL && finds("^(?i:true|false)$", str_from(text));
}

/* ---- choices and bounds ---- */

static void
add_choices(struct settings *owner, struct setting *setting, struct str list)
{
    char sep = str_chr(list, '|') < list.len ? '|' : ',';
    struct str part = {};
    while (setting->choices_len < SETTING_CHOICES_MAX
           && str_split_next(&list, sep, &part)) {
        setting->choices[setting->choices_len++] = settings_keep(owner, str_trim(part));
    }
}

static void read_choices(struct settings *owner, struct setting *setting)
{
    struct pattern_match match;
    if (find("(?:^|:)\\{(?<list>[^{}]+)\\}|^[\\[<](?<list2>[^|\\]>]+(?:\\|[^|\\]>]+)+)["
             "\\]>]",
             str_from(setting->metavar), &match)
        || find("^ *<(?<list>[^|>]+(?:\\|[^|>]+)+)>", str_from(setting->description),
                &match)) {
        bool second = match.groups[0].ptr == NULL;
        add_choices(owner, setting, match.groups[second ? 1 : 0]);
    }
}

static double number(struct str text, double otherwise)
{
    double value = otherwise;
    IGNORE_ERR(num_parse_f64(text, &value), "then it is not told");
    return value;
}

static void read_bounds(struct setting *setting, struct str text)
{
    struct pattern_match match;
    if (find("(?:(?<low>" NUM ") *<=? *)?\\bx *<=? *(?<high>" NUM ")", text, &match)
        || find("\\bin \\[(?<low>" NUM ") - (?<high>" NUM ")\\]", text, &match)) {
        setting->low = number(match.groups[0], setting->low);
        setting->high = number(match.groups[1], setting->high);
    } else if (find("\\bx *>=? *(?<low>" NUM ")", text, &match)) {
        setting->low = number(match.groups[0], setting->low);
    }
}

/* ---- all of it ---- */

/* typer prints the metavar in a separate column. */
static void split_column(struct settings *owner, struct setting *setting)
{
    struct pattern_match match;
    if (setting->metavar[0] == '\0'
        && find(
            "^ *(?<word>(?:INTEGER|FLOAT|TEXT|PATH|FILE|FILENAME|DIRECTORY|BOOLEAN)(?: "
            "RANGE)?)(?= |$)",
            str_from(setting->description), &match)) {
        setting->metavar = settings_keep(owner, match.groups[0]);
        setting->description = settings_keep(
            owner,
            str_trim(str_sub(str_from(setting->description), match.end, SIZE_MAX)));
    }
}

static enum setting_form find_form(const struct setting *setting, bool takes_value)
{
    bool value = takes_value || setting->metavar[0] != '\0'
                 || setting->type != SETTING_ANY
                 || (setting->flag[1] != '-'
                     && finds(BARE_DEFAULT, str_from(setting->description)))
                 || finds("^\\(.*\\); default: ", str_from(setting->description));
    if (!value) {
        return FORM_SWITCH;
    }
    if (finds("\\btype: \\w+ +default: ", str_from(setting->description))) {
        return FORM_JOINED; /* gflags accepts booleans only as -nesterov=false */
    }
    return strncmp(setting->flag, "--", 2) == 0 ? FORM_JOINED : FORM_APART;
}

/* The description without the parts that were parsed. */
static struct str plain_description(struct str description)
{
    struct pattern_match match;
    if (find("^ *<[^>]*>: *|^REQUIRED *|^[*] *", description, &match)) {
        description = str_sub(description, match.end, SIZE_MAX);
    }
    if (find("^\\((?<text>[^()]*)\\)(?:;| +type:)", description, &match)) {
        return match.groups[0];
    }
    return find(" *(?:[(\\[;,] *)?(?i:\\b(?:by |the )?defaults?\\b|\\btype: "
                "|\\brequired\\b)| "
                "*\\[(?:" NUM "<=?)?x[<>]",
                description, &match)
               ? str_sub(description, 0, (size_t)(match.whole.ptr - description.ptr))
               : description;
}

void help_describe(struct settings *owner, struct setting *setting, bool takes_value)
{
    split_column(owner, setting);
    struct str metavar = str_from(setting->metavar);
    struct str description = str_from(setting->description);
    char *AUTO_FREE both = mem_printf("%s  %s", setting->metavar, setting->description);
    if (setting->type == SETTING_ANY) {
        setting->type = find_type(metavar, description);
    }
    read_choices(owner, setting);
    read_bounds(setting, str_from(both));
    read_preset(owner, setting, description);
    setting->form =
        setting->off != NULL ? FORM_SWITCH : find_form(setting, takes_value);
    if (setting->form != FORM_SWITCH && setting->type == SETTING_ANY
        && is_boolean(setting->default_value)) {
        setting->type = SETTING_BOOL;
    }
    setting->many = finds("\\.\\.\\.|^(\\w+) \\1(?: |$)", metavar);
    setting->required = finds(
        "\\[required\\]|(?:^|[;,\\[] ?)required\\]|\\bREQUIRED\\b", str_from(both));
    setting->description =
        settings_keep(owner, str_trim(plain_description(description)));
}
