/* SPDX-License-Identifier: Apache-2.0 */
/* command_ranges.c – finds the ranges and lists in the user's command. The other steps
 * see a command for one run, in which each of them is replaced by its first value. */
#include "client/init/internal.h"

#include "base/json_reader.h"
#include "core/error_line.h"

static bool is_option(const char *word)
{
    return finds("^--?[A-Za-z][^=]*$", str_from(word));
}

/* Rebuilds the program's words from those that the user typed. */
static void rewrite(struct inference *init)
{
    struct command_ranges *ranges = &init->ranges;
    size_t next = 0;
    init->result->has_ranges = ranges->variables.len > 0;
    vec_reset(&ranges->words);
    for (size_t i = 0; init->line.words[i] != NULL; i++) {
        if (next == ranges->list.len || ranges->list.ptr[next].index != i) {
            vec_push(&ranges->words, init->line.words[i]);
            continue;
        }
        const struct command_range *range = &ranges->list.ptr[next++];
        init->result->has_ranges |= range->kind != RANGE_VALUE;
        if (!range->is_omitted) {
            vec_push(&ranges->words, unconst(range->word));
        }
    }
    vec_push(&ranges->words, NULL);
    init->program.words = ranges->words.ptr;
}

/* `batch_size` names `--batch-size`, or else the only `*.batch_size`. */
static struct setting *find_named(const struct settings *settings, const char *name)
{
    struct setting *found = NULL;
    size_t matches = 0;
    name += strspn(name, "-");
    for (size_t i = 0; i < settings->list.len; i++) {
        struct setting *setting = &settings->list.ptr[i];
        AUTO_FREE char *identifier = setting_identifier(setting);
        if (strcmp(setting->flag + strspn(setting->flag, "-"), name) == 0) {
            return setting;
        }
        if (strcmp(identifier, name) == 0) {
            found = setting;
            matches++;
        }
    }
    return matches == 1 ? found : NULL;
}

bool command_ranges_name(const struct inference *init, const struct setting *setting)
{
    for (size_t i = 0; i < init->ranges.list.len; i++) {
        const char *name = init->ranges.list.ptr[i].name;
        if (strcmp(name, setting->flag) == 0 || str_eq_c(setting_leaf(setting), name)) {
            return true;
        }
    }
    return false;
}

/* Whether a text with commas is an ordinary value of the setting. */
static bool takes_commas(const struct setting *setting, const char *text)
{
    return text_is_one_of(text, setting->choices, setting->choices_len)
           || (!setting->many && str_contains(str_from(setting->default_value), ","))
           || finds("(^|,)(?<repeated>[^,]+),(.*,)?\\k<repeated>(,|$)", str_from(text))
           || finds("(?i)\\bcommas?\\b", str_from(setting->description))
           || meaning_has_name(setting,
                               "gpu gpus gpu_id gpu_ids *device *devices device_ids");
}

/* Choices that are not declared: the source tests for an item, as in
 * `args.optimizer == "sgd"`, or the help names them all. */
static bool has_informal_choices(const struct inference *init,
                                 const struct setting *setting,
                                 const char *text)
{
    AUTO_RANGE_TEXT struct range_text list = range_text_parse(str_from(text));
    AUTO_FREE char *name = setting_identifier(setting);
    AUTO_FREE char *splits =
        mem_printf("\\b\\Q%s\\E\\b.*split\\(|split\\(.*\\b\\Q%s\\E\\b", name, name);
    struct str source = strbuf_str(&init->source);
    struct str help = str_from(setting->description);
    size_t named = 0;
    bool found = false;
    for (size_t i = 0; name[0] != '\0' && i < list.items.len && !found; i++) {
        AUTO_FREE char *test =
            mem_printf("(?i)\\b\\Q%s\\E(\\.\\w+\\(\\))? *[=!]= *[\"']\\Q%.*s\\E[\"']",
                       name, STR_ARG(list.items.ptr[i]));
        found = finds(test, source);
        named += finds("^[A-Za-z].", list.items.ptr[i])
                 && find_word(help, list.items.ptr[i], 0) < help.len;
    }
    return (found || named == list.items.len) && !finds(splits, source);
}

