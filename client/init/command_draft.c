/* SPDX-License-Identifier: Apache-2.0 */
/* command_draft.c – drafts the command and the search space: replaces the values of
 * hyperparameters in the user's command with placeholders, and adds the options that
 * it omits. search_range.c chooses the ranges.
 *
 * Most parsers let the last occurrence win, and some read a config file where it
 * stands. So added options follow the user's, and precede the positional arguments
 * after those. */
#include "client/init/internal.h"

#include "base/minmax.h"

#include <math.h>

enum {
    PARTS_MAX = 8,     /* of an option that takes several values */
    SEARCHED_MAX = 10, /* a sweep of usual length cannot resolve more */
};

struct decision {
    struct range_choice choice;
    const char *range; /* YAML; empty: there is none */
    bool is_typed;     /* by the user */
};

struct writer {
    struct inference *init;
    struct settings *settings;
    struct draft *draft;
    struct decision *decisions; /* parallel to the settings */
    size_t commands_left;       /* subcommands that are not written yet */
};

/* ---- deciding ---- */

/* The name of the parameter for a setting. Owned. */
static char *param_name(const struct setting *setting, const char *suffix)
{
    char *name = mem_printf(
        "%s%s", text_or(setting->key, setting->flag + strspn(setting->flag, "-")),
        suffix);
    /* A hyphen would be a minus in expressions, but keys are found by their names. */
    if (setting->key == NULL && setting->form != FORM_ENTRY) {
        replace_char(name, '-', '_');
    }
    return name;
}

/* A layer's width must divide among the attention heads, and match pretrained weights.
 */
static void constrain_widths(struct writer *w)
{
    struct str source = strbuf_str(&w->init->source);
    double heads =
        contains_any(source, "nhead|n_head|num_heads|MultiheadAttention") ? 8 : 0;
    bool is_pretrained = contains_any(source, "from_pretrained(|GloVe|glove");
    for (size_t i = 0; i < w->settings->list.len; i++) {
        const struct setting *setting = &w->settings->list.ptr[i];
        if (meaning_has_name(setting, "*heads nhead n_head")) {
            IGNORE_ERR(num_parse_f64(str_from(setting->default_value), &heads),
                       "unknown");
        }
    }
    for (size_t i = 0; i < w->settings->list.len; i++) {
        struct setting *setting = &w->settings->list.ptr[i];
        const struct meaning *meaning = meaning_find(setting);
        setting->multiple_of = fmax(0, heads);
        if (is_pretrained && meaning != NULL
            && (meaning->shape == SHAPE_WIDTH || meaning->shape == SHAPE_LAYERS)) {
            setting->doubt = "may have to match pretrained weights";
        }
    }
}

/* If the reported loss includes a penalty, the smallest weight always wins. */
static void doubt_penalties(struct writer *w)
{
    const char *metric = text_or(w->init->input.metric, w->init->objective.metric);
    for (size_t i = 0;
         finds("(?i)loss|cost", str_from(metric)) && i < w->settings->list.len; i++) {
        struct setting *setting = &w->settings->list.ptr[i];
        const struct meaning *meaning = meaning_find(setting);
        if (meaning != NULL
            && (meaning->shape == SHAPE_DECAY || meaning->shape == SHAPE_PENALTY)
            && finds("(?im)^ *[\\w.]*(loss|cost)\\w* *\\+?=.*[+*]",
                     str_from(setting->uses))) {
            setting->doubt = "may be added to the loss";
        }
    }
}

/* Of the keys `mnist.lr` and `cifar.lr`, the program may use only one. */
static bool has_namesake(const struct writer *w, const struct setting *key)
{
    for (size_t i = 0; key->key != NULL && i < w->settings->list.len; i++) {
        const struct setting *other = &w->settings->list.ptr[i];
        if (other != key && other->key != NULL && other->excluded == NULL
            && str_eq(setting_leaf(other), setting_leaf(key))) {
            return true;
        }
    }
    return false;
}

