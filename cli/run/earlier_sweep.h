/* SPDX-License-Identifier: Apache-2.0 */
/* earlier_sweep.h – what `winnow run` asks about earlier sweeps of its file's name. */
#ifndef CLI_RUN_EARLIER_SWEEP_H
#define CLI_RUN_EARLIER_SWEEP_H

#include "cli/io/io.h"
#include "cli/local_run.h"
#include "client/project/spec_file.h"
#include "client/start/reach.h"
#include "core/spec/file_decision.h"

enum file_wish sweep_file_wish(const struct opts *opts);

/* Validates the file of `run` or `submit`, and reads its inputs and imports. For a
 * matrix, *spec_out stays NULL, and the user is asked about outdated cells. */
enum err_code sweep_file_load(const struct opts *opts,
                              const struct where *where,
                              struct spec_file *file,
                              struct sweep_spec **spec_out,
                              struct matrix_start *matrix_out,
                              struct err *err);

/* If the code or data has changed since `sweep` (or a matrix) got its results, the user
 * must choose between those and a new sweep. Updates the request's wish. */
enum err_code earlier_sweep_check_project(const struct opts *opts,
                                          struct local_run_config *config,
                                          const json_t *sweep,
                                          struct err *err);

/* Decides what the file means for `sweep`, from `show`, in any state. Asks the user if
 * need be, and updates the request's wish, which the submission must carry. `out` is
 * never FILE_ASK or FILE_REFUSE. */
enum err_code earlier_sweep_choose(const struct opts *opts,
                                   const struct where *where,
                                   struct start_request *request,
                                   const json_t *sweep,
                                   enum file_decision *out,
                                   struct err *err);

/* Names the sweeps called `name` that are still running, and at a prompt offers to stop
 * them. For when the name means a newer one. */
void earlier_sweep_offer_stop(const struct opts *opts,
                              const struct where *where,
                              const char *name);

#endif
