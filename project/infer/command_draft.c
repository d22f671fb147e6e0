/* SPDX-License-Identifier: Apache-2.0 */
/* command_draft.c – drafts the command and the search space: replaces the values of
 * hyperparameters in the user's command with placeholders, and adds the options that
 * it omits. search_range.h chooses the ranges. */
#include "project/infer/command_draft.h"

#include <string.h>

#include "base/num.h"
#include "project/infer/default_guess.h"
#include "project/infer/find.h"
#include "project/infer/search_range.h"

enum {
    PARTS_MAX = 8,    /* of an option that takes several values */
    SEARCHED_MAX = 12 /* a sweep of usual length cannot resolve more */
};

struct writer {
    struct settings *settings;
    struct draft *draft;
    struct str
        positionals[USAGE_WORDS_MAX]; /* positional arguments of the usage line */
    size_t positionals_len;
    bool only_known;    /* search only well-known hyperparameters */
    size_t plain_words; /* positional arguments that the user gave, so far */
};

/* "0.1; initial learning rate", for the line of a parameter. */
static const char *note_of(struct writer *w, const struct setting *setting)
{
    struct str description = str_from(setting->description);
    const char *default_value =
        setting->default_value != NULL ? setting->default_value : "";
    const char *between = default_value[0] != '\0' && description.len > 0 ? "; " : "";
    return draft_keep(w->draft, "%s%s%.*s", default_value, between,
                      STR_ARG(description));
}

/* The name of the parameter for a setting. Owned. */
static char *param_name(const struct setting *setting, const char *suffix)
{
    char *name = mem_printf("%s%s", setting->flag + strspn(setting->flag, "-"), suffix);
    replace_char(name, '-', '_'); /* it would be a minus in expressions */
    return name;
}

/* The parameter value that gives the program's default behaviour; empty if unknown. */
static struct str default_of(const struct setting *setting)
{
    struct str default_value = str_from(setting->default_value);
    if (setting->form != FORM_SWITCH) {
        return default_value;
    }
    if (setting->off == NULL) {
        return STR_LIT("false"); /* the switch is not passed */
    }
    /* click prints the name of the switch that is the default. */
    if (finds("^(?i:true)$", default_value)
        || str_eq_c(default_value, setting->flag + strspn(setting->flag, "-"))) {
        return str_from(setting->flag);
    }
    if (finds("^(?i:false)$", default_value)
        || str_eq_c(default_value, setting->off + strspn(setting->off, "-"))) {
        return str_from(setting->off);
    }
    return STR_LIT("");
}

static const char *add_param(struct writer *w,
                             const struct setting *setting,
                             const char *suffix,
                             const char *range,
                             struct str default_value)
{
    char *AUTO_FREE name = param_name(setting, suffix);
    struct strbuf AUTO_STRBUF value = STRBUF_INIT(YAML_BYTES_MAX);
    default_guess_add(range, default_value, &value);
    return draft_add_param(w->draft, str_from(name), strbuf_cstr(&value),
                           note_of(w, setting));
}

/* Adds a parameter for each value of --hidden 64 32. Returns false if their number
 * is unknown. */
static bool write_many(struct writer *w, const struct setting *setting)
{
    struct str parts[PARTS_MAX];
    size_t len =
        setting->default_value == NULL
            ? 0
            : setting_parts(str_from(setting->default_value), parts, PARTS_MAX);
    double number = 0;
    for (size_t i = 0; i < len; i++) {
        if (num_parse_f64(parts[i], &number) != ERR_OK) {
            return false;
        }
    }
    if (len > 0) {
        draft_add_word(w->draft, str_from(setting->flag));
    }
    for (size_t i = 0; i < len; i++) {
        struct strbuf AUTO_STRBUF value = STRBUF_INIT(YAML_BYTES_MAX);
        char suffix[NUM_TEXT_SIZE + 1] = "_";
        num_format_i64((int64_t)i + 1, suffix + 1);
        search_range_for_number(setting, parts[i], &value);
        draft_add_template(
            w->draft,
            draft_keep(w->draft, "{%s}",
                       add_param(w, setting, suffix, strbuf_cstr(&value), parts[i])));
    }
    return len > 0;
}

