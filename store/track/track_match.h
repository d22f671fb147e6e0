/* SPDX-License-Identifier: Apache-2.0 */
/* track_match.h – searching experiments, registered models and their versions. There
 * are thousands at most, so all are looked at; runs have search.h. */
#ifndef STORE_TRACK_TRACK_MATCH_H
#define STORE_TRACK_TRACK_MATCH_H

#include <stdint.h>

#include "base/err.h"
#include "core/tracking/filter.h"
#include "store/track/track.h"

/* One that might be found. Texts are owned, or NULL. */
struct match_item {
    int64_t id;
    int64_t version; /* of a model's version; else 0 */
    char *name, *run_id, *source;
    int64_t created_ms, updated_ms;
    const struct matches *owner;
    struct match_value *values; /* that it is ordered by */
};

struct match_value {
    bool missing;
    double number;
    char *text; /* owned; NULL: a number */
};

struct match_rules {
    enum filter_of of;
    const char *order;   /* when the request says none */
    const char *behind;  /* what decides after the order that it says */
    int64_t max_default; /* 0: the request must say it */
    int64_t max_limit;
};

struct matches {
    struct track *t;
    struct match_rules rules;
    struct filter filter;
    struct filter_order order;
    VEC(struct match_item) items;
};

/* Reads filter and order of the request. */
void match_begin(struct matches *matches,
                 struct track *t,
                 const struct match_rules *rules);
/* Keeps the item if the filter holds for it; takes its texts. */
void match_add(struct matches *matches, struct match_item item);

/* Appends one found item. */
typedef void (*match_render_fn)(struct track *t, const struct match_item *item);
/* Answers with the page that the request asks for: {"name": [...], "next_page_token"}.
 */
void match_answer(struct matches *matches, const char *name, match_render_fn render);
void match_fini(struct matches *matches);

#endif
