/* SPDX-License-Identifier: Apache-2.0 */
/* search_range.c – chooses a search range for a setting. It is searched only if its
 * name has a known meaning (meaning.c) and its type and default fit that meaning. */
#include "client/init/internal.h"

#include <ctype.h>
#include <math.h>

#include "core/spec/spec_sections.h"

enum {
    DIGITS = 6,              /* so that 0.1 / 100 is not 0.0010000000000000002 */
    SEARCHED_CHOICES_MAX = 6 /* longer lists have exotic entries that need packages */
};

/* ---- numbers ---- */

/* Every proposed interval includes the present value, if the bounds allow it. Lists are
 * built around that value, or are all that the program accepts. */
static void put_range(const struct setting *setting,
                      const char *kind,
                      double low,
                      double high,
                      bool log,
                      struct strbuf *out)
{
    double present = 0;
    if (num_parse_f64(str_from(setting->default_value), &present) != ERR_OK) {
        present = (double)NAN; /* which fmin and fmax ignore, like unknown bounds */
    }
    low = fmax(setting->low, fmin(present, number_round(low, DIGITS)));
    high = fmax(low, fmin(setting->high, fmax(present, number_round(high, DIGITS))));
    range_print_interval(kind, low, high, log, out);
}

/* Powers of two from a quarter of the default to four times the default. */
static void put_powers(const struct setting *setting,
                       double default_value,
                       double divisor,
                       struct strbuf *out)
{
    double values[5] = { default_value };
    size_t len = 0;
    for (int i = -2; i <= 2; i++) {
        double value = floor(ldexp(default_value, i));
        bool allowed = value >= 1 && !(value < setting->low) && !(value > setting->high)
                       && (i == 0 || divisor == 0 || fmod(value, divisor) == 0);
        if (allowed && (len == 0 || value != values[len - 1])) {
            values[len++] = value;
        }
    }
    strbuf_adds(out, len == 2 ? "{choice: [" : "["); /* two numbers look like a range */
    for (size_t i = 0; i == 0 || i < len; i++) {
        strbuf_adds(out, i > 0 ? ", " : "");
        number_print(values[i], out);
    }
    strbuf_adds(out, len == 2 ? "]}" : "]");
}

static void
put_near_one(const struct setting *setting, double default_value, struct strbuf *out)
{
    if (default_value > 0.5 && default_value < 1) {
        double gap = number_round(1 - default_value, DIGITS);
        put_range(setting, "float", fmax(0, 1 - 5 * gap), 1 - gap / 10, false, out);
    } else {
        put_range(setting, "float", 0, 0.99, false, out);
    }
}

static void put_penalty(const struct setting *setting,
                        double default_value,
                        double high,
                        struct strbuf *out)
{
    if (default_value == 0) {
        /* 0 is off, and has no logarithm. */
        strbuf_adds(out, "[0, 1e-5, 1e-4, 1e-3, 1e-2]");
    } else {
        put_range(setting, "float", default_value / 100,
                  fmin(default_value * 100, high), true, out);
    }
}

/* For a penalty that matters up to `reach`, however small its default is. */
static void put_reaching(const struct setting *setting,
                         double default_value,
                         double reach,
                         struct strbuf *out)
{
    if (default_value > 0) {
        put_range(setting, "float", reach / 1e4, reach, true, out);
        return;
    }
    strbuf_adds(out, "[0");
    for (int power = 3; power >= 0; power--) {
        strbuf_adds(out, ", ");
        number_print(reach / pow(10, power), out);
    }
    strbuf_addc(out, ']');
}

static void put_count(const struct setting *setting,
                      double default_value,
                      double low,
                      struct strbuf *out)
{
    if (setting->low < setting->high && setting->high <= 64) {
        put_range(setting, "int", setting->low, setting->high, false, out);
    } else if (default_value <= 16) {
        put_range(setting, "int", low, fmax(4 * low, 2 * default_value), false, out);
    } else {
        put_range(setting, "int", floor(default_value / 4), 4 * default_value, true,
                  out);
    }
}

