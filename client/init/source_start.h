/* SPDX-License-Identifier: Apache-2.0 */
/* source_start.h – decides from a script's source whether `--help` would print its help
 * or start its work. */
#ifndef CLIENT_INIT_SOURCE_START_H
#define CLIENT_INIT_SOURCE_START_H

#include "base/str.h"

enum start_kind {
    START_HELP,         /* it prints its help before it does any work */
    START_NO_ARGUMENTS, /* it does not read its command line */
    START_NO_HELP,      /* it reads its command line, but has no --help */
    START_FIXED,        /* it parses a fixed list instead of its command line */
    START_WORKS_FIRST,  /* it trains or writes files before it parses */
    START_FIRE          /* Fire calls the function first, and prints help afterwards */
};

struct start {
    enum start_kind kind;
    struct str line; /* START_FIXED, START_WORKS_FIRST: the statement that shows it */
};

/* For statements (python.h): the script, followed by the modules that it imports. */
struct start source_start_python(struct str source);
/* For scripts in other languages. */
struct start source_start_other(struct str source);

#endif
