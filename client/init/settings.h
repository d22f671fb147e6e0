/* SPDX-License-Identifier: Apache-2.0 */
/* settings.h – a program's command-line settings, as found in its --help output, its
 * source or a configuration file. */
#ifndef CLIENT_INIT_SETTINGS_H
#define CLIENT_INIT_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/vec.h"

#define SETTING_CHOICES_MAX 64

enum setting_type {
    SETTING_ANY, /* unknown */
    SETTING_INT,
    SETTING_FLOAT,
    SETTING_BOOL,
    SETTING_TEXT,
    SETTING_PATH,
    SETTING_TYPE_NR
};

/* How it is written on the command line. */
enum setting_form {
    FORM_JOINED, /* --lr=0.1 */
    FORM_APART,  /* -c 1 */
    FORM_SWITCH, /* --nesterov, or nothing */
    FORM_PLAIN,  /* lr=0.1 */
    FORM_ENTRY, /* not at all: it arrives by MLproject, a config file or wandb.config */
    FORM_POSITIONAL /* 0.1 */
};

/* Strings are owned by the `struct settings`, and not NULL unless noted. */
struct setting {
    const char *flag;    /* "--lr", or "lr" if it is not an option */
    const char *off;     /* "--no-bias", which undoes a switch; NULL: there is none */
    const char *metavar; /* placeholder for the value: "LR" */
    const char *description;   /* from --help */
    const char *default_value; /* NULL: unknown, or none */
    const char *aliases; /* all its flags, quoted: "-b", "--batch"; NULL: not known */
    const char *dest; /* the attribute that the source declares for it; may be NULL */
    const char *uses; /* lines of the source that mention it */
    const char *key;  /* its key in the config file; NULL: none */
    const char *override; /* the user's argument that sets the key too; may be NULL */
    const char
        *anchor; /* the section that has it, if others repeat that; may be NULL */
    const char *excluded; /* why it must not be searched; NULL: its name decides */
    const char *doubt;    /* why it is at most offered; NULL: its name decides */
    const char *assigned; /* a value, with placeholders, that trials get; NULL: none */
    const char *choices[SETTING_CHOICES_MAX];
    size_t choices_len;
    enum setting_type type;
    enum setting_form form;
    double low, high;   /* bounds; NAN: unknown */
    double multiple_of; /* a layer's width must be a multiple of this; 0: any */
    bool untyped;       /* `type` only describes the default: 0 may stand for 0.0 */
    bool takes_rest;    /* consumes all arguments after it */
    bool always_true;   /* parses "False" as true, so it cannot be searched */
    bool many;          /* several values, each a word of its own */
    bool appends;       /* every occurrence counts, not only the last */
    bool abbreviates;   /* a unique prefix of its flag is accepted */
    bool no_effect;     /* a switch that sets what is the default anyway */
    bool required;
    bool given; /* is in the user's command; `default_value` is the value */
};

struct settings {
    struct arena texts;
    VEC(struct setting) list;
};

void settings_init(struct settings *settings);
/* A zeroed one is allowed. */
void settings_fini(struct settings *settings);
#define AUTO_SETTINGS CLEANUP(settings_fini)

/* A copy that lives as long as the settings. */
const char *settings_keep(struct settings *settings, struct str text);
/* A setting of which only the flag is known. */
struct setting setting_named(struct settings *settings, struct str flag);
/* Appends it unless its flag exists. The pointer is valid until the next call. */
struct setting *settings_add(struct settings *settings, const struct setting *setting);
/* By its flag or its `off`; NULL: none. */
struct setting *settings_find(const struct settings *settings, struct str flag);
/* The same, or else by an alias or an abbreviation, as the program would. */
struct setting *settings_resolve(const struct settings *settings, struct str flag);

/* The last part of a dotted name, without leading dashes: "lr" for "--optim.lr". */
struct str setting_leaf(const struct setting *setting);
/* The name that the source uses for it: "batch_size" for "--batch-size". Owned. */
char *setting_identifier(const struct setting *setting) MUST_USE;
/* Whether it is written with a flag. */
bool setting_is_option(const struct setting *setting);

/* Splits "[64, 32]", "(0.9, 0.999)", "64,32" or "a b" into trimmed, unquoted parts.
 * Returns their number, at most `max`. */
size_t setting_parts(struct str text, struct str *parts, size_t max);

/* Sets the default; None, null and "" mean that there is none. */
void setting_set_default(struct settings *owner,
                         struct setting *setting,
                         struct str text);

#endif
