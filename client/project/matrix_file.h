/* SPDX-License-Identifier: Apache-2.0 */
/* matrix_file.h – a sweep file with `matrix`, and its cells as ordinary sweep files. */
#ifndef CLIENT_PROJECT_MATRIX_FILE_H
#define CLIENT_PROJECT_MATRIX_FILE_H

#include "client/project/spec_file.h"
#include "core/spec/matrix.h"

/* Expands the file and validates every cell; out->len is 0 if it has no matrix. `warn`
 * (may be NULL) gets each warning of spec_file_parse and spec_file_warn once. Call
 * matrix_fini also after an error. */
enum err_code matrix_file_read(const struct spec_file *file,
                               warn_fn *warn,
                               struct sweep_matrix *out,
                               struct err *err);
/* The same, with `strict` as in spec_file_warn. */
enum err_code matrix_file_check(const struct spec_file *file,
                                bool strict,
                                warn_fn *warn,
                                struct sweep_matrix *out,
                                struct err *err);

/* The cells of a file with `continue` are incomplete until this has pinned them, as
 * sources_pin does, and validated them. Leaves out cells that have no source. */
enum err_code matrix_file_pin(const struct spec_file *file,
                              const struct where *where,
                              bool is_new,
                              struct sweep_matrix *matrix,
                              struct err *err);

/* The cell with this text. *out uses the project directory of `file`,
 * so it must not outlive it. Call spec_file_fini also after an error. */
enum err_code matrix_file_cell(const struct spec_file *file,
                               const char *text,
                               struct spec_file *out,
                               struct sweep_spec **spec_out,
                               struct err *err);

/* Turns a file with a matrix into its first selected cell, and warns of that. */
enum err_code
matrix_file_use_first(struct spec_file *file, warn_fn *warn, struct err *err);

#endif
