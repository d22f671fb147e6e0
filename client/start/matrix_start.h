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
    json_t *stored; /* its row of the query `cells`; NULL: it is new */
    enum key_change change;
};

/* Starts zeroed, and owns everything. */
struct matrix_start {
    struct sweep_matrix matrix; /* without cells if the file is one sweep */
    struct cell_start *cells;
    uint64_t trials;   /* of all cells; 0: not known */
    json_t *parent;    /* as `show` gives it; NULL: the matrix is new */
    json_t *left_over; /* by their values, the stored cells that the file lacks */
    /* Cells with work that may not be comparable after the file's changes. They start
     * over, unless the user keeps them. */
    size_t outdated;
    char *difference;     /* the first one's name and keys */
    bool must_start_over; /* one of them cannot be kept */
    bool keeps_outdated;
};

/* Validates all cells and pins the file's inputs. Stores nothing. */
enum err_code matrix_start_load(struct spec_file *file,
                                const struct where *where,
                                enum file_wish wish,
                                struct matrix_start *out,
                                struct err *err) MUST_USE;

/* Never FILE_ASK or FILE_REFUSE, but the engine may still refuse an edit. */
enum file_decision matrix_start_decide(const struct matrix_start *start, size_t index);

/* Needs a running coordinator. `common` gives the cells their origin and holder. *out
 * is like the response to a sweep's submission, with "added": cells were created. */
enum err_code matrix_start_submit(const struct matrix_start *start,
                                  const struct where *where,
                                  const struct ev_submit *common,
                                  json_t **out,
                                  struct err *err) MUST_USE;

void matrix_start_fini(struct matrix_start *start);
#define AUTO_MATRIX_START CLEANUP(matrix_start_fini)

#endif
