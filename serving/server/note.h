/* SPDX-License-Identifier: Apache-2.0 */
/* note.h – logs a served version's statistics as metrics and tags of its worker
 * sweep, where the web page reads them. */
#ifndef SERVING_SERVER_NOTE_H
#define SERVING_SERVER_NOTE_H

#include "coordinator/client/where.h"
#include "serving/front.h"

struct kept;

struct note {
    struct front_figures figures;
    const char *state; /* static */
    char *trouble;     /* owned; NULL: none */
};

/* On the loop. */
void note_take(struct note *note, const struct front *front, const struct kept *kept);
/* Blocking; once. A note that cannot be written is followed by the next. */
void note_write(struct note *note, const struct where *where, const char *sweep);

#endif
