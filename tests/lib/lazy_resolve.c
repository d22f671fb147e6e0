/* SPDX-License-Identifier: Apache-2.0 */
/* lazy_resolve.c – loads a library when one of its functions is first called.
 * Four libraries that few commands use bring thirty others with them. Loading those is
 * half of a short command, and the sanitizers also scan them at the exit. */
#include <dlfcn.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

/* lazy_calls.S has one for each function. */
struct lazy_function {
    void *_Atomic address;
    const char *library;
    const char *name;
};

void *lazy_resolve(struct lazy_function *function);

void *lazy_resolve(struct lazy_function *function)
{
    int saved_errno = errno;
    void *library = dlopen(function->library, RTLD_LAZY);
    void *address = library != NULL ? dlsym(library, function->name) : NULL;
    if (address == NULL) {
        (void)fprintf(stderr, "cannot load %s from %s\n", function->name,
                      function->library);
        abort();
    }
    atomic_store(&function->address, address);
    errno = saved_errno;
    return address;
}
