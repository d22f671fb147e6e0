/* SPDX-License-Identifier: Apache-2.0 */
/* cell_match.h – finds the stored sweep that each cell of a matrix file continues. */
#ifndef CORE_SPEC_CELL_MATCH_H
#define CORE_SPEC_CELL_MATCH_H

#include "base/base.h"

/* A cell of the file, or a stored one. Strings are borrowed. */
struct cell_match {
    const char *identity; /* see cell_identity */
    const char *name;
    const char *values; /* TAG_CELL */
    bool is_current;    /* of a stored cell */

    /* Results, which start as NULL: */
    struct cell_match *same; /* its partner on the other side, with its identity */
    /* Of a cell of the file: the current one with its values, if that has no partner.
     */
    struct cell_match *outdated;
};

/* `stored` has all undeleted cells, oldest first. Takes linear time. */
void cells_match(struct cell_match *file,
                 size_t file_len,
                 struct cell_match *stored,
                 size_t stored_len);

#endif
