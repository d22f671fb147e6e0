/* SPDX-License-Identifier: Apache-2.0 */
/* log_view.h – the log of one attempt as lines, read piece by piece, and what of them
 * is shown: all, the last, or those that match a pattern with their neighbours. */
#ifndef CLI_LOG_VIEW_H
#define CLI_LOG_VIEW_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"
#include "client/connection/where.h"

struct pattern;

/* Lines around a match that can be shown. */
#define LOG_CONTEXT_MAX 1000u

/* What is shown of all logs. */
struct log_filter {
    struct pattern *pattern; /* NULL: every line */
    uint32_t context;        /* lines before and behind a match, to LOG_CONTEXT_MAX */
    uint32_t tail;           /* only the last so many lines; 0: all */
    uint64_t matches;        /* so far */
};

/* One attempt's log, as far as it was read. */
struct log_view {
    char *run;    /* "last/17"; owned */
    char *prefix; /* before each line; NULL: none; owned */
    bool on_terminal;
    int64_t attempt; /* 0: the newest there is when it is read first */
    int64_t offset, size;
    int64_t at;         /* where the piece read last begins */
    bool ended;         /* nothing more comes */
    struct strbuf text; /* read, not shown yet: the beginning of a line */
    uint64_t skip;      /* lines at the head that are not shown */
    /* for matches */
    struct strbuf before; /* the lines since the last one shown, at most `context` */
    uint32_t before_len;
    uint32_t behind; /* lines still to be shown behind a match */
    bool gap;        /* lines were left out since the last one shown */
    bool any;        /* something was shown */
};

/* Takes run and prefix. */
void log_view_init(struct log_view *view, char *run, char *prefix, int64_t attempt);
void log_view_fini(struct log_view *view);

/* Begins with a piece that is there already, as `logs` gives it; false: it is none, or
 * not enough for the filter, and nothing has happened. */
bool log_view_take(struct log_view *view,
                   const json_t *piece,
                   struct log_filter *filter);

/* Reads on as far as the log goes now and shows it on stdout. *moved_out: there was
 * something new. ERR_NOTFOUND: there is no such run, or it has no attempt yet. */
enum err_code log_view_read(struct log_view *view,
                            struct look *look,
                            struct log_filter *filter,
                            bool *moved_out,
                            struct err *err);
/* All of it was shown, and it has ended. */
bool log_view_is_over(const struct log_view *view);

#endif