static void
write_one(struct writer *w, const struct setting *setting, const char *value)
{
    struct draft *draft = w->draft;
    const char *name = add_param(w, setting, "", value, default_of(setting));
    switch (setting->form) {
    case FORM_SWITCH:
        draft_add_template(draft, setting->off != NULL
                                      ? draft_keep(draft, "{%s}", name)
                                      : draft_keep(draft, "{%s}", setting->flag));
        return;
    case FORM_APART:
        draft_add_word(draft, str_from(setting->flag));
        draft_add_template(draft, draft_keep(draft, "{%s}", name));
        return;
    case FORM_JOINED:
    case FORM_PLAIN:
        draft_add_template(draft, draft_keep(draft, "%s={%s}", setting->flag, name));
        return;
    case FORM_ENTRY:
        return;
    }
    UNREACHABLE();
}

/* Writes a setting that is not searched, with a fixed value. */
static void
write_fixed(struct writer *w, const struct setting *setting, const char *value)
{
    struct draft *draft = w->draft;
    switch (setting->form) {
    case FORM_SWITCH:
        draft_add_word(draft, str_from(setting->flag));
        return;
    case FORM_APART:
        draft_add_word(draft, str_from(setting->flag));
        draft_add_word(draft, str_from(value));
        return;
    case FORM_JOINED:
    case FORM_PLAIN:
        draft_add_word(draft,
                       str_from(draft_keep(draft, "%s=%s", setting->flag, value)));
        return;
    case FORM_ENTRY:
        draft_add_param(draft, str_from(setting->flag),
                        draft_keep(draft, "[%s]", draft_text(draft, value)), "");
        return;
    }
    UNREACHABLE();
}

static void
add_skipped(struct writer *w, const struct setting *setting, const char *why)
{
    struct draft_row row = { .value = "" };
    bool has_default = setting->default_value != NULL && setting->form != FORM_SWITCH;
    row.name = draft_keep(w->draft, "%s%s%s", setting->flag,
                          !has_default                  ? ""
                          : setting->form == FORM_APART ? " "
                                                        : "=",
                          has_default ? setting->default_value : "");
    row.note = draft_keep(w->draft, "%s", why);
    vec_push(&w->draft->skipped, row);
}

/* Adds a CHECK comment for a value that the user must supply. */
static void
add_fill_in_note(struct writer *w, const char *what, const char *description)
{
    vec_push(&w->draft->command_notes,
             draft_keep(w->draft,
                        DRAFT_CHECK "the program needs %s%s%s. Replace FILL_IN.", what,
                        description[0] != '\0' ? ": " : "", description));
}

static void write_setting(struct writer *w, const struct setting *setting)
{
    struct strbuf AUTO_STRBUF value = STRBUF_INIT(YAML_BYTES_MAX);
    struct range_choice choice = search_range_choose(setting, &value);
    if (choice.kind == RANGE_SEARCH && w->only_known && !choice.known
        && !setting->given) {
        const char *range = value.len > 0 ? strbuf_cstr(&value) : "";
        choice = (struct range_choice){
            .kind = RANGE_SKIP,
            .why = draft_keep(w->draft, "too many options to search all %s", range)
        };
    }
    if (choice.kind == RANGE_SEARCH && setting->many) {
        if (write_many(w, setting)) {
            return;
        }
        choice =
            (struct range_choice){ .kind = RANGE_SKIP, .why = "takes several values" };
    }
    char *AUTO_FREE name = param_name(setting, "");
    if (choice.kind == RANGE_SEARCH && setting->form == FORM_SWITCH
        && setting->off == NULL && draft_is_taken(w->draft, name)) {
        /* {--name} finds its parameter by name. */
        choice =
            (struct range_choice){ .kind = RANGE_SKIP,
                                   .why = "its name collides with another parameter" };
    }
    if (choice.kind == RANGE_SEARCH) {
        write_one(w, setting, strbuf_cstr(&value));
    } else if (setting->given) {
        write_fixed(w, setting,
                    setting->default_value != NULL ? setting->default_value : "");
    } else if (setting->required && choice.kind == RANGE_SKIP) {
        write_fixed(w, setting, "FILL_IN");
        add_fill_in_note(w, setting->flag, setting->description);
    } else if (choice.kind == RANGE_SKIP) {
        add_skipped(w, setting, choice.why);
    }
}