static struct decision decide(struct writer *w, const struct setting *setting)
{
    struct strbuf AUTO_STRBUF range = STRBUF_INIT(YAML_BYTES_MAX);
    struct decision decision = { .choice = search_range_choose(setting, &range) };
    decision.range = draft_keep(w->draft, "%s", strbuf_cstr(&range));
    if (setting->assigned != NULL) {
        decision.choice.kind = RANGE_HIDE;
    } else if (setting->range != NULL
               || (decision.choice.kind == RANGE_SEARCH
                   && w->init->result->has_ranges)) {
        /* use_answer ticks what the user asked for. */
        decision.choice = (struct range_choice){ .kind = RANGE_OFFER };
    } else if (decision.choice.kind == RANGE_SEARCH) {
        decision.choice.is_guess |= has_namesake(w, setting);
        if (setting->given && setting->form == FORM_SWITCH) {
            decision.choice.kind = RANGE_OFFER;
        }
    }
    return decision;
}

static const json_t *answer_for(const struct writer *w, const struct setting *setting)
{
    return json_object_get(w->init->input.settings, setting->flag);
}

static enum err_code use_answer(struct writer *w, size_t index, struct err *err)
{
    const struct setting *setting = &w->settings->list.ptr[index];
    const json_t *answer = answer_for(w, setting);
    struct decision *decision = &w->decisions[index];
    AUTO_STRBUF struct strbuf range = STRBUF_INIT(YAML_BYTES_MAX);
    const char *typed = text_or(json_string_value(answer), setting->range);
    if ((answer == NULL && typed == NULL) || decision->choice.kind > RANGE_OFFER) {
        return ERR_OK;
    }
    if (typed != NULL) {
        if (search_range_parse(setting, str_from(typed), &range, err) != ERR_OK) {
            return err->code;
        }
        decision->range = draft_keep(w->draft, "%s", strbuf_cstr(&range));
        decision->is_typed = true;
    }
    decision->choice.kind = json_is_false(answer) ? RANGE_OFFER : RANGE_SEARCH;
    decision->choice.is_guess = false;
    return ERR_OK;
}

static bool is_given_number(const struct setting *setting)
{
    double number = 0;
    return setting->given
           && num_parse_f64(str_from(setting->default_value), &number) == ERR_OK;
}

static size_t count_searched(const struct writer *w)
{
    size_t searched = 0;
    for (size_t i = 0; i < w->settings->list.len; i++) {
        searched += w->decisions[i].choice.kind == RANGE_SEARCH ? 1 : 0;
    }
    return searched;
}

/* Unticks the least important parameter that the user did not specify. */
static bool drop_one(struct writer *w)
{
    struct range_choice *least = NULL;
    for (size_t i = 0; i < w->settings->list.len; i++) {
        const struct setting *setting = &w->settings->list.ptr[i];
        struct range_choice *choice = &w->decisions[i].choice;
        if (choice->kind == RANGE_SEARCH && !setting->given && !setting->required
            && !setting->many
            && (least == NULL || choice->priority <= least->priority)) {
            least = choice;
        }
    }
    if (least != NULL) {
        *least = (struct range_choice){ .kind = RANGE_OFFER };
    }
    return least != NULL;
}

/* If nothing else is searched and nobody can be asked, these are the best guess. */
static void search_given_numbers(struct writer *w)
{
    for (size_t i = 0; i < w->settings->list.len; i++) {
        const struct setting *setting = &w->settings->list.ptr[i];
        struct range_choice *choice = &w->decisions[i].choice;
        if (choice->kind != RANGE_OFFER || choice->is_unlikely || setting->many
            || w->decisions[i].range[0] == '\0' || !is_given_number(setting)) {
            continue;
        }
        choice->kind = RANGE_SEARCH;
        choice->is_guess = true;
        if (!w->init->input.is_confirmed && answer_for(w, setting) == NULL) {
            vec_push(&w->draft->command_notes,
                     draft_keep(w->draft,
                                DRAFT_CHECK "should %s be searched? If it changes the "
                                            "problem itself, give it its value again.",
                                setting->flag));
        }
    }
}

static enum err_code decide_all(struct writer *w, struct err *err)
{
    meaning_apply_libraries(strbuf_str(&w->init->source), w->settings);
    constrain_widths(w);
    doubt_penalties(w);
    for (size_t i = 0; i < w->settings->list.len; i++) {
        w->decisions[i] = decide(w, &w->settings->list.ptr[i]);
    }
    size_t searched = count_searched(w);
    if (searched == 0 && !w->init->input.is_reviewed && !w->init->result->has_ranges
        && json_array_size(w->init->result->whole_lists) == 0) {
        search_given_numbers(w);
    }
    while (searched > SEARCHED_MAX && drop_one(w)) {
        searched--;
    }
    for (size_t i = 0; i < w->settings->list.len; i++) {
        if (use_answer(w, i, err) != ERR_OK) {
            return err->code;
        }
    }
    return ERR_OK;
}

