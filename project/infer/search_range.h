/* SPDX-License-Identifier: Apache-2.0 */
/* search_range.h – whether a setting is worth searching, and within what. */
#ifndef PROJECT_INFER_SEARCH_RANGE_H
#define PROJECT_INFER_SEARCH_RANGE_H

#include <stdbool.h>

#include "base/strbuf.h"
#include "project/infer/settings.h"

enum guess_kind {
    GUESS_SEARCH, /* `value` is its range as YAML; empty for one that takes several */
    GUESS_LEAVE,  /* `why` says why not */
    GUESS_HIDE    /* nobody needs to hear of it: --help */
};

struct guess {
    enum guess_kind kind;
    const char *why; /* borrowed */
    bool known;      /* by its name it is a hyperparameter */
};

/* Judges one setting by its name, type, default, choices and bounds. value is empty
 * before and gets the range. */
struct guess guess_range(const struct setting *setting, struct strbuf *value);

/* The range of one number around `preset`, for a setting that takes several. */
void guess_number(const struct setting *setting,
                  struct str preset,
                  struct strbuf *value);

#endif
