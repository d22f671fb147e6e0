/* SPDX-License-Identifier: Apache-2.0 */
/* screen.h – the terminal, by ncurses: shows pages and reads keys. One at a time. */
#ifndef CLI_TOP_SCREEN_H
#define CLI_TOP_SCREEN_H

#include <stdbool.h>

#include "cli/term/canvas.h"
#include "cli/top/model.h"

/* False when standard input and output are no terminal, or one that cannot place a
 * cursor; nothing has happened then. However this process ends, but for SIGKILL, the
 * terminal is then as it was. */
bool screen_open(void);
void screen_close(void);

/* As the terminal is now. */
void screen_size(int *rows, int *cols);
/* Sends what differs from the page before; `anew`: all of it, as other programs may
 * have written there. */
void screen_draw(const struct canvas *canvas, bool force);
/* A code point or an enum top_key; 0: no key waits. */
uint32_t screen_key(void);

#endif
