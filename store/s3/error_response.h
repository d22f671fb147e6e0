/* SPDX-License-Identifier: Apache-2.0 */
/* error_response.h – what a server's error means, and what to do about it. Pure. */
#ifndef STORE_S3_ERROR_RESPONSE_H
#define STORE_S3_ERROR_RESPONSE_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"

struct bucket_refusal {
    long status;
    struct str body;    /* as the server sent it */
    const char *region; /* that it names in its head; "": none */
    const char *bucket, *endpoint, *key;
    bool key_is_fixed; /* it is from the environment, so it cannot be renewed */
};

enum err_code bucket_refused(const struct bucket_refusal *refusal, struct err *err);

#endif
