/* SPDX-License-Identifier: Apache-2.0 */
/* lazy.c – loads a library when one of its functions is first called. */
#include "base/sys/lazy.h"

#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const struct {
    const char *file, *package;
} libraries[] = {
#define X(name, file, package) { file, package },
#include "base/sys/lazy.def"
#undef X
};

const char *lazy_file(enum lazy_library library)
{
    return libraries[library].file;
}

static void *load(enum lazy_library library)
{
    return dlopen(lazy_file(library), RTLD_LAZY | RTLD_LOCAL);
}

void lazy_preload(enum lazy_library library)
{
    (void)load(library);
}

/* Call immediately after dlopen or dlsym has failed. */
static enum err_code load_error(enum lazy_library library, struct err *err)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): glibc keeps the text per thread */
    const char *cause = dlerror();
    return err_set(err, ERR_IO, "cannot load %s (Debian package %s): %s",
                   lazy_file(library), libraries[library].package, cause);
}

enum err_code lazy_load_all(struct err *err)
{
    for (enum lazy_library library = 0; library < LAZY_NR; library++) {
        if (load(library) == NULL) {
            return load_error(library, err);
        }
    }
    return ERR_OK;
}

lazy_fn lazy_find(_Atomic lazy_fn *cache, enum lazy_library library, const char *name)
{
    lazy_fn function = atomic_load(cache);
    if (function != NULL) {
        return function;
    }
    int saved_errno = errno; /* it may be an argument of the call */
    void *handle = load(library);
    void *address = handle != NULL ? dlsym(handle, name) : NULL;
    if (address == NULL) {
        struct err err = { 0 };
        load_error(library, &err);
        (void)fprintf(stderr, "winnow: %s\n", err.msg);
        _exit(1);
    }
    memcpy(&function, &address, sizeof function);
    atomic_store(cache, function);
    errno = saved_errno;
    return function;
}