/* ---- the user's own words ---- */

static bool is_number(const char *word)
{
    double number = 0;
    return num_parse_f64(str_from(word), &number) == ERR_OK;
}

static bool is_flag(const char *word)
{
    return word[0] == '-' && word[1] != '\0' && !is_number(word);
}

/* Finds the setting that an argument names, and adds it if it is unknown. */
static struct setting *
name_setting(struct writer *w, const char *word, const char *next)
{
    struct str flag = str_from(word);
    flag.len = str_chr(flag, '=');
    struct setting *setting = settings_resolve(w->settings, flag);
    if (setting == NULL) {
        struct setting fresh = setting_named(w->settings, flag);
        bool takes_next = next != NULL && !is_flag(next);
        fresh.form = !is_flag(word)            ? FORM_PLAIN
                     : flag.len < strlen(word) ? FORM_JOINED
                     : takes_next              ? FORM_APART
                                               : FORM_SWITCH;
        setting = settings_add(w->settings, &fresh);
    }
    return setting;
}

static bool names_setting(const char *word)
{
    return is_flag(word) || finds("^[A-Za-z_][\\w.]*=", str_from(word));
}

/* The name of the next positional argument in the usage line ("lr" for "<lr>"), or
 * else "arg1". */
static char *plain_name(const struct writer *w)
{
    size_t at = w->plain_words - 1;
    struct pattern_match match;
    return at < w->positionals_len
                   && find("[A-Za-z][\\w-]*", w->positionals[at], &match)
               ? mem_strndup(match.whole.ptr, match.whole.len)
               : mem_printf("arg%zu", w->plain_words);
}

/* A positional argument: a number is searched around if its name allows it. */
static void write_plain(struct writer *w, const char *word)
{
    struct strbuf AUTO_STRBUF range = STRBUF_INIT(YAML_BYTES_MAX);
    w->plain_words++;
    char *AUTO_FREE name = plain_name(w);
    struct setting number = setting_named(w->settings, str_from(name));
    number.default_value = word;
    if (is_number(word) && search_range_choose(&number, &range).kind == RANGE_SEARCH) {
        const char *param =
            add_param(w, &number, "", strbuf_cstr(&range), str_from(word));
        draft_add_template(w->draft, draft_keep(w->draft, "{%s}", param));
    } else {
        draft_add_word(w->draft, str_from(word));
    }
}

/* Counts a flag and its values: "--hidden 64 32" extends to the next flag. */
static size_t value_words(const struct setting *setting, char *const *words)
{
    size_t len = 1;
    if (strchr(words[0], '=') == NULL && setting->form != FORM_SWITCH) {
        while (words[len] != NULL && !is_flag(words[len])
               && (len == 1 || setting->many)) {
            len++;
        }
    }
    return len;
}

/* Writes the argument at words[0] and its values; returns their number. */
static size_t write_given(struct writer *w, char *const *words)
{
    if (!names_setting(words[0])) {
        write_plain(w, words[0]);
        return 1;
    }
    struct strbuf AUTO_STRBUF value = STRBUF_INIT(YAML_BYTES_MAX);
    struct setting given = *name_setting(w, words[0], words[1]);
    size_t len = value_words(&given, words);
    const char *equals = strchr(words[0], '=');
    strbuf_adds(&value, equals != NULL ? equals + 1 : "");
    for (size_t i = 1; i < len; i++) {
        strbuf_addf(&value, "%s%s", i > 1 ? " " : "", words[i]);
    }
    if (given.form == FORM_SWITCH) {
        draft_add_word(w->draft, str_from(words[0])); /* a given switch stays fixed */
        return 1;
    }
    if (given.last_given != words && !given.appends) {
        /* A later occurrence overrides it, so a parameter here would have no effect. */
        for (size_t i = 0; i < len; i++) {
            draft_add_word(w->draft, str_from(words[i]));
        }
        return len;
    }
    given.default_value = settings_keep(w->settings, strbuf_str(&value));
    write_setting(w, &given);
    return len;
}

