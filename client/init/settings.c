/* SPDX-License-Identifier: Apache-2.0 */
/* settings.c – the list of a program's settings, and the parsing of their defaults. */
#include "client/init/init.h"

#include <math.h>

void settings_init(struct settings *settings)
{
    *settings = (struct settings){ .list = {} };
    arena_init(&settings->texts, SIZE_MAX); /* the inputs are bounded */
}

void settings_fini(struct settings *settings)
{
    arena_fini(&settings->texts);
    vec_fini(&settings->list);
}

const char *settings_keep(struct settings *settings, struct str text)
{
    const char *kept = arena_strndup(&settings->texts, text.ptr, text.len);
    ASSERT(kept != NULL);
    return kept;
}

struct setting setting_named(struct settings *settings, struct str flag)
{
    return (struct setting){
        .flag = settings_keep(settings, flag),
        .metavar = "",
        .description = "",
        .uses = "",
        .low = (double)NAN,
        .high = (double)NAN,
    };
}

struct setting *settings_find(const struct settings *settings, struct str flag)
{
    for (size_t i = 0; i < settings->list.len; i++) {
        struct setting *known = &settings->list.ptr[i];
        if (str_eq_c(flag, known->flag)
            || (known->off != NULL && str_eq_c(flag, known->off))) {
            return known;
        }
    }
    return NULL;
}

struct setting *settings_resolve(const struct settings *settings, struct str flag)
{
    char *AUTO_FREE quoted = mem_printf("\"%.*s\"", STR_ARG(flag));
    bool is_long = flag.len > 2 && str_starts(flag, STR_LIT("--"));
    struct setting *found = settings_find(settings, flag);
    size_t matches = 0;
    if (found != NULL) {
        return found;
    }
    for (size_t i = 0; i < settings->list.len; i++) {
        struct setting *known = &settings->list.ptr[i];
        if (known->aliases != NULL && strstr(known->aliases, quoted) != NULL) {
            return known;
        }
        if (is_long && known->abbreviates
            && (str_starts(str_from(known->flag), flag)
                || str_starts(str_from(known->off), flag))) {
            found = known;
            matches++;
        }
    }
    return matches == 1 ? found : NULL;
}

struct setting *settings_add(struct settings *settings, const struct setting *setting)
{
    struct setting *known = settings_find(settings, str_from(setting->flag));
    if (known == NULL) {
        vec_push(&settings->list, *setting);
        known = &settings->list.ptr[settings->list.len - 1];
    }
    return known;
}

struct str setting_leaf(const struct setting *setting)
{
    const char *point = strrchr(setting->flag, '.');
    return str_from(point != NULL ? point + 1
                                  : setting->flag + strspn(setting->flag, "-"));
}

char *setting_identifier(const struct setting *setting)
{
    char *name = mem_strdup(text_or(setting->dest, setting_leaf(setting).ptr));
    replace_char(name, '-', '_');
    return name;
}

bool setting_is_option(const struct setting *setting)
{
    return setting->form == FORM_JOINED || setting->form == FORM_APART
           || setting->form == FORM_SWITCH;
}

static struct str without_quotes(struct str text)
{
    text = str_trim(text);
    char first = str_at(text, 0);
    bool quoted = text.len > 1 && (first == '\'' || first == '"')
                  && text.ptr[text.len - 1] == first;
    return quoted ? str_sub(text, 1, text.len - 2) : text;
}

size_t setting_parts(struct str text, struct str *parts, size_t max)
{
    text = str_trim(text);
    char first = str_at(text, 0);
    if (text.len > 1 && (first == '[' || first == '(' || first == '{')) {
        text = str_trim(str_sub(text, 1, text.len - 2));
    }
    char sep = str_chr(text, ',') < text.len ? ',' : ' ';
    size_t len = 0;
    struct str part = {};
    while (len < max && str_split_next(&text, sep, &part)) {
        part = without_quotes(part);
        if (part.len > 0) {
            parts[len++] = part;
        }
    }
    return len;
}

void setting_set_default(struct settings *owner,
                         struct setting *setting,
                         struct str text)
{
    static const char *const none[] = {
        "", "None", "none", "null", "NULL", "NA", "nil"
    };
    text = without_quotes(text);
    for (size_t i = 0; i < ARRAY_LEN(none); i++) {
        if (str_eq_c(text, none[i])) {
            return;
        }
    }
    setting->default_value = settings_keep(owner, text);
}
