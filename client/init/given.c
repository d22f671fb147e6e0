/* SPDX-License-Identifier: Apache-2.0 */
/* given.c – splits the user's command into arguments, as the program would. */
#include "client/init/internal.h"

struct reader {
    const struct usage *usage;
    struct settings *settings;
    struct given *out;
    struct str positionals[USAGE_WORDS_MAX]; /* of the usage line */
    size_t positionals_len;
    size_t plain_words; /* positional arguments that the user gave, so far */
};

static bool is_flag(const char *word)
{
    double number = 0;
    return word[0] == '-' && word[1] != '\0'
           && num_parse_f64(str_from(word), &number) != ERR_OK;
}

/* `lr=0.1`, and Hydra's `+extra.lr=0.1` and `model/net@actor=mlp`. */
static bool is_assignment(const char *word)
{
    return finds("^\\+{0,2}[A-Za-z_][\\w./@-]*=", str_from(word));
}

const char *given_first_word(const struct program *program)
{
    const char *word = program->words[program->len];
    return word != NULL && !is_flag(word) && !is_assignment(word) ? word : NULL;
}

/* Finds the setting that an argument names, and adds it if it is unknown. */
static struct setting *name_setting(struct reader *r, char *const *words)
{
    struct str flag = str_from(words[0] + strspn(words[0], "+"));
    bool has_equals = str_chr(flag, '=') < flag.len;
    flag.len = str_chr(flag, '=');
    struct setting *setting = settings_resolve(r->settings, flag);
    if (setting != NULL) {
        return setting;
    }
    struct setting fresh = setting_named(r->settings, flag);
    bool takes_next =
        words[1] != NULL && !is_flag(words[1]) && !is_assignment(words[1]);
    fresh.form = !is_flag(words[0]) ? FORM_PLAIN
                 : has_equals       ? FORM_JOINED
                 : takes_next       ? FORM_APART
                                    : FORM_SWITCH;
    fresh.is_undeclared = true;
    return settings_add(r->settings, &fresh);
}

/* Reads a flag and its values: "--hidden 64 32" extends to the next flag. */
static struct given_argument read_named(struct reader *r, char *const *words)
{
    struct strbuf AUTO_STRBUF value = STRBUF_INIT(YAML_BYTES_MAX);
    struct setting *setting = name_setting(r, words);
    struct given_argument argument = {
        .words = words, .len = 1, .setting = (size_t)(setting - r->settings->list.ptr)
    };
    const char *equals = strchr(words[0], '=');
    strbuf_adds(&value, equals != NULL ? equals + 1 : "");
    while (equals == NULL && setting->form != FORM_SWITCH && words[argument.len] != NULL
           && (setting->takes_rest
               || (!is_flag(words[argument.len])
                   && (argument.len == 1 || setting->many)))) {
        strbuf_addf(&value, "%s%s", argument.len > 1 ? " " : "", words[argument.len]);
        argument.len++;
    }
    if (equals != NULL || argument.len > 1) {
        argument.value = settings_keep(r->settings, strbuf_str(&value));
        setting->default_value = argument.value;
    }
    for (size_t i = 0; i < r->out->list.len && !setting->appends; i++) {
        r->out->list.ptr[i].overridden |=
            r->out->list.ptr[i].setting == argument.setting;
    }
    setting->given = true;
    return argument;
}

/* Adds the next positional argument, named as in the usage line ("lr" for "<lr>") or
 * else "arg1". `word` is NULL if the user omitted it. */
static void add_positional(struct reader *r, const char *word)
{
    size_t at = r->plain_words++;
    char *AUTO_FREE number = mem_printf("arg%zu", r->plain_words);
    struct pattern_match match = { .whole = str_from(number) };
    if (at < r->positionals_len) {
        find("[A-Za-z][\\w-]*", r->positionals[at], &match);
    }
    struct setting setting = setting_named(r->settings, match.whole);
    setting.form = FORM_POSITIONAL;
    setting.default_value = word;
    setting.given = word != NULL;
    setting.required = true;
    vec_push(&r->settings->list, setting);
}

/* `train.py fit --lr 1`: the usage line names the subcommand, or requires one. */
static bool is_command(const struct reader *r, const char *word)
{
    struct str program = r->usage->program;
    return find_word(program, str_from(word), 0) < program.len
           || (r->plain_words == 0 && r->usage->command && r->out->commands == 0);
}

/* A usage line that was written by hand may repeat the command: "python train.py <lr>".
 */
static void find_positionals(struct reader *r, const struct program *program)
{
    for (size_t i = 0; i < r->usage->words_len; i++) {
        bool ours = false;
        for (size_t k = 0; k < program->len; k++) {
            ours = ours || str_ends(str_from(program->words[k]), r->usage->words[i]);
        }
        if (!ours) {
            r->positionals[r->positionals_len++] = r->usage->words[i];
        }
    }
}

void given_read(const struct program *program,
                const struct usage *usage,
                struct settings *settings,
                struct given *out)
{
    struct reader reader = { .usage = usage, .settings = settings, .out = out };
    bool options_ended = false;
    find_positionals(&reader, program);
    for (char *const *words = program->words + program->len; *words != NULL;) {
        struct given_argument argument = { .words = words,
                                           .len = 1,
                                           .setting = GIVEN_NO_SETTING };
        if (strcmp(*words, "--") == 0 || (*words)[0] == '~') {
            options_ended |= (*words)[0] == '-';
        } else if (!options_ended && (is_flag(*words) || is_assignment(*words))) {
            argument = read_named(&reader, words);
        } else if (is_command(&reader, *words)) {
            argument.is_command = true;
            out->commands++;
        } else {
            argument.setting = settings->list.len;
            argument.value = *words;
            add_positional(&reader, *words);
        }
        vec_push(&out->list, argument);
        words += argument.len;
    }
    while (reader.plain_words < reader.positionals_len) {
        add_positional(&reader, NULL);
    }
}
