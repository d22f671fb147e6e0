/* SPDX-License-Identifier: Apache-2.0 */
/* layout.c – sizes the parts of the view, and hides some on small terminals. */
#include "cli/top/internal.h"

/* Below them a curve or a list of sweeps would leave no room for trials. */
#define ROWS_FOR_PANEL   18
#define ROWS_FOR_SWEEPS  12
#define COLS_FOR_SIDEBAR 72

struct top_layout top_layout(int rows, int cols, size_t sweeps)
{
    struct top_layout out = { .headline = rows >= 6 ? 1 : 0 };
    int most = rows / 8;
    if (rows >= ROWS_FOR_SWEEPS) {
        out.sweeps = sweeps < (size_t)most ? (int)sweeps : most;
        out.sweeps = out.sweeps > 0 ? out.sweeps : 1;
        out.caption = 1;
    }
    if (rows >= ROWS_FOR_PANEL) {
        out.panel = rows / 4;
        out.sidebar = cols >= COLS_FOR_SIDEBAR ? cols / 2 : 0;
    }
    /* The first and the last line, and the titles of both tables. */
    int taken = 3 + (out.sweeps > 0 ? out.sweeps + 1 : 0) + out.headline + out.panel
                + out.caption;
    out.trials = rows > taken ? rows - taken : 1;
    return out;
}
