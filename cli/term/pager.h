/* SPDX-License-Identifier: Apache-2.0 */
/* pager.h – sends long output through $PAGER, or `less -FRX`, if stdout is a capable
 * terminal and the text does not fit on one screen. */
#ifndef CLI_TERM_PAGER_H
#define CLI_TERM_PAGER_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/compiler.h"
#include "base/strbuf.h"

struct pager {
    size_t height;          /* lines of the screen; 0: everything is printed at once */
    size_t lines;           /* of `held` */
    struct strbuf buffered; /* output buffered while it fits on one screen */
    pid_t pid;              /* 0: not started */
    int fd;                 /* its standard input */
    int status;             /* 1: could not print */
    bool has_quit;          /* the user has quit the pager */
};

/* quiet: never page. */
void pager_init(struct pager *pager, bool quiet);
/* Shows more lines; false if the user has quit or printing failed. */
bool pager_add(struct pager *pager, const struct strbuf *text) MUST_USE;
/* Flushes, waits for the pager, and returns the exit status. */
int pager_end(struct pager *pager) MUST_USE;

#endif
