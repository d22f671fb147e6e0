/* SPDX-License-Identifier: Apache-2.0 */
/* lazy.c – loads a library when one of its functions is first called. */
#include "base/sys/lazy.h"

#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const struct {
    bool required;
    const char *file, *package;
} libraries[] = {
#define X(name, required, file, package) { required, file, package },
#include "base/sys/lazy.def"
#undef X
};

const char *lazy_file(enum lazy_library library)
{
    return libraries[library].file;
}

bool lazy_is_required(enum lazy_library library)
{
    return libraries[library].required;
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
    return err_set(err, libraries[library].required ? ERR_IO : ERR_INVALID,
                   "cannot load %s (Debian package %s): %s", lazy_file(library),
                   libraries[library].package, cause);
}

enum err_code lazy_load(enum lazy_library library, struct err *err)
{
    return load(library) != nullptr ? ERR_OK : load_error(library, err);
}

enum err_code lazy_load_all(struct err *err)
{
    enum err_code code = ERR_OK;
    for (enum lazy_library library = 0; library < LAZY_NR && code == ERR_OK;
         library++) {
        code = libraries[library].required ? lazy_load(library, err) : ERR_OK;
    }
    return code;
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
        struct err err = {};
        (void)load_error(library, &err);
        (void)fprintf(stderr, "winnow: %s\n", err.msg);
        _exit(1);
    }
    memcpy(&function, &address, sizeof function);
    atomic_store(cache, function);
    errno = saved_errno;
    return function;
}
