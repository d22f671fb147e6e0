/* SPDX-License-Identifier: Apache-2.0 */
/* search_ways.h – between search.c and search_ways.c. */
#ifndef STORE_TRACK_SEARCH_WAYS_H
#define STORE_TRACK_SEARCH_WAYS_H

#include "store/track/search.h"

#define SEARCH_WAYS_MAX 8

enum way_kind {
    WAY_IDS,      /* runs named in the filter */
    WAY_CHILDREN, /* of one run */
    WAY_BELOW,    /* one run */
    WAY_NAME,
    WAY_PARAM, /* its value compares so */
    WAY_TAG,   /* its value compares so */
    WAY_RANGE, /* its metric compares so */
    /* All runs of an experiment: */
    WAY_METRIC,      /* by the metric they are ordered by */
    WAY_TIES,        /* the same for few values that many have: newest first for each */
    WAY_PARAM_ORDER, /* by the parameter they are ordered by */
    WAY_START,       /* newest or oldest first */
};

struct way {
    enum way_kind kind;
    const struct filter_clause *clause; /* that leads there; NULL: none */
    uint64_t run;                       /* CHILDREN, BELOW */
    struct trial_span span;             /* CHILDREN, if only trials are searched */
};

/* The position of WAY_PARAM_ORDER. */
struct param_walk {
    int64_t name; /* key of the parameter */
    enum {
        PARAM_NUMBERS,
        PARAM_SPELLINGS, /* of the number in `value` */
        PARAM_TEXTS,
        PARAM_MISSING,
        PARAM_DONE
    } section;
    struct search_value value; /* the last one reached */
    bool started;              /* the section continues after `value` */
    int64_t below_run;         /* its runs with lower keys are unread; 0: none */
    int64_t chunk;             /* index entries in the next chunk */
};

/* One search under way. */
struct searcher {
    struct db *db;
    const struct search *search;
    struct search_rows rows;
    struct search_row after; /* values NULL: the first page */
    struct way ways[SEARCH_WAYS_MAX];
    size_t ways_len;
    /* WAY_TIES is at the value `tie`, then at phase `rest` of metric_phase. */
    bool in_ties;
    double tie;
    int rest;
    struct param_walk walk;
};

/* One statement of a way. */
struct phase {
    struct sql from;   /* behind FROM */
    struct sql where;  /* conditions that go with it */
    const char *first; /* the first value that runs are ordered by; NULL: looked up */
    const char *order; /* behind ORDER BY; NULL: rows come in any order */
    size_t ordered;    /* values in whose order they come */
    bool experiments;  /* runs once for each; the first value of `where` is it */
};

static inline const struct filter_order_key *first_key(const struct searcher *s)
{
    return &s->search->order.keys.ptr[0];
}

static inline bool search_ties_are_newest_first(const struct searcher *s)
{
    const struct filter_order *order = &s->search->order;
    return order->keys.len > 1 && order->keys.ptr[1].key.field == FIELD_START_TIME
           && order->keys.ptr[1].descending;
}

/* Compares with a number so that an index leads there. */
static inline bool search_is_range(enum filter_op op)
{
    return op == FILTER_EQ || (op >= FILTER_GT && op <= FILTER_LE);
}

void phase_init(struct phase *phase);
void phase_fini(struct phase *phase);

/* Fills the way's statement number `at`, counted from 0; false: there is none. To be
 * called with each number in turn. */
bool search_phase(struct searcher *s,
                  const struct way *way,
                  int at,
                  struct phase *phase);

/* The runs that have no row in `table` for the first key of the order; with `skip`,
 * none of them. */
void search_missing_phase(const struct searcher *s,
                          const char *table,
                          bool skip,
                          struct phase *phase);

/* Whether the index has the first key of the order, a parameter, in the search's order.
 * MLflow's clients compare numbers as strings, which the index does not. */
bool search_param_is_sorted(const struct searcher *s);
/* search_phase of WAY_PARAM_ORDER. */
bool search_param_phase(struct searcher *s, int at, struct phase *phase);

/* Whether very many runs share the first value of the metric that runs are ordered by.
 */
bool search_has_ties(struct searcher *s);

#endif
