/* SPDX-License-Identifier: Apache-2.0 */
/* file_decision.h – what running a sweep file means, given the sweep of its name. */
#ifndef CORE_SPEC_FILE_DECISION_H
#define CORE_SPEC_FILE_DECISION_H

#include "core/spec/spec_keys.h"
#include "core/states.h"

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

enum file_route {
    ROUTE_RUN,
    ROUTE_SUBMIT, /* never asks, and edits only to give a finished sweep more work */
    ROUTE_EDIT,
    ROUTE_STEP, /* of a workflow, whose key has matched the sweep's */
    ROUTE_CELL, /* of a matrix; below CHANGE_PROGRAM, it has the sweep's identity */
};

struct file_facts {
    enum file_route route;
    enum file_wish wish;
    enum sweep_state state;
    enum key_change change;
    bool is_refused;      /* the file is not allowed as an edit */
    bool is_held;         /* another command or a coordinator runs the sweep */
    bool is_empty;        /* a new sweep would lose no result */
    bool may_find_metric; /* trials lacked the metric, and the file may change that */
    bool changed_back;    /* the file was run before, and another version since */
    bool has_work;        /* a sweep that has ended would run again */
    bool extends; /* … as the same search, with more budget or repeats, or a `table` */
    bool lowers_budget;
};

enum file_decision file_decide(const struct file_facts *facts);
/* As in JSON. */
const char *file_decision_name(enum file_decision decision);

#endif