static bool is_range(struct inference *init,
                     const struct command_range *range,
                     const struct setting *setting)
{
    bool is_text = setting->type == SETTING_TEXT || setting->type == SETTING_PATH;
    if (range->kind == RANGE_VALUE) {
        return range->is_omitted && init->takes_no_assignments;
    }
    /* Hydra itself reads `a,b` as a sweep. */
    if (range->kind == RANGE_CHOICE || range->is_omitted
        || (init->is_hydra && range->is_assignment)) {
        return true;
    }
    if (range->kind == RANGE_INTERVAL) {
        if (is_text) {
            json_pushf(init->result->notes, "%s takes text, so %s is passed as it is.",
                       range->name, range->text);
        }
        return !is_text;
    }
    if (takes_commas(setting, range->text)) {
        return false;
    }
    const struct meaning *meaning = meaning_find(setting);
    bool is_one_number = meaning != NULL && meaning->shape != SHAPE_WIDTH
                         && meaning->shape != SHAPE_LAYERS && !is_text
                         && finds("^[-0-9.e,]+$", str_from(range->text));
    if (meaning_has_name(setting, "*seed") || setting->choices_len > 0 || is_one_number
        || (!is_text && setting->type != SETTING_ANY)
        || json_flag(init->input.refused_lists, range->text)
        || has_informal_choices(init, setting, range->text)) {
        return true;
    }
    json_array_append_new(init->result->whole_lists, json_string(range->text));
    json_pushf(init->result->notes,
               "%s%s%s is passed as one value. To try each item, write 'choice(%s)'.",
               range->name, range->name[0] != '\0' ? " " : "", range->text,
               range->text);
    return false;
}

#define NAME_AND_SIGN "^\\+*(?<name>[\\w./@-]+)="
#define NUMBER        "-?[0-9]*\\.?[0-9]+(?:e-?[0-9]+)?"
/* A list after a colon is usually one value, as in cuda:0,1. */
#define KEY_AND_COLON "(?:[^\\s{}]*=)?[A-Za-z][\\w.-]*:(?=" NUMBER "\\.\\.|choice\\()"
/* After a key or a short option, and before a unit or other keys. Braces mark the
 * program's own ranges, as in shard-{0..9}.tar. */
#define EMBEDDED_RANGE                                                                 \
    "^(?:[^\\s{}]*=|-[A-Za-z]+|" KEY_AND_COLON ")??"                                   \
    "(?<range>" NUMBER "(?:\\.{2,3}" NUMBER "|(?:," NUMBER ")+$)|choice\\(.*\\))"      \
    "[A-Za-z]{0,3}(?:[,:][A-Za-z][^\\s{}]*)?$"

struct str command_range_in(struct str word)
{
    struct pattern_match match = { .end = 0 };
    if (find(EMBEDDED_RANGE, word, &match)) {
        return match.groups[0];
    }
    find(NAME_AND_SIGN, word, &match);
    struct str value = str_sub(word, match.end, SIZE_MAX);
    AUTO_RANGE_TEXT struct range_text parsed = range_text_parse(value);
    bool is_value = parsed.kind == RANGE_VALUE || str_contains(value, "=");
    return is_value ? str_sub(word, word.len, 0) : value;
}

