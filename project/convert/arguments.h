/* SPDX-License-Identifier: Apache-2.0 */
/* arguments.h – how converted parameters reach a program's command line. */
#ifndef PROJECT_CONVERT_ARGUMENTS_H
#define PROJECT_CONVERT_ARGUMENTS_H

#include <stdbool.h>

#include "base/vec.h"
#include "project/infer/draft.h"

/* One parameter of the space; texts are the draft's. */
struct passed {
    const char *flag;  /* as the program knows it */
    const char *param; /* as the sweep file does */
    bool truth;        /* its choices are true and false */
    bool text;         /* … or words, which JSON quotes */
    bool conditional;  /* not always there */
};

struct passed_list {
    VEC(struct passed) list;
};

enum passed_form {
    PASSED_OPTIONS,  /* --lr=0.1 */
    PASSED_SWITCHES, /* the same, but --nesterov for one that is true */
    PASSED_PLAIN,    /* lr=0.1 */
    PASSED_JSON      /* {"lr": 0.1}, one word */
};

/* Appends all of them to the draft's command. */
void passed_write(const struct passed_list *passed,
                  enum passed_form form,
                  struct draft *draft);

#endif
