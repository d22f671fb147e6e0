/* SPDX-License-Identifier: Apache-2.0 */
/* admission.h – authenticates workers without a secret in their sweep, which everyone
 * who can read the home sees.
 *
 * The sweep has only the dispatcher's address and public key. Each worker makes its own
 * key pair and, while it is rejected, logs the public key. The dispatcher's process
 * admits the keys that it finds in the logs of its own sweep, which only the trials of
 * that sweep can write to. */
#ifndef SERVING_ADMISSION_H
#define SERVING_ADMISSION_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "proto/join_token.h"

/* The public part of a dispatcher's token, "HOST,HOST:PORT/KEY"; owned. */
char *admission_address(const char *token) MUST_USE;
/* Whether the word is such an address rather than a token. */
bool admission_is_address(const char *word);
/* A token for that address with a new secret; owned. */
enum err_code
admission_token(const char *address, char **out, struct err *err) MUST_USE;

/* In the worker: logs the public key of its token. */
void admission_request(const struct join_token *token);
/* Admits the last key in a worker's log, if there is one, to the listener that has its
 * keys in `keys_dir`. Blocking; any thread. */
enum err_code
admission_grant(const char *log, const char *keys_dir, struct err *err) MUST_USE;

#endif
