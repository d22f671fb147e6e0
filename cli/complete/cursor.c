/* SPDX-License-Identifier: Apache-2.0 */
/* cursor.c – walks along a command line as opt.c would, but takes what is unfinished.
 * Knows what the names of arguments in help texts stand for. Does not know which sweeps
 * there are. */
#include "cli/complete/cursor.h"

#include <string.h>

#include "base/assert.h"
#include "cli/plot/kinds.h"

struct meaning {
    const char *name; /* as in `args` of a verb, or the value of an option */
    enum place_kind kind;
};

static const struct meaning meanings[] = {
    { "FILE", PLACE_FILE },      { "CURVES", PLACE_FILE },
    { "PLACE", PLACE_FILE },     { "COMMAND", PLACE_FILE },
    { "DIR", PLACE_FOLDER },     { "SWEEP", PLACE_SWEEP },
    { "OTHER", PLACE_SWEEP },    { "REF", PLACE_RUN },
    { "RUN", PLACE_RUN },        { "SWEEP|RUN", PLACE_RUN },
    { "TRIAL", PLACE_TRIAL },    { "NAME=VALUE", PLACE_PARAM },
    { "KEY", PLACE_METRIC },     { "FORMAT", PLACE_FORMAT },
    { "STATE", PLACE_STATE },    { "KEY=VALUE", PLACE_SETTING },
    { "KIND", PLACE_PLOT },      { "SWEEP|PARAM", PLACE_DRAWN },
    { "PARAMETER", PLACE_NAME },
};

/* Where a name means something else. */
static enum place_kind meaning_of_option(enum opt_id id, const char *value)
{
    if (id == OPT_FORMAT) {
        return PLACE_EXPORT;
    }
    if (id == OPT_UNSET) {
        return PLACE_SETTING;
    }
    if (id == OPT_KEY) {
        return PLACE_FILE;
    }
    if (id == OPT_METRIC) {
        return PLACE_METRIC;
    }
    for (size_t i = 0; i < ARRAY_LEN(meanings); i++) {
        if (value != NULL && strcmp(meanings[i].name, value) == 0) {
            return meanings[i].kind;
        }
    }
    return PLACE_NOTHING;
}

/* A name in help texts without what says that it may be left out or repeated. */
static struct str bare(struct str name)
{
    while (str_starts(name, STR_LIT("["))) {
        name = str_sub(name, 1, name.len);
    }
    while (str_ends(name, STR_LIT("]"))) {
        name.len--;
    }
    name.len -= str_ends(name, STR_LIT("...")) ? 3 : 0;
    name.len -= str_ends(name, STR_LIT("…")) ? STR_LIT("…").len : 0;
    return name;
}

/* What the n-th argument is, from 0; the last one may be repeated. */
static enum place_kind meaning_of_arg(const struct verb *verb, size_t n)
{
    struct str rest = str_from(verb->args != NULL ? verb->args : "");
    struct str part;
    enum place_kind kind = PLACE_NOTHING;
    if (n >= verb->args_max && !verb->raw) {
        return PLACE_NOTHING;
    }
    for (size_t at = 0; at <= n && str_split_next(&rest, ' ', &part);) {
        struct str name = bare(part);
        if (name.len == 0 || name.ptr[0] == '-') {
            continue;
        }
        kind = PLACE_NOTHING;
        for (size_t i = 0; i < ARRAY_LEN(meanings); i++) {
            kind = str_eq_c(name, meanings[i].name) ? meanings[i].kind : kind;
        }
        at++;
    }
    if (strcmp(verb->name, "models") == 0) {
        return n == 0 ? PLACE_MODELS : PLACE_MODEL;
    }
    return kind;
}

/* The option that a word names, "--home" or "-o", maybe with "=value"; OPT_NR: none. */
static enum opt_id
option_of(const struct verb *verb, struct str word, struct opt_about *about)
{
    struct str name = str_sub(word, 0, str_chr(word, '='));
    for (size_t id = 0; id < OPT_NR; id++) {
        if (opt_about(verb, (enum opt_id)id, about)
            && (str_eq_c(name, about->name)
                || (word.len == 2 && word.ptr[0] == '-' && about->letter != 0
                    && word.ptr[1] == about->letter))) {
            return (enum opt_id)id;
        }
    }
    return OPT_NR;
}

static void note_option(struct place *place, enum opt_id id, const char *value)
{
    if (id == OPT_HOME) {
        place->home = value;
    } else if (id == OPT_CONNECT) {
        place->connect = value;
    } else if (id == OPT_KEY) {
        place->key = value;
    }
}

/* What the n-th argument of `plot` is, behind its kind. */
static enum place_kind meaning_of_drawn(const char *plot, size_t n)
{
    switch (plot_takes(plot)) {
    case PLOT_SWEEP:
        return n == 1 ? PLACE_SWEEP : PLACE_NOTHING;
    case PLOT_SWEEPS:
        return PLACE_SWEEP;
    case PLOT_PARAMS:
        return n == 1 ? PLACE_DRAWN : PLACE_NAME;
    }
    UNREACHABLE();
}

/* The word at the cursor, which no option before it wants. */
static void find_last(struct place *place, const char *word, size_t args)
{
    struct str text = str_from(word);
    struct opt_about about;
    size_t equals = str_chr(text, '=');
    place->typed = text;
    if (text.len == 0 || text.ptr[0] != '-' || place->verb->raw) {
        place->kind = meaning_of_arg(place->verb, args);
        if (place->kind == PLACE_DRAWN) {
            place->kind = meaning_of_drawn(place->plot, args);
        }
        return;
    }
    place->kind = PLACE_OPTION;
    if (equals < text.len) {
        enum opt_id id = option_of(place->verb, text, &about);
        place->kind = id != OPT_NR ? meaning_of_option(id, about.value) : PLACE_NOTHING;
        place->lead = word;
        place->lead_len = equals + 1;
        place->typed = str_sub(text, equals + 1, text.len);
    }
}

void place_find(char *const *words,
                size_t words_len,
                const struct verb *(*find)(const char *name),
                struct place *out)
{
    struct place place = { .kind = PLACE_VERB,
                           .typed = str_from(words[words_len - 1]) };
    size_t first = words_len > 2 && strcmp(words[0], "help") == 0 ? 1 : 0;
    size_t args = 0;
    *out = place;
    if (words_len - first < 2 || strcmp(words[first], "help") == 0) {
        return;
    }
    out->kind = PLACE_NOTHING;
    out->verb = find(words[first]);
    if (out->verb == NULL) {
        return;
    }
    for (size_t i = first + 1; i + 1 < words_len; i++) {
        struct opt_about about;
        struct str word = str_from(words[i]);
        enum opt_id id = option_of(out->verb, word, &about);
        size_t equals = str_chr(word, '=');
        if (id == OPT_NR) {
            bool kind = meaning_of_arg(out->verb, args) == PLACE_PLOT;
            out->plot = kind ? words[i] : out->plot;
            out->of = out->of == NULL && !kind ? words[i] : out->of;
            args++;
        } else if (equals < word.len) {
            note_option(out, id, words[i] + equals + 1);
        } else if (about.value != NULL && i + 2 == words_len) {
            out->kind = meaning_of_option(id, about.value);
            return;
        } else if (about.value != NULL) {
            i++;
            note_option(out, id, words[i]);
        }
    }
    find_last(out, words[words_len - 1], args);
}
