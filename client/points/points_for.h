/* SPDX-License-Identifier: Apache-2.0 */
/* points_for.h – loads the rows of a file, or the trials of another sweep, with
 * their columns mapped to a target sweep. */
#ifndef CLIENT_POINTS_POINTS_FOR_H
#define CLIENT_POINTS_POINTS_FOR_H

#include "client/connection/where.h"
#include "client/points/point_columns.h"

struct points_for {
    const char *path;              /* or the other sweep; borrowed */
    const struct sweep_spec *spec; /* borrowed */
    struct points_file file;
    struct point_columns columns;
    char **repeats; /* by row: why it counts elsewhere; NULL: it does not */
};

/* The current file of a stored sweep, and its id (owned). */
MUST_USE
enum err_code stored_sweep_read(const struct where *where,
                                const char *sweep,
                                struct sweep_spec **spec_out,
                                char **id_out,
                                struct err *err);

/* Reads a file in two steps, between which its rows and the spec may be changed. As for
 * a sweep, *points must be zeroed before, and released also after an error. */
MUST_USE
enum err_code points_for_load(const struct sweep_spec *spec,
                              const char *path,
                              struct study_choice study,
                              const struct table_options *options,
                              struct points_for *points,
                              struct err *err);
MUST_USE
enum err_code points_for_find_columns(struct points_for *points, struct err *err);
MUST_USE
enum err_code points_for_read_sweep(const struct sweep_spec *spec,
                                    const struct where *where,
                                    const char *sweep,
                                    struct points_for *points,
                                    struct err *err);
void points_for_fini(struct points_for *points);
#define AUTO_POINTS_FOR CLEANUP(points_for_fini)

/* Looks up the rows' run ids: trials of the sweep `sweep_id` are repeats, and the
 * values of other sweeps' trials are of their objectives. sweep_id is NULL for a sweep
 * that does not exist yet, and then the home need not exist either. */
MUST_USE
enum err_code points_for_find_origins(struct points_for *points,
                                      const struct where *where,
                                      const char *sweep_id,
                                      struct err *err);

/* ERR_INVALID when a row of JSON has a key in "params" that is no parameter. */
MUST_USE
enum err_code points_for_check_names(const struct points_for *points,
                                     const json_t *row,
                                     struct err *err);

#endif
