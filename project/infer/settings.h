/* SPDX-License-Identifier: Apache-2.0 */
/* settings.h – what a program can be told on its command line: its options and the
 * like, as its help, its source or a config file names them. */
#ifndef PROJECT_INFER_SETTINGS_H
#define PROJECT_INFER_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/vec.h"

#define SETTING_CHOICES_MAX 64

enum setting_type {
    SETTING_ANY, /* not told */
    SETTING_INT,
    SETTING_FLOAT,
    SETTING_BOOL,
    SETTING_TEXT,
    SETTING_PATH,
    SETTING_TYPE_NR
};

/* How a command line has it. */
enum setting_form {
    FORM_JOINED, /* --lr=0.1 */
    FORM_APART,  /* -c 1 */
    FORM_SWITCH, /* --nesterov, or nothing */
    FORM_PLAIN,  /* lr=0.1 */
    FORM_ENTRY   /* not at all: an MLproject file passes it */
};

/* Texts are borrowed from the settings they belong to; never NULL unless said. */
struct setting {
    const char *flag;    /* "--lr"; FORM_PLAIN and FORM_ENTRY: "lr" */
    const char *off;     /* "--no-bias", which undoes a switch; NULL: there is none */
    const char *metavar; /* what stands for the value: "LR" */
    const char *about;   /* what the help says of it */
    const char *preset;  /* its default; NULL: not known, or none */
    const char *aliases; /* all its flags, quoted: "-b", "--batch"; NULL: not known */
    char *const *last_given; /* its last place in the user's command; NULL: none */
    const char *choices[SETTING_CHOICES_MAX];
    size_t choices_len;
    enum setting_type type;
    enum setting_form form;
    double low, high; /* bounds; NAN: not told */
    bool trap;        /* takes "False" for true, so it cannot be searched */
    bool many;        /* several values, each a word of its own */
    bool appends;     /* every occurrence counts, not only the last */
    bool abbreviates; /* a unique prefix of its flag is accepted */
    bool no_effect;   /* a switch that sets what is the default anyway */
    bool required;
    bool given; /* stands in the user's command, with `preset` as its value */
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
/* One with that flag and else nothing known. */
struct setting setting_named(struct settings *settings, struct str flag);
/* Appends it unless there is one with the same flag. The place is good until the next
 * one is added. */
struct setting *settings_add(struct settings *settings, const struct setting *setting);
/* By its flag or its `off`; NULL: none. */
struct setting *settings_find(const struct settings *settings, struct str flag);
/* The same, or else by an alias or an abbreviation, as the program would. */
struct setting *settings_resolve(const struct settings *settings, struct str flag);

/* The parts of "[64, 32]", "(0.9, 0.999)", "64,32" or "a b", trimmed and without
 * quotes. Gives how many there are, at most `max`. */
size_t setting_parts(struct str text, struct str *parts, size_t max);

/* Takes a default from a text: None, null and "" are none. */
void setting_set_preset(struct settings *owner,
                        struct setting *setting,
                        struct str text);

#endif
