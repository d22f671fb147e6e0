/* SPDX-License-Identifier: Apache-2.0 */
/* arguments.h – appends converted parameters to a command as arguments. */
#ifndef PROJECT_CONVERT_ARGUMENTS_H
#define PROJECT_CONVERT_ARGUMENTS_H

#include <stdbool.h>

#include "base/vec.h"
#include "project/infer/draft.h"

/* One parameter of the space; the draft owns the strings. */
struct argument {
    const char *flag;  /* its name for the program */
    const char *param; /* its name in the sweep file */
    bool boolean;      /* its choices are true and false */
    bool text;         /* its choices are strings, which JSON quotes */
    bool conditional;  /* it has a `when` */
};

struct argument_list {
    VEC(struct argument) list;
};

enum argument_form {
    ARGUMENT_OPTIONS,  /* --lr=0.1 */
    ARGUMENT_SWITCHES, /* the same, but --nesterov for one that is true */
    ARGUMENT_PLAIN,    /* lr=0.1 */
    ARGUMENT_JSON      /* {"lr": 0.1}, one word */
};

/* Appends all of them to the draft's command. */
void arguments_write(const struct argument_list *arguments,
                     enum argument_form form,
                     struct draft *draft);

#endif