/* Returns false if the word has no range. `option` precedes it, or is empty. */
/* NOLINTNEXTLINE(misc-no-recursion): the word shrinks */
static bool read_word(struct inference *init,
                      const char *word,
                      const char *option,
                      struct command_range *range)
{
    struct str text = command_range_in(str_from(word));
    AUTO_RANGE_TEXT struct range_text parsed = range_text_parse(text);
    if (parsed.kind == RANGE_VALUE
        || text_is_one_of(word, init->line.expanded.ptr, init->line.expanded.len)) {
        return false;
    }
    struct pattern_match match = { .end = 0 };
    range->head = str_from_n(word, (size_t)(text.ptr - word));
    range->tail = text.ptr + text.len;
    bool is_named = find(NAME_AND_SIGN, range->head, &match);
    range->is_embedded = match.end < range->head.len || range->tail[0] != '\0';
    if (range->is_embedded) {
        is_named = find("(?<name>[\\w.-]+)[=:]?$", range->head, &match);
    }
    range->kind = parsed.kind;
    range->text = draft_keep(&init->draft, "%.*s", STR_ARG(text));
    range->name =
        is_named ? draft_keep(&init->draft, "%.*s", STR_ARG(match.groups[0])) : option;
    struct command_range earlier = {};
    const char *head = draft_keep(&init->draft, "%.*s", STR_ARG(range->head));
    if (range->is_embedded && read_word(init, head, option, &earlier)
        && earlier.is_embedded) {
        range->earlier = arena_alloc(&init->draft.texts, sizeof earlier);
        *range->earlier = earlier;
        head = earlier.word;
    }
    range->word = draft_keep(&init->draft, "%s%.*s%s", head,
                             STR_ARG(parsed.items.ptr[0]), range->tail);
    range->is_assignment = is_named && word[0] != '-' && !range->is_embedded;
    return true;
}

/* A program that ignores its arguments gets NAME=VALUE as it gets a range. */
static bool
read_fixed_value(struct inference *init, const char *word, struct command_range *range)
{
    struct pattern_match match;
    if (!find("^(?<name>[A-Za-z_][\\w.]*)=[^{}]+$", str_from(word), &match)) {
        return false;
    }
    range->name = draft_keep(&init->draft, "%.*s", STR_ARG(match.groups[0]));
    range->text = word + match.groups[0].len + 1;
    range->word = word;
    range->is_assignment = true;
    return true;
}

void command_ranges_find(struct inference *init, bool has_entry_point)
{
    struct shell_line *line = &init->line;
    for (size_t i = 0; i < line->environment.len; i++) {
        struct command_range range = { .index = i };
        if (!read_word(init, line->environment.ptr[i], "", &range)) {
            continue;
        }
        const struct setting unknown =
            setting_named(&init->settings, str_from(range.name));
        if (is_range(init, &range, &unknown)) {
            line->environment.ptr[i] = range.word;
            vec_push(&init->ranges.variables, range);
        }
    }
    bool is_unsplit_line = shell_line_index(line->words) > 0;
    for (size_t i = 1; !is_unsplit_line && line->words[i] != NULL; i++) {
        const char *option = is_option(line->words[i - 1]) ? line->words[i - 1] : "";
        struct command_range range = { .index = i };
        bool is_found =
            read_word(init, line->words[i], option, &range)
            || (!has_entry_point && read_fixed_value(init, line->words[i], &range));
        /* A launcher's commas are its own, as in `taskset -c 0,1`. */
        if (!is_found || (i < init->program.len && range.kind == RANGE_LIST)) {
            continue;
        }
        range.is_embedded |= i < init->program.len;
        range.is_assignment &= !range.is_embedded;
        /* Hydra would show the bound in place of the default, and hide its type. */
        range.is_omitted = range.is_assignment && option[0] == '\0'
                           && (has_entry_point || range.kind == RANGE_INTERVAL);
        vec_push(&init->ranges.list, range);
    }
    rewrite(init);
}

/* Whether NAME=VALUE can only mean a constant or a config key: the program ignores it,
 * or has a parser that would refuse it. */
static bool takes_no_assignments(const struct inference *init)
{
    struct str source = strbuf_str(&init->source);
    return init->ignores_arguments
           || (json_flag(init->facts, "has_live_parser") && !init->is_hydra
               && init->usage.words_len == 0 && str_contains(source, ".parse_args()")
               && !finds(
                   "parse_known_args|\\bargv\\b|REMAINDER|add_argument\\( *+(?![\"']-)",
                   source));
}

bool command_ranges_lack_setting(const struct inference *init)
{
    for (size_t i = 0; i < init->ranges.list.len; i++) {
        const struct command_range *range = &init->ranges.list.ptr[i];
        if (range->is_omitted && find_named(&init->settings, range->name) == NULL) {
            return true;
        }
    }
    return false;
}

