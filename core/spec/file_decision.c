/* SPDX-License-Identifier: Apache-2.0 */
/* file_decision.c – what running a sweep file means. Pure. */
#include "core/spec/file_decision.h"

static enum file_decision edit_if_allowed(const struct file_facts *facts)
{
    return facts->is_refused              ? FILE_REFUSE
           : facts->change == CHANGE_NONE ? FILE_RESUME
                                          : FILE_EDIT;
}

static bool starts_over(const struct file_facts *facts)
{
    return facts->is_empty
           && (facts->is_refused || facts->may_find_metric
               || (facts->change == CHANGE_PROGRAM && facts->route != ROUTE_EDIT));
}

static enum file_decision decide_step(const struct file_facts *facts)
{
    if (facts->state == SWEEP_FINISHED && !facts->has_work) {
        return FILE_NOTHING;
    }
    /* Another call may be waiting for the larger search. */
    bool keeps_budget = facts->state == SWEEP_RUNNING && facts->lowers_budget;
    return keeps_budget || facts->change == CHANGE_NONE ? FILE_RESUME
                                                        : edit_if_allowed(facts);
}

static enum file_decision decide_unfinished(const struct file_facts *facts)
{
    bool continues = facts->wish == WISH_CONTINUE;
    if (facts->change == CHANGE_NONE) {
        return FILE_RESUME;
    }
    if (!continues && (facts->is_held || facts->route == ROUTE_SUBMIT)) {
        return FILE_REFUSE;
    }
    if (starts_over(facts)) {
        return FILE_REPLACE;
    }
    return continues || facts->is_refused || facts->change < CHANGE_PROGRAM
               ? edit_if_allowed(facts)
               : FILE_ASK;
}

static enum file_decision decide_ended(const struct file_facts *facts)
{
    bool is_finished = facts->state == SWEEP_FINISHED;
    if (is_finished && (facts->extends || facts->change <= CHANGE_BUDGET)) {
        return facts->extends ? edit_if_allowed(facts) : FILE_NOTHING;
    }
    if (starts_over(facts) || (facts->is_empty && facts->state != SWEEP_STOPPED)) {
        return FILE_NEW;
    }
    if (facts->wish == WISH_CONTINUE) {
        return edit_if_allowed(facts);
    }
    if (facts->is_refused || facts->route == ROUTE_SUBMIT) {
        return FILE_NEW;
    }
    return is_finished && facts->changed_back && facts->change < CHANGE_PROGRAM
               ? FILE_EDIT
               : FILE_ASK;
}

static enum file_decision decide_cell(const struct file_facts *facts)
{
    bool is_outdated = facts->change >= CHANGE_PROGRAM && facts->wish == WISH_NONE;
    if (facts->is_empty) {
        return FILE_REPLACE;
    }
    if (is_outdated || facts->wish == WISH_NEW) {
        return facts->is_held ? FILE_REFUSE : is_outdated ? FILE_ASK : FILE_REPLACE;
    }
    return facts->change == CHANGE_NONE && facts->state == SWEEP_FINISHED
               ? FILE_NOTHING
               : edit_if_allowed(facts);
}

enum file_decision file_decide(const struct file_facts *facts)
{
    if (facts->route == ROUTE_CELL) {
        return decide_cell(facts);
    }
    if (facts->route == ROUTE_STEP) {
        return decide_step(facts);
    }
    if (facts->route == ROUTE_EDIT) {
        return starts_over(facts) ? FILE_REPLACE : edit_if_allowed(facts);
    }
    if (facts->wish == WISH_NEW) {
        return FILE_NEW;
    }
    return sweep_state_is_final(facts->state) ? decide_ended(facts)
                                              : decide_unfinished(facts);
}

const char *file_decision_name(enum file_decision decision)
{
    static const char *const names[] = {
        [FILE_NEW] = "new",         [FILE_RESUME] = "resume",   [FILE_EDIT] = "edit",
        [FILE_REPLACE] = "replace", [FILE_NOTHING] = "nothing", [FILE_ASK] = "ask",
        [FILE_REFUSE] = "refuse"
    };
    return names[decision];
}
