/* SPDX-License-Identifier: Apache-2.0 */
/* example.h – builds a sample request for a model without an input example. Pure. */
#ifndef SERVING_SERVER_EXAMPLE_H
#define SERVING_SERVER_EXAMPLE_H

#include "base/compiler.h"
#include "serving/model/signature.h"

/* A body for /invocations with one row of zeros and empty texts, as the signature has
 * it, or the name of a file where that would be long; owned. NULL: the column's name is
 * to be filled in. */
char *example_make(const struct signature *signature) MUST_USE;

#endif
