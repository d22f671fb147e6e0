/* SPDX-License-Identifier: Apache-2.0 */
/* file_decision.h – what running a sweep file means, given the sweep of its name. */
#ifndef CORE_SPEC_FILE_DECISION_H
#define CORE_SPEC_FILE_DECISION_H

/* --continue or --new, or the answer to the question. */
enum file_wish {
    WISH_NONE,
    WISH_CONTINUE,
    WISH_NEW
};

enum file_decision {
    FILE_NEW,     /* start a new sweep */
    FILE_RESUME,  /* continue the sweep as it is stored */
    FILE_EDIT,    /* continue it, with the file as its next revision */
    FILE_REPLACE, /* a new sweep takes the place of one without results */
    FILE_NOTHING, /* the sweep is finished, and the file adds no work */
    FILE_ASK,     /* edit or new: the user chooses */
    FILE_REFUSE
};

#endif