static void put_shape(enum shape shape,
                      const struct setting *setting,
                      double default_value,
                      struct strbuf *out)
{
    switch (shape) {
    case SHAPE_RATE:
        put_range(setting, "float", default_value / 100,
                  default_value < 1 ? fmin(default_value * 100, 1) : default_value * 10,
                  true, out);
        return;
    case SHAPE_DECAY:
    case SHAPE_PENALTY:
        put_penalty(setting, default_value, shape == SHAPE_DECAY ? 1 : HUGE_VAL, out);
        return;
    case SHAPE_FACTOR:
        put_range(setting, "float", number_round(default_value / 3, 2),
                  default_value * 3, true, out);
        return;
    case SHAPE_DROP:
        put_range(setting, "float", 0, default_value > 0.5 ? 0.9 : 0.5, false, out);
        return;
    case SHAPE_SHARE:
        put_range(setting, "float", 0, 1, false, out);
        return;
    case SHAPE_SAMPLE:
        put_range(setting, "float", 0.3, 1, false, out);
        return;
    case SHAPE_NEAR_1:
        put_near_one(setting, default_value, out);
        return;
    case SHAPE_BATCH:
    case SHAPE_WIDTH:
        put_powers(setting, default_value,
                   shape == SHAPE_WIDTH ? setting->multiple_of : 0, out);
        return;
    case SHAPE_LAYERS:
    case SHAPE_COUNT:
    case SHAPE_SPLIT:
        put_count(setting, default_value, shape == SHAPE_SPLIT ? 2 : 1, out);
        return;
    case SHAPE_CHOICE:
    case SHAPE_SWITCH:
    case SHAPE_NR:
        break;
    }
    UNREACHABLE();
}

/* Chooses the shape for an unknown name from its default, which is not negative. */
static enum shape shape_of_size(double default_value, bool integer)
{
    if (integer) {
        return SHAPE_COUNT;
    }
    if (default_value >= 0.9 && default_value < 1) {
        return SHAPE_NEAR_1;
    }
    if (default_value == 0 || (default_value >= 0.1 && default_value < 1)) {
        return SHAPE_SHARE;
    }
    return default_value < 0.1 ? SHAPE_PENALTY : SHAPE_FACTOR;
}

static bool is_integer_shape(enum shape shape)
{
    return shape >= SHAPE_BATCH && shape <= SHAPE_SPLIT;
}

/* Whether a number of this type and size can have the meaning. A default of 0 or -1
 * often stands for "automatic". */
static bool
number_fits(const struct meaning *meaning, const struct setting *setting, double value)
{
    enum setting_type type = setting->untyped ? SETTING_ANY : setting->type;
    if (meaning->shape >= SHAPE_CHOICE || !(value >= 0) || value > 1e9
        || (meaning->default_max > 0 && value > meaning->default_max)) {
        return false;
    }
    if (is_integer_shape(meaning->shape)) {
        bool is_size = meaning->shape == SHAPE_BATCH || meaning->shape == SHAPE_WIDTH;
        return type != SETTING_FLOAT && value == floor(value)
               && value >= (is_size ? 2 : 1);
    }
    return type != SETTING_INT
           && (value > 0
               || (meaning->shape != SHAPE_RATE && meaning->shape != SHAPE_FACTOR));
}

/* Appends the range that the meaning suggests. Returns false if the setting contradicts
 * the meaning. */
static bool put_meant_number(const struct meaning *meaning,
                             const struct setting *setting,
                             struct str text,
                             struct strbuf *out)
{
    double value = (double)NAN;
    bool is_number_type =
        setting->type == SETTING_INT || setting->type == SETTING_FLOAT;
    if (!is_number_type && setting->type != SETTING_ANY) {
        return false;
    }
    /* `null` in a config file switches a setting off. */
    bool is_unknown =
        text.len == 0 ? setting->required || !setting->untyped : is_number_type;
    if (num_parse_f64(text, &value) != ERR_OK && is_unknown && meaning->typical > 0) {
        value = meaning->typical;
    }
    if (!number_fits(meaning, setting, value)) {
        return false;
    }
    if (value * 100 < meaning->reach && !(setting->high < meaning->reach)) {
        put_reaching(setting, value, meaning->reach, out);
    } else {
        put_shape(meaning->shape, setting, value, out);
    }
    return true;
}

static bool is_integer(const struct setting *setting, struct str text)
{
    int64_t ignored = 0;
    return setting->type == SETTING_INT
           || (setting->type == SETTING_ANY && num_parse_i64(text, &ignored) == ERR_OK);
}

