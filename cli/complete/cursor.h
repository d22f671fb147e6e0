/* SPDX-License-Identifier: Apache-2.0 */
/* cursor.h – what may stand where the cursor is, made out from the table of verbs.
 * Pure.
 */
#ifndef CLI_COMPLETE_CURSOR_H
#define CLI_COMPLETE_CURSOR_H

#include <stddef.h>

#include "base/str.h"
#include "cli/io/opt.h"

enum place_kind {
    PLACE_NOTHING, /* a number, a text: nothing that could be proposed */
    PLACE_VERB,
    PLACE_OPTION,
    PLACE_FILE,
    PLACE_FOLDER,
    PLACE_SWEEP,
    PLACE_RUN,     /* a sweep, or one of its trials as SWEEP/NUMBER */
    PLACE_TRIAL,   /* a trial's number in `of` */
    PLACE_PARAM,   /* NAME=VALUE of `of` */
    PLACE_NAME,    /* a parameter's name of `of` */
    PLACE_DRAWN,   /* a sweep, or a parameter's name of the newest */
    PLACE_METRIC,  /* a metric of `of` */
    PLACE_MODELS,  /* a command of `winnow models` */
    PLACE_MODEL,   /* a registered model */
    PLACE_PLOT,    /* a kind of `winnow plot` */
    PLACE_SETTING, /* a key of the sweep file of `of` */
    PLACE_FORMAT,  /* of a table */
    PLACE_EXPORT,  /* a format of `export` */
    PLACE_STATE,   /* of a trial */
    PLACE_KIND_NR
};

struct place {
    enum place_kind kind;
    const struct verb *verb; /* NULL: not known yet */
    struct str typed;        /* what of it stands there; borrowed */
    const char *lead;        /* what is in the same word before it, as "--home=" … */
    size_t lead_len;
    const char *of;   /* the first argument that is no kind of plot; NULL: none */
    const char *plot; /* the kind of plot; NULL: none */
    const char *home; /* options that say where to look; NULL: not given */
    const char *connect;
    const char *key;
};

/* `words` stand behind the program's name; the last is the one at the cursor and may be
 * empty. words_len > 0. */
void place_find(char *const *words,
                size_t words_len,
                const struct verb *(*find)(const char *name),
                struct place *out);

#endif
