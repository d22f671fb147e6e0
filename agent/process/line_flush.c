/* SPDX-License-Identifier: Apache-2.0 */
/* line_flush.c – installs the library agent/helper/flush.c where the dynamic loader
 * finds it.
 *
 *   DIR/flush/flush64.so, flush32.so
 *   DIR/flush/LIB/before-libasan.so → the one for programs whose $LIB is LIB
 *
 * The loader prints an error for every program into which it cannot load a library. So
 * the path contains `$LIB`, which the loader replaces by its own library directory, and
 * 32-bit programs get the 32-bit library. Loaders without `$LIB` (musl) find nothing
 * and print nothing.
 *
 * Programs built with AddressSanitizer abort if a library is loaded before libasan.so,
 * unless its name contains `libasan.so`. With the sanitizer linked statically, they
 * abort if the name of a mapped file contains it. A symlink satisfies both. */
#include "agent/process/streams.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "base/sys/log.h"

#define FLUSH_NAME      "before-libasan.so"
#define FLUSH_BYTES_MAX ((size_t)64 * 1024)

/* Built with this program (agent/helper/CMakeLists.txt). */
extern const unsigned char flush_flush64[];
extern const size_t flush_flush64_len;
extern const unsigned char flush_flush32[];
extern const size_t flush_flush32_len;

struct flush_place {
    const char *lib; /* $LIB */
    const char *to;  /* from there */
};

/* Names that systems give to their folders of libraries. */
static const struct flush_place flush_places[] = {
    { "lib64", "../flush64.so" },
    { "lib32", "../flush32.so" },
#if defined(__x86_64__)
    { "lib/x86_64-linux-gnu", "../../flush64.so" },
    { "lib/i386-linux-gnu", "../../flush32.so" },
#elif defined(__aarch64__)
    { "lib/aarch64-linux-gnu", "../../flush64.so" },
    { "lib/arm-linux-gnueabihf", "../../flush32.so" },
#endif
};

/* What the loader takes apart or replaces. */
static bool is_nameable(const char *path)
{
    return strpbrk(path, " :;$\t\n") == NULL;
}

/* Writes the file unless it is there. Not synced: it is compared at each start. */
static enum err_code
put_file(const char *dir, const char *name, struct str bytes, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(dir, name);
    AUTO_FREE char *begun = mem_printf("%s.%ld", path, (long)getpid());
    AUTO_STRBUF struct strbuf there = STRBUF_INIT(FLUSH_BYTES_MAX);
    if (fsx_read_file(path, &there, NULL) == ERR_OK
        && str_eq(strbuf_str(&there), bytes)) {
        return ERR_OK;
    }
    AUTO_FD int fd = open(begun, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0700);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot write '%s'", begun);
    }
    enum err_code code = fsx_write_all(fd, bytes.ptr, bytes.len, err);
    if (code != ERR_OK) {
        (void)err_wrap(err, "'%s'", path);
    } else if (rename(begun, path) != 0) {
        code = err_set_errno(err, errno, "cannot write '%s'", path);
    }
    if (code != ERR_OK) {
        unlink(begun);
    }
    return code;
}

static enum err_code
put_link(const char *dir, const struct flush_place *place, struct err *err)
{
    AUTO_FREE char *lib = fsx_path_join(dir, place->lib);
    AUTO_FREE char *link = fsx_path_join(lib, FLUSH_NAME);
    enum err_code code = fsx_mkdirs(lib, 0700, err);
    if (code == ERR_OK && symlink(place->to, link) != 0 && errno != EEXIST) {
        code = err_set_errno(err, errno, "cannot make link '%s'", link);
    }
    return code;
}

/* Whether the loader of this program finds and takes it: a folder may be mounted
 * without the right to execute. */
static bool is_taken(const char *path)
{
    void *library = dlopen(path, RTLD_LAZY | RTLD_LOCAL);
    if (library != NULL) {
        dlclose(library);
    }
    return library != NULL;
}

/* `lib` is the folder for 32 bits where `lib64` is another, else that for 64. */
static enum err_code put_plain_lib(const char *dir, bool is_found, struct err *err)
{
    bool for_32 = is_found && !fsx_exists("/usr/lib/x86_64-linux-gnu")
                  && !fsx_exists("/usr/lib/aarch64-linux-gnu");
    struct flush_place place = { "lib", for_32 ? "../flush32.so" : "../flush64.so" };
    return put_link(dir, &place, err);
}

/* ERR_UNSUPPORTED: the loader does not take it from there. */
static enum err_code flush_make(const char *dir, const char *named, struct err *err)
{
    struct str wide = str_from_n((const char *)flush_flush64, flush_flush64_len);
    struct str narrow = str_from_n((const char *)flush_flush32, flush_flush32_len);
    enum err_code code = fsx_mkdirs(dir, 0700, err);
    if (code == ERR_OK) {
        code = put_file(dir, "flush64.so", wide, err);
    }
    if (code == ERR_OK) {
        code = put_file(dir, "flush32.so", narrow, err);
    }
    for (size_t i = 0; i < ARRAY_LEN(flush_places) && code == ERR_OK; i++) {
        code = put_link(dir, &flush_places[i], err);
    }
    if (code == ERR_OK) {
        code = put_plain_lib(dir, is_taken(named), err);
    }
    if (code == ERR_OK && !is_taken(named)) {
        code = err_set(err, ERR_UNSUPPORTED, "the loader does not take '%s'", named);
    }
    return code;
}

char *line_flush_open(const char *const *places, size_t len)
{
    struct err err = {};
    for (size_t i = 0; i < len; i++) {
        AUTO_FREE char *dir = fsx_path_join(places[i], "flush");
        AUTO_FREE char *named = mem_printf("%s/$LIB/" FLUSH_NAME, dir);
        if (is_nameable(dir) && flush_make(dir, named, &err) == ERR_OK) {
            return mem_take(&named);
        }
    }
    log_info("output.in_blocks", "reason=\"%s\"", err.msg);
    return NULL;
}
