/* SPDX-License-Identifier: Apache-2.0 */
/* layout.h – which part of the view gets which rows, on a terminal of any size. */
#ifndef CLI_TOP_LAYOUT_H
#define CLI_TOP_LAYOUT_H

#include <stdbool.h>
#include <stddef.h>

/* From top to bottom, behind the first line; a part without rows is not shown. */
struct top_layout {
    int sweeps;   /* rows of the list, without its titles */
    int headline; /* 1: what the chosen sweep comes to */
    int panel;    /* the curve; where there is room agents and failures beside it */
    int sidebar;  /* columns for these; 0: none */
    int caption;  /* 1: how the table of trials is sorted and filtered */
    int trials;   /* its rows, without titles; at least 1 */
};

struct top_layout top_layout(int rows, int cols, size_t sweeps);

#endif
