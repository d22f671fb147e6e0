/* SPDX-License-Identifier: Apache-2.0 */
/* names.h – the column names of a request, in their original order. */
#ifndef SERVING_MODEL_NAMES_H
#define SERVING_MODEL_NAMES_H

#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/map.h"
#include "base/str.h"
#include "base/vec.h"

/* Zeroed: none. Columns without names have a length only. */
struct names {
    VEC(char *) list;      /* owned; empty when they have no names */
    size_t len;            /* columns */
    struct map_str places; /* private: of a name, its place + 1 */
};

void names_fini(struct names *names);
#define AUTO_NAMES CLEANUP(names_fini)

/* The index of a name, or `len`. likely: the index to try first, since most rows have
 * the same order. */
size_t names_find(const struct names *names, struct str name, size_t likely);
/* ERR_USAGE: it is there already, or holds a NUL; ERR_TOOBIG: there are too many. */
enum err_code names_add(struct names *names, struct str name, struct err *err) MUST_USE;

#endif
