/* SPDX-License-Identifier: Apache-2.0 */
/* pages.h – searching runs, trials or models page by page: --filter, --order-by, -n,
 * --page. */
#ifndef CLI_IO_PAGES_H
#define CLI_IO_PAGES_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "cli/io/io.h"

#define PAGE_ADVICE "more rows are available: repeat the command with --page "

/* One --page for several searches, as a number of rows to skip in each. */
struct shared_page {
    uint32_t start;
    size_t next; /* 0: no search has more rows */
};

struct pages {
    struct look *look;         /* borrowed */
    const char *verb;          /* of store_query: such as search; … */
    enum endpoint_id endpoint; /* … NULL: this one of MLflow's interface is asked */
    const char *member;        /* of its answer that holds the rows */
    json_t *args;              /* owned */
    uint64_t left;             /* rows still wanted */
    char *token;               /* owned; where the next page begins; NULL: see `over` */
    bool over;                 /* there are no more */
    bool begun;                /* a page was asked for */
    bool for_people;           /* no token is said, unless they gave one */
    bool hides_internal;       /* see internal_rows.c; … */
    size_t hidden;             /* … the rows left out so far */
    struct shared_page *shared; /* borrowed; NULL: --page is the token of this search */
    size_t read;                /* rows so far, including skipped ones */
};

/* Reads the options; args may be added to. `also` is one more condition, or NULL. */
enum err_code pages_init(struct pages *pages,
                         const struct opts *opts,
                         const char *also,
                         struct err *err);
/* Zeroed ones are fine. */
void pages_fini(struct pages *pages);
#define AUTO_PAGES CLEANUP(pages_fini)

/* The next rows, an array; empty at the end. */
enum err_code pages_next(struct pages *pages, json_t **rows_out, struct err *err);
/* Whether rows may follow those that were given. Says on stderr how to go on when they
 * do not, but -n left some over. */
bool pages_more(const struct pages *pages);
/* All rows that are wanted. Says on stderr how to go on, if -n left some over. */
enum err_code pages_all(struct pages *pages, json_t **rows_out, struct err *err);

/* The beginning of an order. */
#define RUNNING_FIRST "running desc"

#endif
