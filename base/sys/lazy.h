/* SPDX-License-Identifier: Apache-2.0 */
/* lazy.h – calls functions of libraries that are loaded on first use.
 *
 * Few commands need the libraries of lazy.def, which bring thirty others with them, and
 * loading those would be most of a short command's time. A header for each library
 * defines its functions as macros, so callers use the usual names. A function that is
 * missing there still works, but makes the program load its library at every start,
 * which the test of `winnow version` notices. */
#ifndef BASE_SYS_LAZY_H
#define BASE_SYS_LAZY_H

#include <stdatomic.h>

#include "base/compiler.h"
#include "base/err.h"

enum lazy_library {
#define X(name, required, file, package) LAZY_##name,
#include "base/sys/lazy.def"
#undef X
    LAZY_NR
};

typedef void (*lazy_fn)(void);

/* The library's file name, as for dlopen. */
const char *lazy_file(enum lazy_library library);
bool lazy_is_required(enum lazy_library library);

/* Loads the library now. Fails with ERR_IO if it is required, otherwise with
 * ERR_INVALID; the message names it and its package. */
enum err_code lazy_load(enum lazy_library library, struct err *err);

/* Loads the library now, while there is time to spare. An error is left to its use. */
void lazy_preload(enum lazy_library library);

/* Loads all required libraries now, for a process that must not fail halfway through
 * its work. */
enum err_code lazy_load_all(struct err *err);

/* Looks the function up, unless *cache has it. Any thread. If the library is missing,
 * exits with status 1 and the same message. */
lazy_fn lazy_find(_Atomic lazy_fn *cache, enum lazy_library library, const char *name);

#define LAZY(library, name)                                                            \
    (__extension__({                                                                   \
        static _Atomic lazy_fn lazy_##name;                                            \
        (typeof(name) *)lazy_find(&lazy_##name, LAZY_##library, #name);                \
    }))

#endif