/* Appends a range for a number of unknown meaning, if there is one. */
static void
put_any_number(const struct setting *setting, struct str text, struct strbuf *out)
{
    double value = 0;
    bool integer = is_integer(setting, text);
    const char *kind = integer ? "int" : "float";
    if (setting->low < setting->high) {
        put_range(setting, kind, setting->low, setting->high, false, out);
    } else if (setting->type == SETTING_TEXT || num_parse_f64(text, &value) != ERR_OK
               || !(fabs(value) <= 1e9)) {
        return;
    } else if (value < 0 || (value == 0 && integer)) {
        put_range(setting, kind, 2 * value, value < 0 ? -2 * value : 4, false, out);
    } else {
        put_shape(shape_of_size(value, integer), setting, value, out);
    }
}

void search_range_for_number(const struct setting *setting,
                             struct str default_value,
                             struct strbuf *value)
{
    const struct meaning *meaning = meaning_find(setting);
    AUTO_FREE char *present = mem_strndup(default_value.ptr, default_value.len);
    struct setting part = *setting;
    part.default_value = present;
    if (meaning == NULL || !put_meant_number(meaning, &part, default_value, value)) {
        put_any_number(&part, default_value, value);
    }
    if (value->len == 0) {
        strbuf_addf(value, "[%.*s]", STR_ARG(default_value));
    }
}

/* ---- choices and lists ---- */

/* Whether a trial would get the number as it is spelled here: not 025, 1e3 or 1.50. */
static bool is_plain_number(const char *word)
{
    char printed[NUM_TEXT_SIZE];
    double number = 0;
    return num_parse_f64(str_from(word), &number) == ERR_OK
           && num_format_f64(number, printed) > 0 && strcmp(printed, word) == 0;
}

/* As YAML that reads back as the same word. */
static void put_word(const char *word, struct strbuf *out)
{
    if (is_plain_number(word)) {
        strbuf_adds(out, word);
    } else {
        spec_print_text(word, out);
    }
}

static void put_choices(const struct setting *setting, struct strbuf *out)
{
    /* Two numbers could be a range. */
    bool range = setting->choices_len == 2 && is_plain_number(setting->choices[0])
                 && is_plain_number(setting->choices[1]);
    strbuf_adds(out, range ? "{choice: [" : "[");
    for (size_t i = 0; i < setting->choices_len; i++) {
        strbuf_adds(out, i > 0 ? ", " : "");
        put_word(setting->choices[i], out);
    }
    strbuf_adds(out, range ? "]}" : "]");
}

/* Uses the program's spelling; YAML booleans would be passed as `true` and `false`. */
static void put_boolean(const struct setting *setting, struct strbuf *out)
{
    bool python = setting->form != FORM_SWITCH && setting->form != FORM_ENTRY
                  && setting->key == NULL && setting->default_value != NULL
                  && isupper((unsigned char)setting->default_value[0]);
    strbuf_adds(out, python ? "[\"False\", \"True\"]" : "[false, true]");
}

/* For a list of sizes, the choices are the list halved, unchanged and doubled. */
static bool put_list(struct str default_value, struct strbuf *out)
{
    bool bare =
        default_value.ptr[0] != '['; /* a string with commas, which needs quotes */
    struct str parts[16];
    size_t len = setting_parts(default_value, parts, ARRAY_LEN(parts));
    int64_t size = 0;
    for (size_t i = 0; i < len; i++) {
        if (num_parse_i64(parts[i], &size) != ERR_OK || size < 2) {
            return false;
        }
    }
    for (int shift = -1; len > 0 && shift <= 1; shift++) {
        strbuf_adds(out, shift < 0 ? "[" : ", ");
        for (size_t i = 0; i < len; i++) {
            IGNORE_ERR(num_parse_i64(parts[i], &size), "read above");
            strbuf_adds(out, i > 0 ? "," : bare ? "\"" : "[");
            number_print(floor(ldexp((double)size, shift)), out);
        }
        strbuf_addc(out, bare ? '"' : ']');
    }
    strbuf_adds(out, len > 0 ? "]" : "");
    return len > 0;
}

/* ---- the decision ---- */

static bool is_boolean(const struct setting *setting)
{
    return setting->form == FORM_SWITCH || setting->type == SETTING_BOOL;
}

