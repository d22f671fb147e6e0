/* SPDX-License-Identifier: Apache-2.0 */
/* error_response.h – converts an S3 error response to an error with a remedy. Pure. */
#ifndef STORE_S3_ERROR_RESPONSE_H
#define STORE_S3_ERROR_RESPONSE_H

#include "base/err.h"
#include "base/str.h"

struct bucket_error_response {
    long status;
    struct str body;    /* as the server sent it */
    const char *region; /* from x-amz-bucket-region; "": none */
    const char *bucket, *endpoint, *key;
    bool key_is_fixed; /* it is from the environment, so it cannot be renewed */
};

enum err_code bucket_explain_error(const struct bucket_error_response *response,
                                   struct err *err);

#endif
