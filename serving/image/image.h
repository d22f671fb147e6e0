/* SPDX-License-Identifier: Apache-2.0 */
/* image.h – builds an OCI image that serves a model. Blocking. */
#ifndef SERVING_IMAGE_IMAGE_H
#define SERVING_IMAGE_IMAGE_H

#include "base/strbuf.h"
#include "base/warn.h"
#include "serving/deploy/deploy.h"

struct image_config {
    const struct model_folder *model;
    const char *base;       /* an OCI layout, as a directory or tar file; PATH[:TAG] */
    const char *python_env; /* a directory; NULL: none */
    const char *reference;  /* REPOSITORY[:TAG]; NULL: derived from the model */
    const char *output;     /* appears only when it is complete */
    warn_fn *warn;
};

/* Appends a Kubernetes Deployment to `deployment`. Refuses an image that cannot start.
 * `err` must be zeroed. */
enum err_code image_build(const struct image_config *config,
                          struct blob_hash *digest_out,
                          struct strbuf *deployment,
                          struct err *err);

/* Writes a tar archive of opt/winnow, as in an image: the running program with all its
 * libraries except glibc. `err` must be zeroed. */
enum err_code image_write_winnow(int fd, struct err *err);

#endif