/* Appends all values of a setting that has few. Returns false for other settings. */
static bool put_all_values(const struct setting *setting, struct strbuf *out)
{
    if (setting->form == FORM_SWITCH && setting->off != NULL) {
        strbuf_addf(out, "[%s, %s]", setting->flag, setting->off);
    } else if (is_boolean(setting)) {
        put_boolean(setting, out);
    } else if (setting->choices_len > 1) {
        put_choices(setting, out);
    }
    return out->len > 0;
}

static bool put_meant(const struct meaning *meaning,
                      const struct setting *setting,
                      struct strbuf *out)
{
    struct str text = str_from(setting->default_value);
    if (is_boolean(setting) || setting->choices_len > 1) {
        double number = 0;
        bool fits = is_boolean(setting) ? meaning->shape == SHAPE_SWITCH
                    : num_parse_f64(str_from(setting->choices[0]), &number) == ERR_OK
                        ? meaning->shape != SHAPE_SWITCH
                        : meaning->shape == SHAPE_CHOICE;
        return fits && put_all_values(setting, out);
    }
    if (meaning->shape == SHAPE_WIDTH && finds("^\\[|^[0-9]+(?:,[0-9]+)+$", text)) {
        return put_list(text, out);
    }
    return put_meant_number(meaning, setting, text, out);
}

const char *search_range_obstacle(const struct setting *setting)
{
    if (setting->excluded != NULL) {
        return setting->excluded;
    }
    if (setting->no_effect && setting->off == NULL) {
        return "it only sets the default";
    }
    return setting->always_true ? "even `False` is parsed as true" : NULL;
}

struct range_choice search_range_choose(const struct setting *setting,
                                        struct strbuf *value)
{
    const char *obstacle = search_range_obstacle(setting);
    if (meaning_is_builtin(setting) || obstacle != NULL) {
        return (struct range_choice){ .kind = meaning_is_builtin(setting) ? RANGE_HIDE
                                                                          : RANGE_SKIP,
                                      .why = obstacle };
    }
    const struct meaning *meaning = meaning_find(setting);
    struct str text = str_from(setting->default_value);
    bool fits = meaning != NULL
                && (setting->many ? meaning->shape == SHAPE_WIDTH
                                  : put_meant(meaning, setting, value));
    if (setting->many) { /* the first value stands for all */
        (void)setting_parts(text, &text, 1);
        fits = fits && text.len > 0 && put_meant_number(meaning, setting, text, value);
    }
    if (!fits && (setting->many || !put_all_values(setting, value))) {
        put_any_number(setting, text, value);
    }
    const char *why = meaning != NULL ? meaning->why : NULL;
    const char *unlikely =
        meaning == NULL || why != NULL ? meaning_excluded(setting) : NULL;
    why = text_or(unlikely, text_or(setting->doubt, why));
    if (!fits || why != NULL || setting->choices_len > SEARCHED_CHOICES_MAX) {
        return (struct range_choice){ .kind = RANGE_OFFER,
                                      .why = why,
                                      .is_unlikely = unlikely != NULL };
    }
    return (struct range_choice){
        .kind = RANGE_SEARCH,
        .priority = meaning->priority,
        /* A library settles the meaning of a name; nearby words only suggest it. */
        .is_guess = meaning->context != NULL
                    && !contains_any(str_from(meaning->context), "xgb|adamw"),
    };
}

/* ---- ranges as the user types them ---- */

static enum err_code
check_value(const struct setting *setting, struct str text, struct err *err)
{
    AUTO_FREE char *word = mem_strndup(text.ptr, text.len);
    double number = (double)NAN;
    bool is_number = num_parse_f64(text, &number) == ERR_OK && isfinite(number);
    bool is_int = setting->type == SETTING_INT;
    bool fits = setting->choices_len > 0
                    ? text_is_one_of(word, setting->choices, setting->choices_len)
                : is_number
                    ? !(number < setting->low) && !(number > setting->high)
                          && (!is_int || setting->untyped || number == floor(number))
                    : (!is_int && setting->type != SETTING_FLOAT)
                          || (setting->untyped && finds("^(None|null)$", text));
    return fits ? ERR_OK
                : err_set(err, ERR_USAGE, "%s does not take '%s'", setting->flag, word);
}