/* Marks the settings in the user's command, so that they are not written twice. */
static void mark_given(struct writer *w, char *const *words)
{
    while (*words != NULL) {
        size_t len = 1;
        if (names_setting(words[0])) {
            struct setting *setting = name_setting(w, words[0], words[1]);
            setting->given = true;
            setting->last_given = words;
            len = value_words(setting, words);
        }
        words += len;
    }
}

/* ---- the whole command ---- */

/* `train.py fit --lr 1`: the usage line names the command that options belong to. */
static bool is_command(const struct usage *usage, const char *word)
{
    for (size_t i = 0; i < usage->words_len; i++) {
        if (str_eq_c(usage->words[i], word)) {
            return true;
        }
    }
    return false;
}

/* The usage line begins with the program and perhaps its command. */
static void find_positionals(struct writer *w,
                             const struct program *program,
                             const struct usage *usage)
{
    for (size_t i = 0; i < usage->words_len; i++) {
        bool ours = false;
        for (char *const *word = program->words; *word != NULL; word++) {
            ours = ours || str_ends(str_from(*word), usage->words[i]);
        }
        if (!ours) {
            w->positionals[w->positionals_len++] = usage->words[i];
        }
    }
}

/* Frameworks have a hundred options; then only well-known hyperparameters are searched.
 */
static bool are_many(const struct settings *settings)
{
    size_t searched = 0;
    for (size_t i = 0; i < settings->list.len; i++) {
        struct strbuf AUTO_STRBUF value = STRBUF_INIT(YAML_BYTES_MAX);
        struct range_choice choice =
            search_range_choose(&settings->list.ptr[i], &value);
        searched += choice.kind == RANGE_SEARCH ? 1 : 0;
    }
    return searched > SEARCHED_MAX;
}

/* Writes the settings that the user did not give. Options with several values come
 * last, as they would consume the arguments after them. */
static void write_settings(struct writer *w, bool many)
{
    for (size_t i = 0; i < w->settings->list.len; i++) {
        const struct setting setting = w->settings->list.ptr[i];
        if (!setting.given && setting.many == many) {
            write_setting(w, &setting);
        }
    }
}

void command_draft(const struct program *program,
                   struct settings *settings,
                   const struct usage *usage,
                   struct draft *draft)
{
    struct writer writer = { .settings = settings, .draft = draft };
    char *const *words = program->words;
    size_t at = 0;
    while (at < program->len || (words[at] != NULL && is_command(usage, words[at]))) {
        draft_add_word(draft, str_from(words[at++]));
    }
    find_positionals(&writer, program, usage);
    mark_given(&writer, words + at);
    writer.only_known = are_many(settings);
    write_settings(&writer, false);
    while (words[at] != NULL) {
        at += write_given(&writer, words + at);
    }
    for (size_t i = writer.plain_words; i < writer.positionals_len; i++) {
        draft_add_word(draft, STR_LIT("FILL_IN"));
        add_fill_in_note(&writer,
                         draft_keep(draft, "%.*s", STR_ARG(writer.positionals[i])), "");
    }
    write_settings(&writer, true);
}

void entry_draft(struct settings *settings, struct draft *draft)
{
    struct writer writer = { .settings = settings, .draft = draft };
    for (size_t i = 0; i < settings->list.len; i++) {
        write_setting(&writer, &settings->list.ptr[i]);
    }
}
