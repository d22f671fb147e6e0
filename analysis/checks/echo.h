/* SPDX-License-Identifier: Apache-2.0 */
/* echo.h – finds the settings that a program prints or saves: its echoes. */
#ifndef ANALYSIS_CHECKS_ECHO_H
#define ANALYSIS_CHECKS_ECHO_H

#include <stdbool.h>

#include "base/str.h"

enum echo_kind {
    ECHO_SETTING,  /* the program's value for that name */
    ECHO_PROGRESS, /* on a line with a step, so a schedule may have changed it */
    ECHO_LOOSE     /* the name may mean something else, as in "min lr: 0.1" */
};

/* Views that are valid during the callback. */
struct echo {
    struct str key;   /* with its parents, joined by dots */
    struct str value; /* without quotes */
    struct str text;  /* as printed, extended to the nearest spaces; may be empty */
    enum echo_kind kind;
    bool
        quoted; /* the value is known to be complete, and a string if it is no number */
};

typedef void echo_fn(void *ctx, const struct echo *echo);

/* Reads output or a text file: `name=value` and `name: value`, Python's reprs, JSON,
 * YAML, trees and tables. It is not a parser, because echoes are mixed with other
 * output and saved YAML has Python's tags. Linear in the text. */
void echo_scan_text(struct str text, echo_fn *found, void *ctx);

/* Reads the attributes of an object that torch.save wrote, without unpickling it. */
void echo_scan_pickle(struct str bytes, echo_fn *found, void *ctx);

#endif
