/* SPDX-License-Identifier: Apache-2.0 */
/* credentials.h – finds credentials in the order of the AWS tools: environment
 * variables, the credentials file, credential_process, the config file. They are never
 * stored, and no network address is contacted for them. Blocking; any thread. */
#ifndef STORE_S3_CREDENTIALS_H
#define STORE_S3_CREDENTIALS_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/times.h"

struct aws_profile;

/* Zeroed: none. All strings are owned. */
struct aws_credentials {
    char *key, *secret;
    char *token;           /* of a session; NULL: none */
    bool from_environment; /* so they cannot be renewed */
    char *process;        /* the credential_process that printed them; NULL: none … */
    struct wall renew_at; /* … it runs again from then on … */
    struct wall expires;  /* … and if that fails, they are used until then */
};

/* Brings *credentials up to date: files are read each time, a credential_process runs
 * only when its last output is about to expire. ERR_DENIED: there are none, or their
 * source is not supported; the message names it. */
enum err_code aws_credentials_update(struct aws_credentials *credentials,
                                     const struct aws_profile *profile,
                                     struct err *err) MUST_USE;
/* Leaves it zeroed. */
void aws_credentials_fini(struct aws_credentials *credentials);

#endif