/* ---- parameters ---- */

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

/* The parameter value that gives the program's default behaviour; empty if unknown. */
static struct str default_of(const struct setting *setting)
{
    struct str default_value = str_from(setting->default_value);
    if (setting->form != FORM_SWITCH) {
        return default_value;
    }
    if (setting->off == NULL) {
        return str_from(setting->given ? "true" : "false");
    }
    if (setting->given) {
        return STR_LIT(""); /* in either of its spellings */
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

/* Returns the parameter's placeholder. */
static const char *add_param(struct writer *w,
                             const struct setting *setting,
                             const char *suffix,
                             const char *range,
                             struct str default_value)
{
    char *AUTO_FREE name = param_name(setting, suffix);
    struct strbuf AUTO_STRBUF value = STRBUF_INIT(YAML_BYTES_MAX);
    default_guess_add(range, default_value, &value);
    const char *chosen = draft_add_param(w->draft, str_from(name), strbuf_cstr(&value),
                                         note_of(w, setting));
    struct pattern_match list;
    if (!find("^\\{choice: (?<items>.*)\\}$", str_from(range), &list)
        || setting->range == NULL) {
        w->init->needs_sampler = true;
    } else if (!setting->is_axis) {
        AUTO_RANGE_TEXT struct range_text items =
            range_text_parse(str_from(setting->range));
        w->init->grid_points = fmax(1, w->init->grid_points) * (double)items.items.len;
    } else {
        w->draft->space.ptr[w->draft->space.len - 1].axis =
            draft_keep(w->draft, "%.*s", STR_ARG(list.groups[0]));
    }
    if (str_eq_c(str_from(w->init->resume.epochs_flag), setting->flag)) {
        w->init->resume.epochs = setting->is_axis ? NULL : draft_text(w->draft, chosen);
    }
    observed_delivery(w->init, setting, chosen);
    return draft_keep(w->draft, "{%s%s}", chosen, setting->spreads ? ":args" : "");
}

/* ---- arguments ---- */

/* How an argument begins, and whether its value is a word of its own. */
struct spelling {
    struct str flag; /* empty for a positional argument */
    bool joined;
};

static struct spelling spelling_of(const struct setting *setting, const char *typed)
{
    struct str word = str_from(text_or(typed, setting->flag));
    size_t equals = str_chr(word, '=');
    if (setting->form == FORM_POSITIONAL) {
        return (struct spelling){ .joined = false };
    }
    return (struct spelling){
        .flag = str_sub(word, 0, equals),
        .joined = typed != NULL ? equals < word.len : setting->form != FORM_APART,
    };
}

/* `value` may have placeholders. */
static void write_value(struct writer *w,
                        const struct setting *setting,
                        struct spelling spelling,
                        const char *value)
{
    struct draft *draft = w->draft;
    if (setting->form == FORM_ENTRY) {
        return;
    }
    if (spelling.joined && setting->form != FORM_SWITCH) {
        draft_add_pattern(draft,
                          draft_keep(draft, "%.*s=%s", STR_ARG(spelling.flag), value));
        return;
    }
    if (spelling.flag.len > 0) {
        draft_add_word(draft, spelling.flag);
    }
    if (setting->form != FORM_SWITCH) {
        draft_add_pattern(draft, value);
    }
}

/* Adds a parameter for each value of --hidden 64 32. Returns false if their number
 * is unknown. */
static bool write_many(struct writer *w,
                       const struct setting *setting,
                       struct str flag,
                       const struct decision *decision)
{
    struct str parts[PARTS_MAX];
    size_t len =
        setting_parts(str_from(text_or(setting->default_value, "")), parts, PARTS_MAX);
    double number = 0;
    for (size_t i = 0; i < len; i++) {
        if (num_parse_f64(parts[i], &number) != ERR_OK || len == PARTS_MAX) {
            return false;
        }
    }
    if (len > 0) {
        draft_add_word(w->draft, flag);
    }
    for (size_t i = 0; i < len; i++) {
        struct strbuf AUTO_STRBUF value = STRBUF_INIT(YAML_BYTES_MAX);
        char suffix[NUM_TEXT_SIZE + 1] = "_";
        num_format_i64((int64_t)i + 1, suffix + 1);
        search_range_for_number(setting, parts[i], &value);
        draft_add_template(w->draft, add_param(w, setting, suffix,
                                               decision->is_typed ? decision->range
                                                                  : strbuf_cstr(&value),
                                               parts[i]));
    }
    return len > 0;
}

/* Writes the argument and the parameter of a searched setting. Returns why it cannot,
 * or NULL. */
static const char *write_searched(struct writer *w,
                                  const struct setting *setting,
                                  struct spelling spelling,
                                  const struct decision *decision)
{
    char *AUTO_FREE name = param_name(setting, "");
    bool is_lone_switch = setting->form == FORM_SWITCH && setting->off == NULL;
    if (setting->many) {
        return write_many(w, setting, spelling.flag, decision) ? NULL
                                                               : "takes several values";
    }
    if (is_lone_switch && w->init->line.shell.len > 0) {
        return "a shell's line cannot have an optional switch";
    }
    if ((is_lone_switch || setting->key != NULL || setting->form == FORM_ENTRY)
        && draft_is_taken(w->draft, name)) {
        /* These settings are matched to their parameters by name. */
        return "its name collides with another parameter";
    }
    const char *placeholder =
        add_param(w, setting, "", decision->range, default_of(setting));
    if (setting->form == FORM_SWITCH) {
        draft_add_template(w->draft, is_lone_switch
                                         ? draft_keep(w->draft, "{%s}", setting->flag)
                                         : placeholder);
    } else {
        spelling.joined &= !setting->spreads;
        write_value(w, setting, spelling, placeholder);
    }
    return NULL;
}

static void write_required(struct writer *w, const struct setting *setting)
{
    if (w->init->is_hydra && w->init->input.is_tried) {
        return; /* Hydra demands a `???` only when it is read, which the trial shows */
    }
    if (w->init->facts == NULL && w->init->result->has_ranges
        && setting->form == FORM_POSITIONAL) {
        return; /* the user's line outranks our reading of a usage text */
    }
    /* argparse allows a default for a required option; it serves as an example. */
    if (setting_is_option(setting) && !setting->many && setting->default_value != NULL
        && !contains_any(str_from(setting->default_value), "{|}")) {
        write_value(w, setting, spelling_of(setting, NULL), setting->default_value);
        return;
    }
    if (setting->form == FORM_ENTRY) {
        draft_add_param(w->draft, str_from(setting->flag), "[FILL_IN]", "");
    }
    write_value(w, setting, spelling_of(setting, NULL), "FILL_IN");
    vec_push(&w->draft->command_notes,
             draft_keep(w->draft,
                        DRAFT_CHECK "the program needs %s%s%s. Replace FILL_IN.",
                        setting->flag, setting->description[0] != '\0' ? ": " : "",
                        setting->description));
}

/* Writes a setting that is searched or assigned; `typed` is the user's spelling, or
 * NULL. Returns false for other settings. */
static bool write_changed(struct writer *w, size_t index, const char *typed)
{
    const struct setting *setting = &w->settings->list.ptr[index];
    struct decision *decision = &w->decisions[index];
    struct spelling spelling = spelling_of(setting, typed);
    if (setting->assigned != NULL) {
        write_value(w, setting, spelling, setting->assigned);
        return true;
    }
    if (decision->choice.kind != RANGE_SEARCH) {
        return false;
    }
    const char *why = write_searched(w, setting, spelling, decision);
    if (why != NULL && setting->range != NULL) {
        vec_push(&w->draft->command_notes,
                 draft_keep(w->draft, DRAFT_CHECK "%s is not searched: %s.",
                            setting->flag, why));
    }
    if (why != NULL) {
        decision->choice = (struct range_choice){ .kind = RANGE_SKIP, .why = why };
    }
    return why == NULL;
}

/* Copies a word of the user's command, but `--set KEY=VALUE` gets the key's new value.
 */
static void write_word(struct writer *w, const char *word)
{
    for (size_t i = 0; i < w->settings->list.len; i++) {
        const struct setting *setting = &w->settings->list.ptr[i];
        if (setting->override != word
            || (setting->assigned == NULL
                && w->decisions[i].choice.kind != RANGE_SEARCH)) {
            continue;
        }
        const char *value =
            text_or(setting->assigned, draft_keep(w->draft, "{%s}", setting->key));
        draft_add_pattern(w->draft, draft_keep(w->draft, "%.*s%s",
                                               (int)(strrchr(word, '=') + 1 - word),
                                               word, value));
        return;
    }
    shell_line_add_word(&w->init->line, w->draft, word);
}

static void write_given(struct writer *w, const struct given_argument *argument)
{
    if (argument->setting != GIVEN_NO_SETTING && !argument->overridden) {
        struct setting *setting = &w->settings->list.ptr[argument->setting];
        /* Each occurrence has its own value. */
        if (setting->appends && argument->value != NULL) {
            setting->default_value = argument->value;
            if (answer_for(w, setting) == NULL) {
                w->decisions[argument->setting] = decide(w, setting);
            }
        }
        if ((argument->value != NULL || setting->form == FORM_SWITCH)
            && write_changed(w, argument->setting, argument->words[0])) {
            return;
        }
    }
    for (size_t i = 0; i < argument->len; i++) {
        write_word(w, argument->words[i]);
    }
}

/* Where the settings that the user did not give are written. */
enum place {
    PLACE_CONSTANTS,   /* before the program */
    PLACE_OPTIONS,     /* after the user's options */
    PLACE_POSITIONALS, /* after all of the user's arguments */
    PLACE_END          /* `key=value`, and options that would consume later arguments */
};

static void write_added(struct writer *w, enum place place)
{
    for (size_t i = 0; i < w->settings->list.len; i++) {
        const struct setting *setting = &w->settings->list.ptr[i];
        enum place own = setting->constant                  ? PLACE_CONSTANTS
                         : setting->form == FORM_POSITIONAL ? PLACE_POSITIONALS
                         : setting->form == FORM_PLAIN || setting->many ? PLACE_END
                                                                        : PLACE_OPTIONS;
        size_t after = MIN_OF(setting->commands_after, w->init->given.commands);
        if (own == place && after == w->commands_left && !setting->given
            && !write_changed(w, i, NULL) && setting->required
            && w->decisions[i].choice.kind != RANGE_HIDE) {
            write_required(w, setting);
        }
    }
}

/* ---- the settings, for the review ---- */

static bool is_counter(const struct setting *setting)
{
    AUTO_FREE char *update =
        mem_printf("\\b\\Q%.*s\\E *[-+]=", STR_ARG(setting_leaf(setting)));
    return setting->constant && finds(update, str_from(setting->uses));
}

static enum setting_rank rank_of(const struct setting *setting,
                                 const struct decision *decision)
{
    bool has_range = decision->range[0] != '\0';
    if (decision->choice.kind == RANGE_SEARCH) {
        return SETTING_SEARCHED;
    }
    if ((has_range && is_given_number(setting))
        || (!decision->choice.is_unlikely && meaning_find(setting) != NULL)) {
        return SETTING_LIKELY;
    }
    return !has_range                                            ? SETTING_OTHER
           : decision->choice.is_unlikely || is_counter(setting) ? SETTING_UNLIKELY
                                                                 : SETTING_POSSIBLE;
}

static void list_settings(struct writer *w)
{
    for (size_t i = 0; i < w->settings->list.len; i++) {
        const struct setting *setting = &w->settings->list.ptr[i];
        const struct decision *decision = &w->decisions[i];
        if (decision->choice.kind == RANGE_HIDE
            || !str_is_utf8(str_from(setting->flag))) {
            continue;
        }
        AUTO_FREE char *name = param_name(setting, "");
        AUTO_FREE char *range = search_range_text(decision->range);
        json_t *row = json_object();
        json_put(row, "name", json_utf8(name));
        json_put_i64(row, "rank", rank_of(setting, decision));
        json_put(row, "range", json_utf8(range));
        json_put(row, "default", json_utf8(text_or(setting->default_value, "")));
        json_put(row, "note",
                 json_utf8(text_or(decision->choice.why, setting->description)));
        json_put_bool(row, "guess", decision->choice.is_guess);
        json_put_bool(row, "unreachable", decision->choice.kind == RANGE_SKIP);
        json_put(w->init->result->settings, setting->flag, row);
    }
}

/* ---- the whole command ---- */

static const struct setting *setting_of(const struct writer *w, size_t argument)
{
    size_t index = w->init->given.list.ptr[argument].setting;
    return index != GIVEN_NO_SETTING ? &w->settings->list.ptr[index] : NULL;
}

/* The number of arguments up to the last option or subcommand. */
static size_t count_leading(const struct writer *w)
{
    size_t leading = 0;
    for (size_t i = 0; i < w->init->given.list.len; i++) {
        const struct setting *setting = setting_of(w, i);
        const char *word = w->init->given.list.ptr[i].words[0];
        if (strcmp(word, "--") == 0 || (setting != NULL && setting->takes_rest)) {
            break;
        }
        leading = setting == NULL || setting_is_option(setting) ? i + 1 : leading;
    }
    return leading;
}

static bool loads_config(const struct writer *w, size_t argument)
{
    return config_is_path(w->init->given.list.ptr[argument].value)
           || meaning_has_name(setting_of(w, argument),
                               "config cfg conf config_file flagfile");
}

/* Whether the argument gets a new value, which a later config file could override. */
static bool must_move(const struct writer *w, size_t argument, size_t leading)
{
    const struct given_argument *list = w->init->given.list.ptr;
    const struct setting *setting = setting_of(w, argument);
    if (setting == NULL || !setting_is_option(setting) || loads_config(w, argument)
        || (setting->assigned == NULL
            && w->decisions[list[argument].setting].choice.kind != RANGE_SEARCH)) {
        return false;
    }
    for (size_t i = argument + 1; i < leading && list[i].setting != GIVEN_NO_SETTING;
         i++) {
        if (loads_config(w, i)) {
            return true;
        }
    }
    return false;
}

static void write_command(struct writer *w)
{
    const struct given *given = &w->init->given;
    size_t leading = count_leading(w);
    AUTO_VEC VEC(size_t) moved = {};
    shell_line_begin(&w->init->line, w->draft);
    if (w->init->uses_script_runner) {
        draft_add_word(w->draft, STR_LIT("winnow"));
        draft_add_word(w->draft, STR_LIT("script"));
        write_added(w, PLACE_CONSTANTS);
    }
    for (size_t i = 0; i < w->init->program.len; i++) {
        shell_line_add_word(&w->init->line, w->draft, w->init->program.words[i]);
    }
    for (size_t i = 0; i < leading; i++) {
        if (given->list.ptr[i].is_command) {
            write_added(w, PLACE_OPTIONS);
            w->commands_left--;
        }
        if (must_move(w, i, leading)) {
            vec_push(&moved, i);
        } else {
            write_given(w, &given->list.ptr[i]);
        }
        if (i + 1 == leading || given->list.ptr[i + 1].is_command) {
            for (size_t k = 0; k < moved.len; k++) {
                write_given(w, &given->list.ptr[moved.ptr[k]]);
            }
            vec_reset(&moved);
        }
    }
    w->commands_left = 0;
    write_added(w, PLACE_OPTIONS);
    for (size_t i = leading; i < given->list.len; i++) {
        write_given(w, &given->list.ptr[i]);
    }
    write_added(w, PLACE_POSITIONALS);
    write_added(w, PLACE_END);
    shell_line_end(&w->init->line, w->draft);
}

/* Until the user ticks something, the draft only serves the trial of `--try`. Its space
 * is open then, unless parameters arrive by name: that needs one, at its default. */
static void hold_one_setting(struct writer *w)
{
    for (size_t i = 0; i < w->settings->list.len && w->draft->space.len == 0; i++) {
        const struct setting *setting = &w->settings->list.ptr[i];
        double number = 0;
        if ((setting->form == FORM_ENTRY || setting->key != NULL)
            && w->decisions[i].choice.kind == RANGE_OFFER
            && num_parse_f64(str_from(setting->default_value), &number) == ERR_OK) {
            add_param(w, setting, "",
                      draft_keep(w->draft, "[%s]", setting->default_value),
                      STR_LIT(""));
        }
    }
}

static enum err_code
write_draft(struct inference *init, bool has_command, struct err *err)
{
    struct decision *AUTO_FREE decisions =
        mem_alloc_array(init->settings.list.len, sizeof *decisions);
    struct writer writer = { .init = init,
                             .settings = &init->settings,
                             .draft = &init->draft,
                             .commands_left = init->given.commands,
                             .decisions = decisions };
    if (decide_all(&writer, err) != ERR_OK) {
        return err->code;
    }
    if (has_command) {
        write_command(&writer);
    } else {
        write_added(&writer, PLACE_OPTIONS);
    }
    if (init->input.is_reviewed && !init->result->has_ranges) {
        hold_one_setting(&writer);
    }
    list_settings(&writer);
    return ERR_OK;
}

enum err_code command_draft(struct inference *init, struct err *err)
{
    return write_draft(init, true, err);
}

enum err_code entry_draft(struct inference *init, struct err *err)
{
    return write_draft(init, false, err);
}