void command_ranges_sort(struct inference *init)
{
    struct settings *settings = &init->settings;
    init->takes_no_assignments = takes_no_assignments(init);
    size_t kept = 0;
    for (size_t i = 0; i < init->ranges.list.len; i++) {
        struct command_range range = init->ranges.list.ptr[i];
        size_t position = range.index - init->program.len;
        bool is_named_by_script = position < init->script_positionals;
        const struct setting unknown =
            setting_named(settings, is_named_by_script ? init->usage.words[position]
                                                       : str_from(range.name));
        struct setting *setting =
            range.is_embedded ? NULL : settings_resolve(settings, str_from(range.name));
        const struct setting *before =
            settings_resolve(settings, str_from(init->line.words[range.index - 1]));
        const struct setting *named = find_named(settings, range.name);
        range.is_omitted = range.is_assignment
                           && (before == NULL || before->form == FORM_SWITCH)
                           && (init->takes_no_assignments
                               || (named != NULL && setting_is_option(named)));
        /* A switch takes no value: it is passed or left out. */
        range.is_omitted |= setting != NULL && setting->form == FORM_SWITCH
                            && finds("(?i)^(choice\\()?(true,false|false,true)\\)?$",
                                     str_from(range.text));
        /* The user's line outranks our reading of a help text. */
        if (setting != NULL && setting->form == FORM_SWITCH && init->facts == NULL
            && range.head.len == 0 && finds("^[0-9.]", str_from(range.text))) {
            setting->form = FORM_APART;
            setting->type = SETTING_ANY;
        }
        if (is_range(init, &range, setting != NULL ? setting : &unknown)) {
            bool is_replaced = init->is_hydra && range.kind != RANGE_INTERVAL;
            range.default_value =
                setting != NULL && !is_replaced ? setting->default_value : NULL;
            init->ranges.list.ptr[kept++] = range;
        }
    }
    init->ranges.list.len = kept;
    rewrite(init);
}

/* The setting whose whole value the range is; NULL if there is none. */
static struct setting *find_owner(struct inference *init,
                                  const struct command_range *range)
{
    for (size_t i = 0; i < init->settings.list.len; i++) {
        if (init->settings.list.ptr[i].override == range->word) {
            return &init->settings.list.ptr[i];
        }
    }
    for (size_t i = 0; i < init->given.list.len; i++) {
        struct given_argument *argument = &init->given.list.ptr[i];
        if (argument->words[argument->len - 1] != range->word
            || argument->len > (range->is_assignment ? 1U : 2U)
            || argument->setting == GIVEN_NO_SETTING) {
            continue;
        }
        struct setting *setting = &init->settings.list.ptr[argument->setting];
        /* We misread the help, or the range is of whole words: choice(-luby,-no-luby).
         */
        if (setting->form == FORM_SWITCH) {
            setting->form = argument->value != NULL ? FORM_JOINED : FORM_POSITIONAL;
            setting->type = SETTING_ANY;
            argument->value = text_or(argument->value, range->word);
        }
        return setting;
    }
    return NULL;
}

static bool is_overridden(const struct given *given, const struct command_range *range)
{
    for (size_t i = 0; !range->is_embedded && i < given->list.len; i++) {
        const struct given_argument *argument = &given->list.ptr[i];
        if (argument->overridden && argument->value != NULL
            && argument->words[argument->len - 1] == range->word
            && argument->len == (range->head.len > 0 ? 1U : 2U)) {
            return true;
        }
    }
    return false;
}

static void set_range(struct setting *setting, const struct command_range *range)
{
    setting->range = range->text;
    setting->is_axis =
        range->kind != RANGE_INTERVAL
        && finds(
            "(?i)(^-*|\\.)(data_?set|data|task|env)([._-](name|id|str|dir|path))?$",
            str_from(setting->flag));
}

/* A value such as [0.1,0.5] or 1:10 is passed as it is, and never gets a range of ours.
 */
