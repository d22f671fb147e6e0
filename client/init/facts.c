/* SPDX-License-Identifier: Apache-2.0 */
/* facts.c – turns the probe's description of a Python program into settings. */
#include "client/init/internal.h"

#define USES_BYTES_MAX ((size_t)4096)

const char *facts_item(const json_t *facts, const char *key, size_t index)
{
    return json_string_value(json_array_get(json_object_get(facts, key), index));
}

bool facts_has(const json_t *facts, const char *key, struct str wanted)
{
    const char *item = NULL;
    for (size_t i = 0; (item = facts_item(facts, key, i)) != NULL; i++) {
        if (str_eq_c(wanted, item)) {
            return true;
        }
    }
    return false;
}

struct start facts_start(const json_t *facts)
{
    static const char *const kinds[] = {
        [START_HELP] = "help",
        [START_NO_ARGUMENTS] = "no_arguments",
        [START_NO_HELP] = "no_help",
        [START_FIXED] = "fixed",
        [START_WORKS_FIRST] = "works_first",
        [START_UNREADABLE] = "unreadable",
        [START_FIRE] = "fire",
    };
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        if (str_eq_c(str_from(json_str(facts, "start")), kinds[i])) {
            return (struct start){ .kind = (enum start_kind)i,
                                   .line = str_from(json_str(facts, "start_line")) };
        }
    }
    return (struct start){ .kind = START_NO_HELP };
}

/* ---- options ---- */

static const char *keep(struct settings *owner, const json_t *object, const char *key)
{
    const char *text = json_str(object, key);
    return text != NULL ? settings_keep(owner, str_from(text)) : NULL;
}

static double number_or(const json_t *option, const char *key, double otherwise)
{
    const json_t *value = json_object_get(option, key);
    return json_is_number(value) ? json_number_value(value) : otherwise;
}

static void
describe(struct settings *owner, struct setting *setting, const json_t *option)
{
    static const char *const types[SETTING_TYPE_NR] = {
        [SETTING_INT] = "int",   [SETTING_FLOAT] = "float", [SETTING_BOOL] = "bool",
        [SETTING_TEXT] = "text", [SETTING_PATH] = "path",
    };
    for (int i = SETTING_INT; i < SETTING_TYPE_NR && setting->type == SETTING_ANY;
         i++) {
        if (str_eq_c(str_from(json_str(option, "type")), types[i])) {
            setting->type = (enum setting_type)i;
        }
    }
    const char *choice = NULL;
    for (size_t i = 0;
         i < SETTING_CHOICES_MAX && (choice = facts_item(option, "choices", i)) != NULL;
         i++) {
        setting->choices[i] = settings_keep(owner, str_from(choice));
        setting->choices_len = i + 1;
    }
    /* An MLproject file passes its own default. */
    if (setting->form != FORM_ENTRY || setting->default_value == NULL) {
        setting_set_default(owner, setting, str_from(json_str(option, "default")));
    }
    setting->aliases = keep(owner, option, "aliases");
    setting->dest = keep(owner, option, "dest");
    setting->excluded = text_or(keep(owner, option, "excluded"), setting->excluded);
    setting->appends = json_flag(option, "appends");
    setting->no_effect = json_flag(option, "no_effect");
    setting->takes_rest = json_flag(option, "takes_rest");
    setting->always_true = json_flag(option, "always_true");
    setting->abbreviates = json_flag(option, "abbreviates");
}

static struct setting read_option(struct settings *owner, const json_t *option)
{
    struct setting setting = setting_named(owner, str_from(json_str(option, "flag")));
    setting.description = text_or(keep(owner, option, "description"), "");
    setting.metavar = text_or(keep(owner, option, "metavar"), "");
    help_describe(owner, &setting, true); /* choices are often only in the help */
    if (json_str(option, "type") != NULL && setting.type != SETTING_PATH) {
        setting.type = SETTING_ANY;
    }
    describe(owner, &setting, option);
    setting.form = json_flag(option, "switch") ? FORM_SWITCH : setting.form;
    setting.off = keep(owner, option, "off");
    setting.many = json_flag(option, "many");
    setting.required = json_flag(option, "required");
    setting.low = number_or(option, "low", setting.low);
    setting.high = number_or(option, "high", setting.high);
    setting.commands_after = (size_t)number_or(option, "commands_after", 0);
    if (setting.many && setting.commands_after > 0) {
        setting.excluded = "it would take the subcommand for one of its values";
    }
    return setting;
}

struct usage facts_read_parser(const json_t *parser, struct settings *out)
{
    struct usage usage = { .command = json_flag(parser, "needs_command"),
                           .program = str_from(keep(out, parser, "commands")) };
    const json_t *options = json_object_get(parser, "options");
    for (size_t i = 0; i < json_array_size(options); i++) {
        struct setting setting = read_option(out, json_array_get(options, i));
        settings_add(out, &setting);
    }
    const char *word = NULL;
    while (usage.words_len < USAGE_WORDS_MAX
           && (word = facts_item(parser, "positionals", usage.words_len)) != NULL) {
        usage.words[usage.words_len++] = str_from(settings_keep(out, str_from(word)));
    }
    return usage;
}

