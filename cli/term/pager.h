/* SPDX-License-Identifier: Apache-2.0 */
/* pager.h – long tables a screen at a time: $PAGER, else `less -FRX`, when stdout is a
 * terminal that can, and the text longer than it. */
#ifndef CLI_TERM_PAGER_H
#define CLI_TERM_PAGER_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/compiler.h"
#include "base/strbuf.h"

struct pager {
    size_t height;      /* lines of the screen; 0: everything is printed at once */
    size_t lines;       /* of `held` */
    struct strbuf held; /* what may yet fit on one screen */
    pid_t pid;          /* 0: not started */
    int fd;             /* its standard input */
    int status;         /* 1: could not print */
    bool gone;          /* its user has seen enough */
};

/* quiet: never page. */
void pager_init(struct pager *pager, bool quiet);
/* Shows further lines; false when nobody wants more. */
bool pager_add(struct pager *pager, const struct strbuf *text) MUST_USE;
/* Shows what is held and waits for its user; gives the exit status. */
int pager_end(struct pager *pager) MUST_USE;

#endif