static enum err_code check_near_misses(struct inference *init, struct err *err)
{
    for (size_t i = 0; i < init->settings.list.len; i++) {
        struct setting *setting = &init->settings.list.ptr[i];
        struct str text = str_from(setting->default_value);
        double number = 0;
        if (!setting->given || setting->many || setting->choices_len > 0
            || num_parse_f64(text, &number) == ERR_OK
            || !finds("\\d(\\.\\.|,|.*[-:~;].*\\d)", text)) {
            continue;
        }
        if ((setting->type == SETTING_INT || setting->type == SETTING_FLOAT)
            && !setting->untyped && !setting->is_undeclared && init->facts != NULL) {
            return err_set(err, ERR_USAGE,
                           "%s takes a number, not '%s': write a range as LOW..HIGH, "
                           "or a list as A,B",
                           setting->flag, text.ptr);
        }
        setting->doubt = "its value in the command is no single number";
        if (finds("^\\W*[-+.\\de]+\\W+[-+.\\de]+[])]$|\\d\\.\\.", text)
            && setting->type != SETTING_TEXT && !init->is_hydra) {
            json_pushf(init->result->notes,
                       "%s %s is passed as it is. A range is LOW..HIGH, or "
                       "KEY=LOW..HIGH within an argument.",
                       setting->flag, text.ptr);
        }
    }
    return ERR_OK;
}

static enum err_code refuse_range(const struct inference *init,
                                  const struct command_range *range,
                                  struct err *err)
{
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(ERR_MSG_SIZE);
    for (size_t i = 0; i < init->settings.list.len; i++) {
        const struct setting *setting = &init->settings.list.ptr[i];
        if (str_eq_c(setting_leaf(setting), range->name)) {
            strbuf_addf(&names, "%s%s", names.len > 0 ? " or " : "it could be ",
                        setting->flag);
        }
    }
    return err_set(err, ERR_USAGE, "cannot search '%s': %s",
                   init->line.words[range->index],
                   names.len > 0 ? strbuf_cstr(&names)
                                 : "the program has no such setting; `winnow init` "
                                   "without it lists the settings");
}

static bool is_name_taken(const struct settings *settings, const char *name)
{
    const struct setting *other = find_named(settings, name);
    return other != NULL && (other->range != NULL || !setting_is_option(other));
}

/* For a range that is no option's whole value. Its placeholder stays in its word. */
/* NOLINTNEXTLINE(misc-no-recursion): once for each range of a word */
static void add_own_setting(struct inference *init, struct command_range *range)
{
    if (range->earlier != nullptr) {
        add_own_setting(init, range->earlier);
    }
    struct pattern_match match = { .whole = STR_LIT("arg") };
    find("[A-Za-z_][\\w.-]*", str_from(range->name), &match);
    AUTO_FREE char *name = mem_strndup(match.whole.ptr, match.whole.len);
    replace_char(name, '-', '_');
    range->name = draft_keep(&init->draft, "%s", name);
    for (int n = 2; is_name_taken(&init->settings, range->name); n++) {
        range->name = draft_keep(&init->draft, "%s_%d", name, n);
    }
    struct setting setting = setting_named(&init->settings, str_from(range->name));
    setting.form = FORM_ENTRY;
    set_range(settings_add(&init->settings, &setting), range);
}

static void assign_range(struct inference *init,
                         struct setting *setting,
                         const struct command_range *range)
{
    set_range(setting, range);
    setting->spreads = setting->many && range->kind != RANGE_INTERVAL
                       && finds("\\[|[^,(] +[^,)]", str_from(range->text));
    setting->many = false;
    setting->assigned = NULL;
    if (setting->is_undeclared && setting->form == FORM_PLAIN && setting->key != NULL
        && init->facts != NULL && setting->excluded == NULL) {
        setting->form = FORM_ENTRY; /* its parser may refuse KEY=VALUE */
    }
    if (!range->is_omitted) {
        setting->default_value = range->default_value;
    }
    const char *obstacle = search_range_obstacle(setting);
    if (obstacle != NULL) {
        vec_push(&init->draft.command_notes,
                 draft_keep(&init->draft, DRAFT_CHECK "%s may have no effect: %s.",
                            setting->flag, obstacle));
    }
}

