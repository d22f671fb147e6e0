/* SPDX-License-Identifier: Apache-2.0 */
/* screen.h – draws a canvas on the terminal and reads keys. Only one screen can be
 * open. */
#ifndef CLI_TOP_SCREEN_H
#define CLI_TOP_SCREEN_H

#include <stdbool.h>

#include "cli/term/canvas.h"
#include "cli/top/model.h"

/* Returns false, with nothing changed, unless stdin and stdout are a terminal with
 * cursor addressing. The terminal is restored on any exit except SIGKILL. */
bool screen_open(void);
void screen_close(void);

/* The current size of the terminal. */
void screen_size(int *rows, int *cols);
/* Sends the changes since the last call, or with `force` the entire canvas. */
void screen_draw(const struct canvas *canvas, bool force);
/* A code point or an enum top_key; 0: no key waits. */
uint32_t screen_key(void);

#endif
