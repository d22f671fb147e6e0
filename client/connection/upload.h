/* SPDX-License-Identifier: Apache-2.0 */
/* upload.h – sends a file to a coordinator or a home, see coordinator/files/packages.h.
 */
#ifndef CLIENT_CONNECTION_UPLOAD_H
#define CLIENT_CONNECTION_UPLOAD_H

#include "base/compiler.h"
#include "base/err.h"
#include "client/connection/where.h"
#include "package/blob.h"

/* A file that is to be sent. */
struct upload_file {
    int fd; /* borrowed; read with its own offsets */
    struct blob_hash hash;
    uint64_t size;
};
/* Sends it as far as it is not there. A line that breaks is tried again for a while,
 * from where it broke. verb: PACKAGE_PUT_VERB or ARTIFACT_PUT_VERB. */
enum err_code upload_file(const struct where *where,
                          const char *verb,
                          const struct upload_file *file,
                          struct err *err) MUST_USE;

/* The same for a package in the directory `dir`. */
enum err_code upload_blob(const struct where *where,
                          const char *dir,
                          const struct blob_hash *hash,
                          struct err *err) MUST_USE;

#endif
