/* SPDX-License-Identifier: Apache-2.0 */
/* code.h – the files of a project that belong in a sweep's package, and their hashes.
 */
#ifndef CLIENT_PROJECT_CODE_H
#define CLIENT_PROJECT_CODE_H

#include "client/project/spec_file.h"
#include "package/pack.h"

/* Leaves out the inputs and file->left_out. With `code`, selects only those files and
 * the ones that winnow reads: the environment's, MLproject and the base file of
 * `config`. */
struct package_filter code_filter(const struct spec_file *file,
                                  const struct sweep_spec *spec) MUST_USE;
void code_filter_fini(struct package_filter *filter);
#define AUTO_CODE_FILTER CLEANUP(code_filter_fini)

struct code_version {
    struct blob_hash hash;        /* of all files */
    struct blob_hash environment; /* of its recipe */
    json_t *files; /* {path: hash}, which covers executable bits and link targets */
};

/* Describes what project_pack would pack. Reads only files that have changed. */
enum err_code code_version_read(const struct spec_file *file,
                                const struct sweep_spec *spec,
                                struct code_version *out,
                                struct err *err) MUST_USE;
void code_version_fini(struct code_version *version);

/* ERR_AGAIN unless the files in the tar have `hash` as their code_version.hash. */
enum err_code
code_check_package(const char *tar, const char *hash, struct err *err) MUST_USE;

#endif