static void assign_fixed_value(struct inference *init,
                               const struct command_range *range)
{
    struct setting *setting = find_named(&init->settings, range->name);
    if (setting == NULL) {
        struct setting argument = setting_named(&init->settings, str_from(range->name));
        argument.form = FORM_PLAIN;
        setting = settings_add(&init->settings, &argument);
        vec_push(&init->draft.command_notes,
                 draft_keep(&init->draft,
                            DRAFT_CHECK
                            "%s has no effect: it matches no single setting, and the "
                            "program does not read it from its command line.",
                            range->word));
    }
    setting->assigned = range->text;
}

enum err_code command_ranges_assign(struct inference *init, struct err *err)
{
    if (check_near_misses(init, err) != ERR_OK) {
        return err->code;
    }
    for (size_t i = 0; i < init->ranges.variables.len; i++) {
        const struct command_range *range = &init->ranges.variables.ptr[i];
        if (range->earlier != nullptr) {
            add_own_setting(init, range->earlier);
        }
        struct setting variable = setting_named(&init->settings, str_from(range->name));
        variable.form = FORM_ENTRY;
        variable.is_undeclared = !str_contains(strbuf_str(&init->source), range->name);
        set_range(settings_add(&init->settings, &variable), range);
    }
    for (size_t i = 0; i < init->ranges.list.len; i++) {
        struct command_range *range = &init->ranges.list.ptr[i];
        if (range->kind == RANGE_VALUE) {
            assign_fixed_value(init, range);
            continue;
        }
        if (is_overridden(&init->given, range)) {
            return err_set(err, ERR_USAGE, "cannot search '%s': a later %s replaces it",
                           range->text, range->name);
        }
        struct setting *setting = range->is_omitted
                                      ? find_named(&init->settings, range->name)
                                  : range->is_embedded ? NULL
                                                       : find_owner(init, range);
        if (setting == NULL || setting->appends) {
            if (range->is_omitted || init->mlproject.len > 0) {
                return refuse_range(init, range, err);
            }
            range->is_embedded = true;
            continue;
        }
        assign_range(init, setting, range);
    }
    for (size_t i = 0; i < init->ranges.list.len; i++) {
        if (init->ranges.list.ptr[i].is_embedded) {
            add_own_setting(init, &init->ranges.list.ptr[i]);
        }
    }
    return ERR_OK;
}

/* NOLINTNEXTLINE(misc-no-recursion): once for each range of a word */
static const char *with_placeholder(struct inference *init,
                                    const struct command_range *range)
{
    const struct setting *setting =
        settings_find(&init->settings, str_from(range->name));
    const char *value =
        text_or(setting->assigned, draft_keep(&init->draft, "{%s}", range->name));
    struct str head = range->earlier != nullptr
                          ? str_from(with_placeholder(init, range->earlier))
                          : range->head;
    const char *pattern =
        draft_keep(&init->draft, "%.*s%s%s", STR_ARG(head), value, range->tail);
    vec_push(&init->line.patterns, pattern);
    return pattern;
}

void command_ranges_add_placeholders(struct inference *init)
{
    struct command_ranges *ranges = &init->ranges;
    size_t omitted = 0;
    for (size_t i = 0; i < ranges->variables.len; i++) {
        const struct command_range *range = &ranges->variables.ptr[i];
        init->line.environment.ptr[range->index] = with_placeholder(init, range);
    }
    for (size_t i = 0; i < ranges->list.len; i++) {
        const struct command_range *range = &ranges->list.ptr[i];
        omitted += range->is_omitted;
        if (range->is_embedded) {
            ranges->words.ptr[range->index - omitted] =
                unconst(with_placeholder(init, range));
        }
    }
}

const char *infer_refused_list(const struct infer_result *result, const json_t *report)
{
    AUTO_STRBUF struct strbuf error = STRBUF_INIT(YAML_BYTES_MAX);
    size_t len = json_array_size(result->whole_lists);
    error_line(str_from(json_text(report, "last_lines")), &error);
    for (size_t i = 0; i < len; i++) {
        const char *list = json_string_value(json_array_get(result->whole_lists, i));
        if (str_contains(strbuf_str(&error), list)) {
            return list;
        }
    }
    return NULL;
}
