/* SPDX-License-Identifier: Apache-2.0 */
/* layout.h – divides the terminal's rows between the parts of the view. */
#ifndef CLI_TOP_LAYOUT_H
#define CLI_TOP_LAYOUT_H

#include <stdbool.h>
#include <stddef.h>

/* Heights of the parts below the header, from top to bottom. 0 hides a part. */
struct top_layout {
    int sweeps;   /* rows of the list, without its titles */
    int headline; /* 1: the selected sweep's progress */
    int panel;    /* the curve and the sidebar */
    int sidebar;  /* width of the sidebar with agents and failures; 0: none */
    int caption;  /* 1: how the table of trials is sorted and filtered */
    int trials;   /* its rows, without titles; at least 1 */
};

struct top_layout top_layout(int rows, int cols, size_t sweeps);

#endif
