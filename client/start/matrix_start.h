/* SPDX-License-Identifier: Apache-2.0 */
/* matrix_start.h – compares the cells of a file with the stored ones, and submits what
 * is missing. From then on, the parent's id stands for them as a sweep's does. */
#ifndef CLIENT_START_MATRIX_START_H
#define CLIENT_START_MATRIX_START_H

#include "client/connection/where.h"
#include "client/project/matrix_file.h"
#include "client/project/spec_file.h"
#include "core/spec/file_decision.h"

struct cell_start {
    struct spec_file file;
    struct sweep_spec *spec;
    /* Its stored sweep, as a row of the query `cells`; borrowed. NULL: it has none. */
    const json_t *stored;
    struct file_facts facts; /* without the wish */
    char *cause;             /* the keys that make that sweep's results incomparable */
};

/* Starts zeroed, and owns everything. */
struct matrix_start {
    struct sweep_matrix matrix; /* without cells if the file is one sweep */
    struct cell_start *cells;
    const struct cell_start *first; /* of the selected cells */
    uint64_t trials;                /* of the selected cells; 0: not known */
    json_t *parent;                 /* as `show` gives it; NULL: the matrix is new */
    /* The rows of its cells. "current" marks those in the table, "taken" those that a
     * cell of the file refers to, and "has_successor" those whose label stays. */
    json_t *stored;
    enum file_wish wish; /* or the user's answer */
    bool had_table;      /* the parent has TAG_MATRIX_TABLE */
    bool was_mixed;      /* the parent has TAG_MATRIX_MIXED */
    struct err refusal;  /* why the file cannot run at present */
};

/* Validates all cells and pins the file's inputs. Stores nothing. */
enum err_code matrix_start_load(struct spec_file *file,
                                const struct where *where,
                                enum file_wish wish,
                                struct matrix_start *out,
                                struct err *err);

/* Never FILE_ASK or FILE_REFUSE, but the engine may still refuse an edit. */
enum file_decision matrix_start_decide(const struct matrix_start *start, size_t index);

struct matrix_cost {
    size_t outdated;   /* cells that start over because the file has changed */
    bool may_continue; /* with WISH_CONTINUE, they keep their results instead */
};

/* Appends what running the file does to the stored matrix, if there is one. */
struct matrix_cost matrix_start_cost(const struct matrix_start *start,
                                     struct strbuf *out);

/* Needs a running coordinator. `common` gives the cells their origin and holder. *out
 * is like the response to a sweep's submission, with "added": cells were created,
 * and "selected": {id: true}, if only those cells are to run. */
enum err_code matrix_start_submit(const struct matrix_start *start,
                                  const struct where *where,
                                  const struct ev_submit *common,
                                  json_t **out,
                                  struct err *err);

void matrix_start_fini(struct matrix_start *start);
#define AUTO_MATRIX_START CLEANUP(matrix_start_fini)

#endif