void facts_describe(struct inference *init)
{
    const json_t *options =
        json_object_get(json_object_get(init->facts, "parser"), "options");
    if (init->facts == NULL) {
        source_describe(strbuf_str(&init->source), &init->settings);
    }
    for (size_t i = json_array_size(options); i-- > 0;) { /* the first one counts */
        const json_t *option = json_array_get(options, i);
        struct setting *setting =
            settings_find(&init->settings, str_from(json_str(option, "flag")));
        if (setting != NULL) {
            describe(&init->settings, setting, option);
        }
    }
}

const struct setting *facts_setting(const struct settings *settings, struct str name)
{
    for (size_t i = 0; i < settings->list.len; i++) {
        char *AUTO_FREE identifier = setting_identifier(&settings->list.ptr[i]);
        if (str_eq_c(name, identifier)) {
            return &settings->list.ptr[i];
        }
    }
    return NULL;
}

void facts_read_wandb(const json_t *keys, struct settings *out)
{
    for (size_t i = 0; i < json_array_size(keys); i++) {
        struct setting key = read_option(out, json_array_get(keys, i));
        key.form = FORM_ENTRY;
        key.untyped = true;
        if (facts_setting(out, str_from(key.flag)) == NULL) {
            settings_add(out, &key);
        }
    }
}

/* ---- uses ---- */

static const char *lines_with(struct inference *init, struct str name)
{
    struct strbuf AUTO_STRBUF lines = STRBUF_INIT(USES_BYTES_MAX);
    struct str rest = strbuf_str(&init->source);
    for (size_t at = 0; (at = find_word(rest, name, 0)) < rest.len;) {
        struct str line = find_line_at(rest, at);
        if (!contains_any(line, "add_argument(|DEFINE_")
            && lines.len + line.len < USES_BYTES_MAX) {
            strbuf_addf(&lines, "%.*s\n", STR_ARG(line));
        }
        rest = str_sub(rest, (size_t)(line.ptr - rest.ptr) + line.len + 1, SIZE_MAX);
    }
    return settings_keep(&init->settings, strbuf_str(&lines));
}

void facts_find_uses(struct inference *init)
{
    const json_t *facts = init->facts;
    AUTO_VEC VEC(size_t) unused = {};
    size_t checked = 0;
    /* Hugging Face's Trainer reads the keys that the script does not declare. */
    bool library_reads_keys =
        str_contains(strbuf_str(&init->source), "HfArgumentParser(");
    for (size_t i = 0; i < init->settings.list.len; i++) {
        struct setting *setting = &init->settings.list.ptr[i];
        char *AUTO_FREE identifier = setting_identifier(setting);
        struct str name = str_from(identifier);
        setting->uses = lines_with(init, name);
        if (!setting->constant && facts_has(facts, "overwritten", name)) {
            setting->excluded = "the program overwrites it";
        }
        if (setting_is_option(setting) && facts_has(facts, "preset", name)) {
            setting->doubt = "the program may overwrite it with a preset";
        }
        if (setting->dest != NULL || (setting->key != NULL && !library_reads_keys)) {
            checked++;
            if (!facts_has(facts, "accessed", name)
                && (setting->dest != NULL || !facts_has(facts, "variables", name))) {
                vec_push(&unused, i);
            }
        }
    }
    /* If most seem unused, they are read in a way that is not visible here. */
    bool is_sure = json_flag(facts, "all_named") && 2 * unused.len <= checked;
    for (size_t i = 0; is_sure && i < unused.len; i++) {
        init->settings.list.ptr[unused.ptr[i]].excluded = "the source never reads it";
    }
}

/* ---- paths ---- */

static const char *path_value(const struct setting *setting)
{
    if (setting != NULL && setting->given
        && str_at(str_from(setting->default_value), 0) == '{') {
        return setting->default_value; /* a placeholder in a sweep's command */
    }
    if (setting == NULL || setting->choices_len > 0
        || (setting->type != SETTING_ANY && setting->type < SETTING_TEXT)) {
        return "*";
    }
    const char *value = text_or(setting->assigned, setting->default_value);
    return value != NULL && strchr(value, '$') == NULL ? value : "*";
}

const char *facts_path(struct inference *init, const char *pattern)
{
    struct strbuf AUTO_STRBUF path = STRBUF_INIT(PATH_BYTES_MAX);
    for (struct str rest = str_from(pattern); rest.len > 0;) {
        struct str part = str_sub(rest, 0, 1);
        size_t end = 0;
        if (rest.ptr[0] == '{') {
            end = str_chr(rest, '}');
            part = str_from(
                path_value(facts_setting(&init->settings, str_sub(rest, 1, end - 1))));
        }
        if (!(str_eq_c(part, "*") || str_eq_c(part, "/"))
            || !str_ends(strbuf_str(&path), part)) {
            strbuf_add_str(&path, part);
        }
        rest = str_sub(rest, end + 1, SIZE_MAX);
    }
    while (str_starts(strbuf_str(&path), STR_LIT("./"))) {
        strbuf_consume(&path, 2);
    }
    return pattern != NULL ? draft_keep(&init->draft, "%s", strbuf_cstr(&path)) : NULL;
}

const char *facts_file(struct inference *init, const char *key, size_t index)
{
    return facts_path(init, facts_item(init->facts, key, index));
}