static enum err_code put_typed_interval(const struct setting *setting,
                                        const struct range_text *range,
                                        struct strbuf *value,
                                        struct err *err)
{
    if (range->kind != RANGE_INTERVAL || range->low >= range->high) {
        return err_set(err, ERR_USAGE, "expected LOW..HIGH, such as 0.001..0.1, for %s",
                       setting->flag);
    }
    if (setting->choices_len > 0) {
        return err_set(err, ERR_USAGE, "%s takes only its choices", setting->flag);
    }
    if (check_value(setting, range->items.ptr[0], err) != ERR_OK
        || check_value(setting, range->items.ptr[1], err) != ERR_OK) {
        return err->code;
    }
    double number = 0;
    struct str example = str_from(setting->default_value);
    if (setting->many || num_parse_f64(example, &number) != ERR_OK) {
        example = range->items.ptr[0];
    }
    /* Two integers would have been typed as `0,1`, not `0..1`. */
    bool integer = (setting->type == SETTING_INT && !setting->untyped)
                   || (is_integer(setting, example) && range->is_whole
                       && (range->low != 0 || range->high != 1));
    range_print_interval(integer ? "int" : "float", range->low, range->high,
                         range->is_log, value);
    return ERR_OK;
}

static enum err_code put_typed_items(const struct setting *setting,
                                     const struct range_text *range,
                                     struct strbuf *value,
                                     struct err *err)
{
    bool takes_numbers = setting->type != SETTING_TEXT && setting->choices_len == 0;
    if (range->items.len == 0) {
        return err_set(err, ERR_USAGE, "expected values, such as a,b,c");
    }
    for (size_t i = 0; i < range->items.len; i++) {
        struct str item = range->items.ptr[i];
        AUTO_FREE char *word = mem_strndup(item.ptr, item.len);
        double number = 0;
        for (struct str rest = item, part = item;
             word[0] != '['
             && str_split_next(&rest, setting->spreads ? ' ' : '\0', &part);) {
            if (part.len > 0 && check_value(setting, part, err) != ERR_OK) {
                return err->code;
            }
        }
        strbuf_adds(value, i > 0 ? ", " : "{choice: [");
        if (word[0] == '['
            || (takes_numbers && num_parse_f64(item, &number) == ERR_OK)) {
            strbuf_adds(value, word); /* the draft's check parses lists */
        } else if (setting->form == FORM_ENTRY && finds("^(None|null)$", item)) {
            strbuf_adds(value, "null");
        } else {
            put_word(word, value);
        }
    }
    strbuf_adds(value, "]}");
    return ERR_OK;
}

enum err_code search_range_parse(const struct setting *setting,
                                 struct str text,
                                 struct strbuf *value,
                                 struct err *err)
{
    AUTO_RANGE_TEXT struct range_text range = range_text_parse(text);
    if (is_boolean(setting)) {
        if (!finds("(?i)^(choice\\()?(true,false|false,true|0,1|1,0)\\)?$", text)) {
            return err_set(err, ERR_USAGE, "%s is only on or off", setting->flag);
        }
        if (setting->form == FORM_SWITCH || setting->form == FORM_ENTRY
            || setting->constant) {
            strbuf_adds(value, "{choice: ");
            (void)put_all_values(setting, value);
            strbuf_addc(value, '}');
            return ERR_OK;
        }
    }
    return range.kind == RANGE_INTERVAL || finds("^[^,/]*\\.\\.[^,/]*$", text)
               ? put_typed_interval(setting, &range, value, err)
               : put_typed_items(setting, &range, value, err);
}

char *search_range_text(const char *value)
{
    struct pattern_match match;
    if (find("^\\{(?:float|int): \\[(?<low>.*), (?<high>.*)\\]", str_from(value),
             &match)) {
        return mem_printf("%.*s..%.*s%s", STR_ARG(match.groups[0]),
                          STR_ARG(match.groups[1]),
                          str_ends(str_from(value), STR_LIT("log}")) ? " log" : "");
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    const char *end = strrchr(value, ']');
    for (const char *at = end != NULL ? strchr(value, '[') + 1 : NULL; at != end;
         at++) {
        if (*at != ' ' || at[-1] != ',') {
            strbuf_addc(&text, *at);
        }
    }
    return mem_strdup(strbuf_cstr(&text));
}
