/* SPDX-License-Identifier: Apache-2.0 */
/* search_range.h – decides whether a setting is searched, and in which range. */
#ifndef CLIENT_INIT_SEARCH_RANGE_H
#define CLIENT_INIT_SEARCH_RANGE_H

#include "base/strbuf.h"
#include "client/init/settings.h"

enum range_action {
    RANGE_SEARCH, /* `value` is its range as YAML; empty if it takes several values */
    RANGE_OFFER,  /* `value` is a range for the user to enable; `why` has the reason */
    RANGE_SKIP,   /* `why` has the reason */
    RANGE_HIDE    /* not listed either, such as --help */
};

struct range_choice {
    enum range_action kind;
    const char *why; /* borrowed */
    int priority;    /* if there are too many, higher ones are searched */
};

/* Decides from the setting's name, type, default, choices and bounds. `value` must
 * be empty, and gets the range. */
struct range_choice search_range_choose(const struct setting *setting,
                                        struct strbuf *value);

/* The range around one default value of a setting that takes several. */
void search_range_for_number(const struct setting *setting,
                             struct str default_value,
                             struct strbuf *value);

#endif
